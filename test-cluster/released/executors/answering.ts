// The webhook receiver for the tasks in the data recorded from earlier releases. The URL's path
// selects the response.

import type { TestContext } from 'node:test'
import {
  type Answer,
  type ReceivedRequest,
  type Receiver,
  startReceiver,
} from '#test-cluster/rig/receiver/receiver'
import { eventually } from '#test-cluster/rig/cluster-fixture'
import { receiverHost } from '../fill/step.ts'

const answers: Readonly<Record<string, (attempt: number) => Answer>> = {
  '/ok': () => ({}),
  '/result': () => ({ headers: { 'content-type': 'application/json' }, body: '{"sent":true}' }),
  '/fails': () => ({ status: 500, body: 'no database' }),
  '/fails-twice': (attempt) => (attempt < 3 ? { status: 503, body: 'busy' } : {}),
  '/fails-then-ok': (attempt) => (attempt < 2 ? { status: 500, body: 'not yet' } : {}),
  '/bad-request': () => ({ status: 400, body: 'no such order' }),
  '/gone': () => ({ status: 410 }),
  '/reports-later': () => ({ status: 202, headers: { 'task-report-within': '600000' } }),
}

export interface AnsweringReceiver {
  readonly receiver: Receiver
  /** All received requests, in order. */
  readonly requests: ReceivedRequest[]
}

const snooze: Answer = {
  status: 503,
  headers: { 'task-snooze-until': '2027-03-30T06:00:00Z' },
}

/** This is shorter than a test's timeout. */
const portWaitMsMax = 200_000

interface Answering {
  /** Makes `/snooze` succeed. It cannot use the attempt number, because snoozes do not count. */
  readonly isLater: boolean
  /** The port to listen on, or 0 for any free port. */
  readonly port: number
}

export async function startAnswering({ isLater, port }: Answering): Promise<AnsweringReceiver> {
  const requests: ReceivedRequest[] = []
  const receiver = await startReceiver({
    host: receiverHost,
    port,
    respond: (request) => {
      // Copy the body, because it points into the connection's buffer.
      requests.push({ ...request, body: Buffer.from(request.body) })
      if (request.path === '/snooze') return isLater ? {} : snooze
      return answers[request.path]?.(request.attempt) ?? { status: 404 }
    },
  })
  return { receiver, requests }
}

/**
 * Starts the receiver for a test, waiting for the port if necessary. The recorded tasks contain a
 * fixed port, which a test run in another checkout may be using.
 */
export async function answeringFor(
  t: Pick<TestContext, 'after'>,
  port = 0,
): Promise<AnsweringReceiver> {
  const start = (): Promise<AnsweringReceiver | string> =>
    startAnswering({ isLater: true, port }).catch((error: NodeJS.ErrnoException) => {
      if (error.code === 'EADDRINUSE') return error.message
      throw error
    })
  const answering = await eventually('a free port', start, { timeoutMs: portWaitMsMax })
  t.after(() => answering.receiver.close())
  return answering
}
