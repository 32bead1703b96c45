// Replaces a node's HTTP executor in the pairwise tests. It delivers webhooks to the simulated
// application in virtual time.

import type { Clock } from '#base/clock'
import type { Attempt, AttemptReport, Executor, RunningAttempt } from '#engine/delivery/attempt'
import { classifyResponse } from '#engine/delivery/webhook/response-rules'
import type { FailureKind } from '#machine'
import type { Application } from './conduct.ts'
import type { Ending } from './history.ts'
import { amounts } from './options.ts'
import { callbackUrl } from './requests.ts'

const statuses = { success: 200, error: 500, refusal: 422, wait: 409, snooze: 409 }
const unanswered = {
  timeout: ['TIMED_OUT', 'TIMEOUT'],
  cut: ['BROKEN_OFF', 'CONNECT'],
  lost: ['TIMED_OUT', 'TIMEOUT'],
  interrupted: ['BROKEN_OFF', 'CONNECT'],
  unreachable: ['FAILED_RETRYABLE', 'CONNECT'],
} as const

export class Receiver implements Executor {
  readonly clock: Clock
  private readonly application: Application
  private readonly running = new Set<(ending: Ending) => void>()
  private isStopped = false

  constructor(application: Application, clock: Clock) {
    this.application = application
    this.clock = clock
  }

  get inFlight(): number {
    return this.running.size
  }

  get room(): number {
    return this.isStopped ? 0 : 64 - this.running.size
  }

  start(attempt: Attempt, done: (report: AttemptReport) => void): RunningAttempt {
    const { application, clock } = this
    const { taskId, token, webhook, timeoutMs } = attempt
    const startedAtMs = clock.wallMs()
    const report = (ending: Ending): void =>
      clock.soon(() => done(buildReport(ending, { startedAtMs, endedAtMs: clock.wallMs() })))
    if (this.isStopped) {
      const unsent = buildReport('unreachable', { startedAtMs, endedAtMs: startedAtMs })
      clock.soon(() => done({ ...unsent, outcome: 'NOT_SENT' }))
      return { cut: () => {} }
    }
    const payload = Buffer.from(webhook?.body ?? []).toString()
    if (webhook?.url.startsWith(callbackUrl) === true) {
      const { taskId: about } = JSON.parse(payload) as { taskId: string }
      application.recordCallback(taskId, { about, event: webhook.url.slice(callbackUrl.length) })
      report('success')
      return { cut: () => {} }
    }
    const work = application.begin({ taskId, token, payload })
    const finish = (ending: Ending): void => {
      this.running.delete(finish)
      if (work.end(ending)) report(ending)
    }
    this.running.add(finish)
    application.interrupts.add(() => finish('interrupted'))
    if (application.isDeploying) finish('unreachable')
    else if (work.seconds * 1_000 > timeoutMs) clock.after(timeoutMs, () => finish('timeout'))
    else clock.after(work.seconds * 1_000, () => finish(work.answer))
    return { cut: () => finish('cut') }
  }

  async stop(graceMs: number): Promise<void> {
    this.isStopped = true
    const untilMs = this.clock.monotonicMs() + graceMs
    const pause = (): Promise<void> => new Promise((done) => void this.clock.after(100, done))
    while (this.running.size > 0 && this.clock.monotonicMs() < untilMs) await pause()
    for (const finish of this.running) finish('lost')
    await pause()
  }

  /** Marks all running attempts as lost, because the node has died. */
  die(): void {
    for (const finish of this.running) finish('lost')
  }
}

function buildReport(
  ending: Ending,
  times: Pick<AttemptReport, 'startedAtMs' | 'endedAtMs'>,
): AttemptReport {
  const plain = { ...times, status: 0, error: ending, response: new Uint8Array(0), retryAfterMs: 0 }
  const details = (kind: FailureKind) => ({
    kind,
    errorType: '',
    contentType: '',
    truncated: false,
  })
  if (ending === 'success') return { ...plain, outcome: 'SUCCEEDED', status: 200, error: '' }
  if (ending in unanswered) {
    const [outcome, kind] = unanswered[ending as keyof typeof unanswered]
    return { ...plain, outcome, details: details(kind) }
  }
  const status = statuses[ending as keyof typeof statuses]
  const askedMs = amounts.askedWait * 1_000
  return {
    ...plain,
    status,
    outcome: classifyResponse(status, {}),
    details: details('HTTP_STATUS'),
    retryAfterMs: ending === 'wait' ? askedMs : 0,
    snoozeMs: ending === 'snooze' ? askedMs : 0,
  }
}
