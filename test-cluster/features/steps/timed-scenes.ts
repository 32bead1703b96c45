// The part of the model that sees time. Its jobs share a real worker with one slot, and halt at
// waits that outlast the test. A pass that keeps the slot thus delays the next job, and a branch
// that a pass leaves behind never continues.

import type { Prng } from '#base/prng'
import { timestampMs } from '#engine/kernel/wire-time'
import { eventually } from '#test-cluster/rig/cluster-fixture'
import type { PassEvent, StepLedger } from './ledger.ts'
import type { Operator, Stage } from './operator.ts'
import { endlessMs, inHandlerTool, type Instruction, type Program } from './programs.ts'

export type TimedEvent = PassEvent & { readonly atMs: number }

interface Table {
  readonly stage: Stage
  readonly prng: Prng
  readonly operator: Operator
  readonly ledger: StepLedger
  /** What the worker has reported so far, oldest first. */
  readonly events: readonly TimedEvent[]
}

const graceMs = 1_000
/** A pass that keeps its slot is always slower than this. Others are so only by chance. */
const slowMs = 0.9 * graceMs
/** If a job without steps frees its slot this soon, the machine was not stalling at that time. */
const quickMs = slowMs / 3
const copyCount = 3
/** A wait may include a worker's start, which takes over 30 s if it gets a twentieth of a core. */
export const waitMsMax = 120_000
const day = { seconds: 86_400 }
const retryPolicy = { maxAttempts: 2, minBackoff: day, maxBackoff: day }

const run = (name: string, more: object = {}): Instruction => ({
  type: 'run',
  name,
  failureCount: 0,
  workMs: 0,
  ...more,
})
const sleep = (name: string, ms = endlessMs): Instruction => ({ type: 'sleep', name, ms })
const signal = (name: string): Instruction => ({ type: 'signal', name, ms: endlessMs })

/** The time from a job's last event to the beginning of the next job. */
interface Gap {
  readonly taskId: string
  readonly ms: number
}

const isControl = ({ taskId }: Gap): boolean => taskId.startsWith('control')

function measureGaps(events: readonly TimedEvent[]): Gap[] {
  const begins = events.filter(({ type }) => type === 'begin')
  return begins.slice(0, -1).map(({ taskId }, at) => {
    const nextMs = begins[at + 1]?.atMs ?? 0
    const last = events.findLast((one) => one.taskId === taskId && one.atMs <= nextMs)
    return { taskId, ms: nextMs - (last?.atMs ?? 0) }
  })
}

/** On a busy machine every gap is long, so one counts only if the controls around it were quick. */
function hasQuickNeighbours(gaps: readonly Gap[], gap: Gap): boolean {
  const at = gaps.indexOf(gap)
  const around = [gaps.slice(0, at).findLast(isControl), gaps.slice(at).find(isControl)]
  return around.every((control) => control === undefined || control.ms < quickMs)
}

export class TimedScenes {
  readonly #table: Table

  constructor(table: Table) {
    this.#table = table
  }

  async play(startWorker: () => void): Promise<void> {
    await this.#haltAllBranches(startWorker)
    await this.#beginBesideHandler()
    await this.#pauseBetweenSteps('short', 0)
    await this.#pauseBetweenSteps('slow', 2.5 * graceMs)
    this.#checkSlot()
  }

  /** Requires a pass whose branches have all halted or ended to free its slot at once. */
  async #haltAllBranches(startWorker: () => void): Promise<void> {
    const { ledger, events } = this.#table
    const both = (): Instruction => this.#drawParallel([run('0.a')], [run('0.b')])
    const shapes: Record<string, Program> = {
      'sleep-after-branches': [both(), sleep('1')],
      'retry-after-branches': [both(), run('1', { failureCount: 1 })],
      'branch-beside-sleep': [this.#drawParallel([sleep('0.a')], [run('0.b')])],
      'sleep-after-race': [
        { type: 'race', name: '0', branches: [[signal('0.a')], [run('0.b')]] },
        sleep('1'),
      ],
    }
    // The shapes take turns, so that one stall of the machine does not hit all copies of a shape.
    for (let at = 0; at < copyCount; at += 1) {
      for (const [shape, program] of Object.entries(shapes)) {
        await this.#enqueue(`${shape}-${at}`, program)
        await this.#enqueue(`control-${shape}-${at}`, [])
      }
    }
    await this.#enqueue('control-last', [])
    startWorker()
    const passCount = Object.keys(shapes).length * copyCount
    const countBegins = (): number => events.filter(({ type }) => type === 'begin').length
    await this.#waitUntil('all jobs begin', () => countBegins() > 2 * passCount)

    const gaps = measureGaps(events)
    const slow = gaps.filter((gap) => !isControl(gap) && gap.ms >= slowMs)
    const blamed = slow.filter((gap) => hasQuickNeighbours(gaps, gap))
    const seen = gaps.map(({ taskId, ms }) => `${taskId} ${Math.round(ms)} ms`).join(', ')
    for (const shape of Object.keys(shapes)) {
      const count = (some: Gap[]): number =>
        some.filter(({ taskId }) => taskId.startsWith(shape)).length
      const isKept = count(slow) === copyCount && count(blamed) > 0
      ledger.check(!isKept, `CLIENT-60: each pass of ${shape} keeps its slot: ${seen}`)
    }
    const isRare = blamed.length <= passCount / 3
    ledger.check(isRare, `CLIENT-60: ${blamed.length} passes keep their slots: ${seen}`)
  }

  /** Requires a replay to wait for a branch that begins while the handler goes on, or halts. */
  async #beginBesideHandler(): Promise<void> {
    const { ledger, events } = this.#table
    // The first pass waits for the other branch only while the handler's first step runs.
    const beside = (own: Instruction, ...other: Program): Instruction => ({
      type: 'parallel',
      name: '0',
      tool: inHandlerTool,
      branches: [[run('0.a0', { workMs: 300 }), own], other],
      startMs: 20,
    })
    await this.#enqueue('listening', [beside(sleep('0.a1'), signal('0.b0'), run('0.b1'))])
    await this.#enqueue('answered', [beside(signal('0.a1'), signal('0.b0')), sleep('1', 0)])
    await this.#signalWhenIdle('listening', '0.b0')
    await this.#signalWhenIdle('answered', '0.b0')
    await this.#signalWhenIdle('answered', '0.a1')
    await this.#waitUntilIdle('listening', 'answered')
    const hasGoneOn = ledger.countWork('listening', '0.b1') > 0
    ledger.check(hasGoneOn, 'CLIENT-62: a branch beside a sleeping handler ignores its signal')
    const choices = events.filter(({ type, taskId }) => type === 'chose' && taskId === 'answered')
    const isInOrder = choices.length > 0 && choices.every(({ text }) => text === '1 had ended')
    ledger.check(isInOrder, 'CLIENT-62: the handler overtakes the earlier signal of a branch')
  }

  /** Requires a branch to keep its grace beside a sleep, although a rival job wants the slot. */
  async #pauseBetweenSteps(name: string, rivalWorkMs: number): Promise<void> {
    const [taskId, rivalId] = [`pausing-${name}`, `rival-${name}`]
    const branch = [run('0.b0', { workMs: 300 }), run('0.b1', { pauseMs: 0.3 * graceMs })]
    await this.#enqueue(taskId, [this.#drawParallel([sleep('0.a')], branch)])
    await this.#enqueue(rivalId, [run('0', { workMs: rivalWorkMs })])
    await this.#waitUntilIdle(taskId, rivalId)
    const { ledger, stage } = this.#table
    const workCount = ledger.countWork(taskId, '0.b1')
    ledger.check(workCount === 1, `CLIENT-47: the step after a pause has run ${workCount} times`)
    const { task } = await stage.call('GetTask', { taskId })
    ledger.check(!task?.lastError, `CLIENT-61: ${taskId} has failed: ${task?.lastError?.message}`)
  }

  /** Requires the functions of different jobs never to overlap, since they have one slot. */
  #checkSlot(): void {
    const running = new Map<string, string>()
    for (const { type, taskId, name } of this.#table.events) {
      if (type === 'saw' || type === 'threw') running.delete(`${taskId} ${name}`)
      if (type !== 'work') continue
      const rival = [...running.values()].find((other) => other !== taskId)
      this.#table.ledger.check(!rival, `CLIENT-61: ${taskId} ${name} runs beside ${rival}`)
      running.set(`${taskId} ${name}`, taskId)
    }
  }

  /** These tools start threads in blocking Python, and goroutines in Go. */
  #drawParallel(...branches: Program[]): Instruction {
    return { type: 'parallel', name: '0', tool: this.#table.prng.pick([1, 5]), branches }
  }

  async #enqueue(taskId: string, program: Program): Promise<void> {
    await this.#table.operator.enqueue({ taskId, retryPolicy }, program)
  }

  async #signalWhenIdle(taskId: string, name: string): Promise<void> {
    await this.#waitUntilIdle(taskId)
    await this.#table.stage.call('SignalTask', { taskId, name, value: '{"by":"scene"}' })
  }

  /** Waits until each job has ended, or has nothing to do for the rest of the test. */
  async #waitUntilIdle(...taskIds: string[]): Promise<void> {
    const { stage } = this.#table
    for (const taskId of taskIds) {
      await this.#waitUntil(`${taskId} is idle`, async () => {
        const { task } = await stage.call('GetTask', { taskId })
        const dueMs = timestampMs(task?.nextAttemptTime) ?? 0
        const isAsleep = !task?.inFlightAttempt && dueMs > stage.nowMs + endlessMs / 4
        return isAsleep || Boolean(task?.endTime)
      })
    }
  }

  async #waitUntil(what: string, holds: () => boolean | Promise<boolean>): Promise<void> {
    await eventually(what, async () => (await holds()) || 'not yet', { timeoutMs: waitMsMax })
  }
}
