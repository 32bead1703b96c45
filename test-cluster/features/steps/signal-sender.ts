// The model's sender of signals. It ignores how far a job has come, so its signals are early,
// repeated or late, and meet running handlers and dead letters. It judges what it is told, and the
// ledger compares that with what the handlers get.

import type { Prng } from '#base/prng'
import { timestampMs } from '#engine/kernel/wire-time'
import type { MessageOutputs } from '#proto'
import type { Scene } from '#test-cluster/sim/scene'
import type { StepLedger } from './ledger.ts'
import { endlessMs, listSignalWaits, type Program } from './programs.ts'

type Task = MessageOutputs['Task']
type Cluster = Pick<Scene, 'call' | 'nowMs'>

/** The sender's clock and that of a shard's leader may differ by this much. */
const slackMs = 250

export class SignalSender {
  readonly #cluster: Cluster
  readonly #prng: Prng
  readonly #ledger: StepLedger
  /** The waits that cannot get a signal any more, and have been sent one since. */
  readonly #closed = new Set<string>()
  #sentCount = 0

  constructor(cluster: Cluster, prng: Prng, ledger: StepLedger) {
    this.#cluster = cluster
    this.#prng = prng
    this.#ledger = ledger
  }

  /** Signals some of the job's waits. Nobody may renew its key or undo its cancel meanwhile. */
  async sendSome(task: Task, program: Program): Promise<void> {
    const chosen = listSignalWaits(program).filter(({ name, ms }) => {
      const isOver = task.endTime !== null && this.#closed.has(nameWait(task, name))
      const isNeeded = ms === endlessMs && (task.steps?.signalCount ?? 0) > 0
      return !isOver && this.#prng.range(0, 8) < (isNeeded ? 6 : 1)
    })
    await Promise.all(chosen.map(({ name, ms }) => this.#send(task, name, ms)))
  }

  async #send(task: Task, name: string, timeoutMs: number): Promise<void> {
    const [ledger, wait] = [this.#ledger, nameWait(task, name)]
    const { taskId } = task
    const { delivered } = ledger.confirmed
    const before = await this.#readStep(taskId, name)
    const sentMs = this.#cluster.nowMs
    const rivals = Array.from({ length: this.#prng.range(1, 3) }, async () => {
      const by = `sender-${++this.#sentCount}`
      const request = { taskId, name, value: JSON.stringify({ by }), requestId: by }
      const { outcome } = await this.#cluster.call('SignalTask', request)
      if (outcome !== 'SIGNAL_OUTCOME_DELIVERED') return outcome
      ledger.check(!delivered.has(wait), `SIGNAL-2: ${wait} was delivered twice`)
      delivered.set(wait, by)
      return outcome
    })
    const outcomes = await Promise.all(rivals)
    if (outcomes.includes('SIGNAL_OUTCOME_DELIVERED')) {
      ledger.note(before === undefined ? 'an early signal' : 'an awaited signal')
      if (task.inFlightAttempt) ledger.note('a signal for a running handler')
      const untilMs = timestampMs(before?.endTime) ?? Infinity
      ledger.check(sentMs < untilMs + slackMs, `SIGNAL-3: ${wait} was delivered after its timeout`)
    } else this.#closed.add(wait)
    if (outcomes.includes('SIGNAL_OUTCOME_REPEATED')) {
      ledger.note('a repeated signal')
      ledger.check(delivered.has(wait), `SIGNAL-2: the first signal for ${wait} was a repeat`)
    }
    if (outcomes.includes('SIGNAL_OUTCOME_TOO_LATE')) {
      ledger.note('a late signal')
      const isLate = !delivered.has(wait) && (await this.#isOver(taskId, name, timeoutMs))
      ledger.check(isLate, `SIGNAL-3: ${wait} was in time, but is told otherwise`)
    }
  }

  async #isOver(taskId: string, name: string, timeoutMs: number): Promise<boolean> {
    const answeredMs = this.#cluster.nowMs
    const fromMs = timestampMs((await this.#readStep(taskId, name))?.startTime) ?? Infinity
    if (fromMs + timeoutMs <= answeredMs + slackMs) return true
    const { task } = await this.#cluster.call('GetTask', { taskId })
    return task?.state === 'TASK_STATE_COMPLETED' || task?.state === 'TASK_STATE_CANCELLED'
  }

  async #readStep(taskId: string, name: string): Promise<MessageOutputs['JobStep'] | undefined> {
    const { steps } = await this.#cluster.call('GetTaskSteps', { taskId })
    return steps.find((step) => step.name === name)
  }
}

function nameWait({ taskId, renewedIdempotencyKey }: Task, name: string): string {
  return `${renewedIdempotencyKey || taskId} ${name}`
}
