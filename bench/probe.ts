// Single calls at a fixed pace beside a load. Waiting is counted from when a call should have been
// made.

import { request } from 'undici'
import { type Lab, pause } from './lab.ts'
import { payload } from './registration.ts'
import type { Subject } from './subject.ts'

type Caller = Pick<Subject, 'add' | 'cancel'>

interface Pace {
  readonly perSecond: number
  /** One task in so many is cancelled at once. */
  readonly cancelEvery: number
}

const hourMs = 3_600_000

export class Probe {
  readonly ackMs: number[] = []
  readonly cancelMs: number[] = []
  readonly errors: string[] = []
  private readonly caller: Caller
  private readonly prefix: string
  private readonly pace: Pace
  private stopped = false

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
      if (waitMs > 0) await pause(waitMs)
      open.push(this.create(i, plannedMs))
    }
    await Promise.all(open)
  }

  stop(): void {
    this.stopped = true
  }

  private async create(i: number, plannedMs: number): Promise<void> {
    const taskId = `${this.prefix}${i}`
    try {
      await this.caller.add({ taskId, at: Date.now() + hourMs })
      this.ackMs.push(performance.now() - plannedMs)
      if (i % this.pace.cancelEvery !== 0) return
      const fromMs = performance.now()
      await this.caller.cancel(taskId)
      this.cancelMs.push(performance.now() - fromMs)
    } catch (error) {
      this.errors.push(String(error))
    }
  }
}

/** Asks the nodes in turn, as a load balancer does: most calls reach one that must forward them. */
export function restCaller({ cluster: { nodes }, hookUrl }: Lab): Caller {
  let turn = 0
  const post = async (path: string, json: object): Promise<void> => {
    const url = `http://${nodes[turn++ % nodes.length]?.admin}/v1/namespaces/default/${path}`
    const headers = { 'content-type': 'application/json' }
    const answer = await request(url, { method: 'POST', headers, body: JSON.stringify(json) })
    const text = await answer.body.text()
    if (answer.statusCode !== 200) throw new Error(`${path}: ${answer.statusCode} ${text}`)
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
