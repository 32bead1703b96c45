// A probe makes single API calls at a fixed rate during a benchmark, to measure their latency under
// load. Latency is counted from the time at which a call should have been sent.

import { randomUUID } from 'node:crypto'
import { setImmediate as nextTurn } from 'node:timers/promises'
import { request } from 'undici'
import type { TimedCall } from './call-timeline.ts'
import { type Lab, pause } from './lab.ts'
import { payload } from './registration.ts'
import type { Subject } from './subject.ts'

export type Caller = Pick<Subject, 'add' | 'cancel'>

interface Pace {
  readonly perSecond: number
  /** Every nth task is cancelled immediately after its creation. */
  readonly cancelEvery: number
}

const hourMs = 3_600_000
const retryPauseMs = 50

export class Probe {
  readonly creations: TimedCall[] = []
  readonly cancellations: TimedCall[] = []
  readonly errors: string[] = []
  private readonly caller: Caller
  private readonly prefix: string
  private readonly pace: Pace
  private stopped = false
  private isSuspended = false

  constructor(caller: Caller, prefix: string, pace: Pace) {
    this.pace = pace
    this.caller = caller
    this.prefix = prefix
  }

  async run(): Promise<void> {
    const startMs = performance.now()
    const open: Promise<void>[] = []
    for (let i = 0; !this.stopped; i += 1) {
      const plannedMs = startMs + (i * 1_000) / this.pace.perSecond
      const waitMs = plannedMs - performance.now()
      // Even a probe that is behind must yield, or it would never see an answer or its stop.
      await (waitMs > 0 ? pause(waitMs) : nextTurn())
      if (!this.isSuspended) open.push(this.create(i, plannedMs))
    }
    await Promise.all(open)
  }

  /** Leaves out the calls that fall due while `work` runs. */
  async suspend<Result>(work: () => Promise<Result>): Promise<Result> {
    this.isSuspended = true
    try {
      return await work()
    } finally {
      this.isSuspended = false
    }
  }

  stop(): void {
    this.stopped = true
  }

  private async create(i: number, plannedMs: number): Promise<void> {
    const taskId = `${this.prefix}${i}`
    try {
      await this.caller.add({ taskId, at: Date.now() + hourMs })
      this.creations.push(timeCall(plannedMs))
      if (i % this.pace.cancelEvery !== 0) return
      const fromMs = performance.now()
      await this.caller.cancel(taskId)
      this.cancellations.push(timeCall(fromMs))
    } catch (error) {
      this.errors.push(String(error))
    }
  }
}

function timeCall(fromMs: number): TimedCall {
  const latencyMs = performance.now() - fromMs
  return { atMs: Date.now() - latencyMs, latencyMs }
}

export function listLatencies(calls: readonly TimedCall[]): number[] {
  return calls.map(({ latencyMs }) => latencyMs)
}

/**
 * Asks the running nodes in turn, as a load balancer does, so most calls must be forwarded. For up
 * to `retryForMs`, a call that finds a node unavailable is repeated with the same request id.
 */
export function restCaller(lab: Lab, retryForMs = 0): Caller {
  const { hookUrl, login, scheme } = lab
  const headers = {
    'content-type': 'application/json',
    authorization: login && `Bearer ${login.apiKey}`,
  }
  let turn = 0
  const send = async (path: string, body: string): Promise<{ status: number; text: string }> => {
    const nodes = lab.cluster.nodes.length === 1 ? lab.cluster.nodes : lab.runningNodes
    const url = `${scheme}://${nodes[turn++ % nodes.length]?.admin}/v1/namespaces/default/${path}`
    try {
      const answer = await request(url, { method: 'POST', headers, body })
      return { status: answer.statusCode, text: await answer.body.text() }
    } catch (error) {
      // A load balancer would respond with 502 if its connection to the node broke.
      return { status: 502, text: String(error) }
    }
  }
  const post = async (path: string, json: object): Promise<void> => {
    const untilMs = performance.now() + retryForMs
    const body = JSON.stringify(retryForMs > 0 ? { ...json, requestId: randomUUID() } : json)
    for (;;) {
      const { status, text } = await send(path, body)
      if (status === 200) return
      if (status < 502 || performance.now() >= untilMs)
        throw new Error(`${path}: ${status} ${text}`)
      await pause(retryPauseMs)
    }
  }
  const content = {
    target: { webhook: { url: hookUrl } },
    payload: Buffer.from(payload).toString('base64'),
  }
  return {
    add: ({ taskId, at }) =>
      post('tasks', { task: { taskId, scheduleTime: new Date(at).toISOString(), ...content } }),
    cancel: (taskId) => post(`tasks/${taskId}:cancel`, {}),
  }
}
