// Applies the rule for a second pause (machine/pause-rule.ts) to the API's messages, and tells the
// caller when its pause was not the one that stayed.

import type { PauseInfo } from '#engine/catalog/cluster-pause'
import { timestampMs } from '#engine/kernel/wire-time'
import { keepsPause, type PauseTerms } from '#machine'
import type { Warning } from '../request/warnings.ts'

type Pause = PauseInfo | PauseTerms

function toTerms(pause: Pause): PauseTerms {
  return 'untilMs' in pause ? pause : { ...pause, untilMs: timestampMs(pause.until) ?? 0 }
}

export function choosePause(current: PauseInfo | null, requested: PauseInfo): PauseInfo {
  return current !== null && keepsPause(toTerms(current), toTerms(requested)) ? current : requested
}

/** `inForce` is the pause after the call. */
export function warnIfPauseKept(inForce: Pause | null | undefined, requested: Pause): Warning[] {
  if (!inForce || !keepsPause(toTerms(inForce), toTerms(requested))) return []
  const { reason, untilMs } = toTerms(inForce)
  const end = untilMs === 0 ? 'somebody resumes' : new Date(untilMs).toISOString()
  const advice =
    reason === ''
      ? 'pause without a reason in schedctl or the dashboard'
      : `pause with its reason, ${JSON.stringify(reason)}`
  const message = `has no effect: an earlier pause lasts until ${end}; to shorten it, ${advice}`
  return [{ code: 'PAUSE_KEPT', field: 'until', message }]
}
