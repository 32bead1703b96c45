// The model's producer and operator. They enqueue programs, redrive dead letters in every way, and
// at last require each job to end with the result of an undisturbed run.

import assert from 'node:assert/strict'
import type { Prng } from '#base/prng'
import type { SchedulerError } from '#engine/kernel/errors'
import type { MessageOutputs } from '#proto'
import type { Scene } from '#test-cluster/sim/scene'
import type { StepLedger } from './ledger.ts'
import {
  computeResult,
  drawProgram,
  endlessMs,
  listEnqueues,
  type Program,
  type ProgramInput,
  type Setting,
  takenId,
} from './programs.ts'
import { SignalSender } from './signal-sender.ts'

type Task = MessageOutputs['Task']

/** A simulated or a real cluster. */
export interface Stage extends Pick<Scene, 'call' | 'pass' | 'awaitOperation'> {
  readonly nowMs: number
}

export interface Pace extends Pick<Setting, 'workMsMax' | 'sleepsMs'> {
  readonly timeoutSeconds: number
  /** How often the operator looks for dead letters, and for how long. */
  readonly lookEverySeconds: number
  readonly healSecondsMax: number
}

const readJson = (bytes: Uint8Array = new Uint8Array(0)): unknown =>
  JSON.parse(Buffer.from(bytes).toString())
/** The Go worker leaves out an empty program. */
const readInput = (task: Task): ProgramInput => ({
  program: [],
  ...(readJson(task.payload) as Omit<ProgramInput, 'program'>),
})
const isDead = ({ state }: Task): boolean => state === 'TASK_STATE_FAILED'
const retryPolicy = { maxAttempts: 4, minBackoff: { nanos: 2e8 }, maxBackoff: { nanos: 4e8 } }

export class Operator {
  /** The roots that were cancelled for good. */
  readonly cancelled = new Set<string>()
  readonly #stage: Stage
  readonly #prng: Prng
  readonly #ledger: StepLedger
  readonly #pace: Pace
  readonly #sender: SignalSender
  #lastEdit = ''
  /** Each new key makes broken steps fail again, so the jobs end only once these are used up. */
  #newKeysLeft = 2

  constructor(stage: Stage, prng: Prng, ledger: StepLedger, pace: Pace) {
    this.#stage = stage
    this.#prng = prng
    this.#ledger = ledger
    this.#pace = pace
    this.#sender = new SignalSender(stage, prng, ledger)
  }

  async enqueueRoots(count: number): Promise<void> {
    await this.enqueue({ taskId: takenId }, [])
    for (let at = 0; at < count; at += 1) await this.enqueue({ taskId: `root-${at}` })
  }

  async debounce(): Promise<void> {
    const dedupe = { key: 'one', onConflict: 'DEDUPE_CONFLICT_DEBOUNCE' } as const
    this.#lastEdit = await this.enqueue({ dedupe })
  }

  /** Enqueues a program, by default a random one, and returns the value that it starts with. */
  async enqueue(identity: object, given?: Program): Promise<string> {
    const setting = { ...this.#pace, depth: 2, prefix: '', mayBreak: true }
    const program = given ?? drawProgram(this.#prng, setting)
    const value = String(this.#prng.next())
    const task = {
      target: { worker: { handler: 'program' } },
      payload: Buffer.from(JSON.stringify({ program, value })),
      contentType: 'application/json',
      attemptTimeout: { seconds: this.#pace.timeoutSeconds },
      retryPolicy,
    }
    await this.#stage.call('CreateTask', { task: { ...task, ...identity } })
    return value
  }

  /** Sends some signals to all jobs, or to one. */
  async sendSignals(taskId?: string): Promise<void> {
    const tasks = await this.listTasks('VIEW_FULL')
    const chosen = tasks.filter((task) => task.taskId === (taskId ?? task.taskId))
    await Promise.all(chosen.map((task) => this.#sender.sendSome(task, readInput(task).program)))
  }

  /** The programs never undo a step, so their operator may force whatever looks compensated. */
  async redriveQueue(): Promise<void> {
    const before = await this.listTasks()
    const completed = before.filter(({ state }) => state === 'TASK_STATE_COMPLETED')
    const handled = before.filter(
      (task) => isDead(task) && completed.some(({ taskId }) => taskId === task.parent?.taskId),
    )
    const request = { queueId: 'default', force: true, ...this.#drawOverrides() }
    await this.#stage.awaitOperation(await this.#stage.call('RedriveDeadLetters', request))
    for (const { taskId, redriveCount } of handled) {
      const { task } = await this.#stage.call('GetTask', { taskId })
      this.#ledger.note('a redrive beside a handled call')
      this.#ledger.check(
        task?.redriveCount === redriveCount,
        `STEP-11: ${taskId} runs again, although its caller has completed`,
      )
    }
  }

  /** Redrives until every job that has no caller has ended well, and then checks the results. */
  async heal(): Promise<void> {
    const { lookEverySeconds, healSecondsMax } = this.#pace
    const lastMs = this.#stage.nowMs + healSecondsMax * 1_000
    for (let quietCount = 0; ; await this.#stage.pass(lookEverySeconds)) {
      await this.sendSignals()
      const tasks = await this.listTasks()
      const dead = tasks.filter((task) => isDead(task) && !task.parent)
      const open = [...dead, ...tasks.filter(({ endTime }) => endTime === null)]
      // A list reads one shard after another, and may miss a task that has just been enqueued.
      quietCount = open.length === 0 ? quietCount + 1 : 0
      if (quietCount === 2) return this.#checkEnds(await this.listTasks('VIEW_FULL'))
      const stuck = `STEP-5: these never end:\n${open.map(describeTask).join('\n')}`
      assert.ok(this.#stage.nowMs < lastMs, stuck)
      if (dead.length > 0) await this.#redrive(dead)
    }
  }

  /**
   * Requires the branches of a job to go on during the long backoff of their neighbour, and that
   * neighbour to wait until it is hurried (STEP-15). It needs a healthy cluster and worker.
   */
  async outwaitBackoff(): Promise<void> {
    const taskId = 'backing-off'
    const run = (name: string, failureCount = 0) =>
      ({ type: 'run', name, failureCount, workMs: 0 }) as const
    const nap = (name: string) => ({ type: 'sleep', name, ms: 1_500 }) as const
    const branches: Program[] = [
      [run('0.a0', 1)],
      [nap('0.b0'), run('0.b1')],
      [{ type: 'call', name: '0.c0', program: [nap('0'), nap('1')] }, run('0.c1')],
      [{ type: 'signal', name: '0.d0', ms: endlessMs }, run('0.d1')],
    ]
    const day = { seconds: 86_400 }
    await this.enqueue(
      { taskId, retryPolicy: { maxAttempts: 2, minBackoff: day, maxBackoff: day } },
      [{ type: 'parallel', name: '0', tool: this.#prng.range(0, 6), branches }],
    )
    const count = (name: string): number => this.#ledger.countWork(taskId, name)
    const lastMs = this.#stage.nowMs + 120_000
    for (let isIdle = false; !isIdle; await this.#stage.pass(this.#pace.lookEverySeconds)) {
      assert.ok(
        this.#stage.nowMs < lastMs,
        'STEP-15: a backoff holds up the neighbours of its step',
      )
      // The signal comes last, so that nothing else can wake the job for it.
      const areOthersDone = count('0.b1') > 0 && count('0.c1') > 0
      if (areOthersDone) await this.sendSignals(taskId)
      const haveRun = areOthersDone && count('0.d1') > 0
      const { task } = await this.#stage.call('GetTask', { taskId })
      isIdle = haveRun && !task?.inFlightAttempt
    }
    assert.equal(count('0.a0'), 1, 'STEP-15: a step is retried before the end of its backoff')
    await this.#stage.call('RunTask', { taskId })
    await this.heal()
  }

  async listTasks(view: 'VIEW_BASIC' | 'VIEW_FULL' = 'VIEW_BASIC'): Promise<Task[]> {
    const tasks: Task[] = []
    let pageToken = ''
    do {
      const request = { view, pageSize: 1_000, pageToken }
      const page = await this.#stage.call('ListTasks', request)
      tasks.push(...page.tasks)
      pageToken = page.nextPageToken
    } while (pageToken !== '')
    return tasks
  }

  async #redrive(dead: readonly Task[]): Promise<void> {
    for (const task of dead) {
      const message = task.lastError?.message ?? ''
      const isMisuse = message.includes(' is invalid') && !/unstorable|doomed/.test(message)
      assert.ok(!isMisuse, `a valid program was refused: ${describeTask(task)}`)
      const isUncaught = message.includes('doomed')
      assert.ok(!isUncaught, `STEP-3: a failure could not be caught: ${describeTask(task)}`)
      if (this.cancelled.has(task.taskId)) this.#ledger.mayReplaceChildren = true
    }
    if (this.#prng.range(0, 2) === 0) return await this.redriveQueue()
    for (const { taskId } of dead) {
      const request = { taskId, force: true, ...this.#drawOverrides() }
      await this.#stage.call('RedriveDeadLetter', request).catch(ignoreRefusal)
    }
  }

  #drawOverrides(): object {
    if (this.#newKeysLeft === 0 || this.#prng.range(0, 2) === 0) return {}
    this.#newKeysLeft -= 1
    return { overrides: { newIdempotencyKey: true } }
  }

  #checkEnds(tasks: readonly Task[]): void {
    this.#ledger.checkSignals()
    const byPath = Map.groupBy(tasks, (task) => readInput(task).path)
    for (const task of tasks) {
      const { program, value, path } = readInput(task)
      if (task.state !== 'TASK_STATE_COMPLETED') {
        const isReplaced = task.taskId.startsWith('d-') && value !== this.#lastEdit
        assert.ok(task.parent || isReplaced || this.cancelled.has(task.taskId), describeTask(task))
        continue
      }
      assert.equal(readJson(task.result?.data), computeResult(program, value), describeTask(task))
      const own = path || task.taskId
      const countMax = Math.max(byPath.get(own)?.length ?? 1, this.#ledger.countAllowedRuns(own))
      for (const name of listEnqueues(program)) {
        const count = byPath.get(`${own}+${name}`)?.length ?? 0
        assert.ok(count >= 1 && count <= countMax, `${own}+${name} was enqueued ${count} times`)
      }
    }
    assert.ok(
      tasks.some((task) => readInput(task).value === this.#lastEdit),
      'the last edit is lost',
    )
  }
}

export function ignoreRefusal(error: unknown): void {
  const codes = [
    'TASK_ENDED',
    'TASK_NOT_ENDED',
    'TASK_NOT_FAILED',
    'DEDUPE_KEY_HELD',
    'GROUP_REFUSED',
    'REPAIR_REFUSED',
  ]
  if (!codes.includes((error as SchedulerError).code)) throw error
}

function describeTask(task: Task): string {
  const { taskId, state, endReason, steps, lastError } = task
  return JSON.stringify([taskId, state, endReason, steps, lastError?.message])
}
