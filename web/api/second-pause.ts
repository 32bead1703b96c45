// Sends an operator's pause. The server keeps the longer of two pauses, so that no handler can end
// an operator's. As in schedctl, the new pause replaces the earlier one if neither has a reason.

import { post } from './api.ts'

interface PauseRequest {
  readonly reason: string | undefined
  readonly until: unknown
  readonly requestId: string
}

/** Pauses a queue, a key or a schedule. Returns `done`, or a notice that an earlier pause stays. */
export async function sendPause(at: string, request: PauseRequest, done: string): Promise<string> {
  const answer: PauseAnswer = await post<'PauseQueueResponse'>(`${at}:pause`, request)
  if (!answer.warnings?.some(({ code }) => code === 'PAUSE_KEPT')) return done
  const { pause, etag } = answer.queue ?? answer.schedule ?? answer.key ?? {}
  if (request.reason || pause?.reason) {
    const advice = pause?.reason ? `repeat its reason, "${pause.reason}"` : 'give no reason'
    return `An earlier pause lasts longer, and stays. To shorten it, ${advice}.`
  }
  const override = answer.key ? { replace: true } : { etag }
  await post(`${at}:pause`, { ...request, ...override, requestId: `${request.requestId}-again` })
  return done
}

interface Paused {
  readonly pause?: { readonly reason?: string }
  readonly etag?: string
}

/** The three responses differ only in the name of what was paused. */
interface PauseAnswer extends Partial<Record<'queue' | 'schedule' | 'key', Paused>> {
  readonly warnings?: readonly { readonly code?: string }[]
}
