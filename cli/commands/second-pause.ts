// Lets an operator shorten the pause of a named resource, if neither pause has a reason.
//
// The server keeps the longer of two pauses, so that a handler cannot end an operator's. These
// functions read the current pause and replace it explicitly. They run beside a command's own
// request and leave that unchanged, so that it can be repeated with the same --request-id.

import type { MessageOutputs } from '#proto'
import { type Span, spanToMs } from '../input/times.ts'
import type { Session } from '../session/session.ts'

interface NewPause {
  readonly namespace: string
  readonly reason: string
  readonly until: Span | null
}

const mayShorten = ({ reason, until }: NewPause): boolean => reason === '' && until !== null

function givesWay(current: MessageOutputs['PauseInfo'] | null, { until }: NewPause): boolean {
  return current?.reason === '' && (spanToMs(current.until) || Infinity) > spanToMs(until)
}

export async function shortenQueuePause(
  { call }: Session,
  pause: NewPause & { readonly queueId: string },
): Promise<void> {
  if (!mayShorten(pause)) return
  const { namespace, queueId } = pause
  const { queue } = await call('GetQueue', { namespace, queueId, view: 'VIEW_BASIC' })
  if (queue && givesWay(queue.pause, pause))
    await call('PauseQueue', { ...pause, etag: queue.etag })
}

export async function shortenKeyPause(
  { call }: Session,
  pause: NewPause & { readonly queueId: string; readonly key: string },
): Promise<void> {
  if (!mayShorten(pause)) return
  const { namespace, queueId, key } = pause
  // A key sorts before all longer keys that begin with it.
  const query = { namespace, queueId, keyPrefix: key, onlyHeld: true, pageSize: 1 }
  const [first] = (await call('ListKeys', query)).keys
  if (first?.key === key && givesWay(first.pause, pause)) {
    await call('PauseKey', { ...pause, replace: true })
  }
}

export async function shortenSchedulePause(
  { call }: Session,
  pause: NewPause & { readonly scheduleId: string },
): Promise<void> {
  if (!mayShorten(pause)) return
  const { namespace, scheduleId } = pause
  const { schedule } = await call('GetSchedule', { namespace, scheduleId, view: 'VIEW_BASIC' })
  if (schedule && givesWay(schedule.pause, pause)) {
    await call('PauseSchedule', { ...pause, etag: schedule.etag })
  }
}
