// The webhook receiver of a chaos run. It records each attempt on the run's clock, and responds in
// a randomly chosen manner.

import type { Prng } from '#base/prng'
import {
  type Answer,
  headerOf,
  type ReceivedRequest,
  type Receiver,
  startReceiver,
} from '#test-cluster/rig/receiver/receiver'
import { epochMs } from '#test-cluster/sim/machine-clock'
import { type Arrival, type Manner, reportWithinMs } from '#test-cluster/sim/receivers'
import type { Recorder } from './recorder.ts'

export interface TargetOptions {
  readonly host: string
  readonly prng: Prng
  readonly manners: readonly Manner[]
  readonly recorder: Recorder
}

export class Target {
  readonly arrivals: Arrival[] = []
  /** When each success had been answered. On a busy machine that is later than planned. */
  readonly answeredMs = new Map<Arrival, number>()
  /** Set when the faults end. Every attempt then succeeds. */
  isHealed = false
  private readonly options: TargetOptions
  private receiver: Receiver | undefined

  constructor(options: TargetOptions) {
    this.options = options
  }

  async open(): Promise<void> {
    const respond = (request: ReceivedRequest): Answer => this.handleRequest(request)
    this.receiver = await startReceiver({ host: this.options.host, respond })
  }

  get url(): string {
    return this.receiver?.url ?? ''
  }

  async close(): Promise<void> {
    await this.receiver?.close()
  }

  private handleRequest(request: ReceivedRequest): Answer {
    const { recorder, prng, manners } = this.options
    const ms = recorder.nowMs()
    const manner = this.isHealed ? 'answers' : prng.pick(manners)
    const arrival: Arrival = {
      key: `default/${request.taskId}`,
      scheduleId: headerOf(request.head, 'schedule-id'),
      scheduledMs: request.scheduledMs,
      attempt: request.attempt,
      token: request.token,
      // judge.ts fills in the sender later, from the task's record.
      node: 0,
      body: request.body.toString(),
      sentMs: ms,
      arrivedMs: ms,
      manner,
    }
    recorder.aheadMs()
    this.arrivals.push(arrival)
    recorder.write('arrival', { ...arrival, dueMs: request.scheduledMs - epochMs })
    const answer = buildAnswer(manner, prng)
    if (manner === 'answers') {
      const note = (): void => void this.answeredMs.set(arrival, recorder.nowMs())
      setTimeout(note, (answer.delayMs ?? 0) + 1).unref()
    }
    return answer
  }
}

function buildAnswer(manner: Manner, prng: Prng): Answer {
  switch (manner) {
    case 'asksForRetry':
      return { status: 503 }
    case 'refuses':
      return { status: 400 }
    case 'hangs':
    case 'unreachable':
      return { hang: 'all' }
    case 'losesAnswer':
      return { reset: 'all' }
    case 'takesOver':
      return { status: 202, headers: { 'task-report-within': String(reportWithinMs / 1_000) } }
    case 'answers':
      return prng.range(0, 8) === 0 ? { delayMs: prng.range(20, 900) } : {}
  }
}
