// Warns the callers whose request makes a job start afresh, without the signals that it had got.

import type { Warning } from '#engine/api/request/warnings'
import { hasReceivedSignals, idOf, type TaskRecord } from '#machine'

const code = 'SIGNALS_DROPPED'

/** `task` is the record from before the new key or the copy. */
export function warnOfDroppedSignals(field: string, task: TaskRecord): Warning[] {
  if (!hasReceivedSignals(task)) return []
  const message = `the job starts without the signals of ${idOf(task.key)}; send them again`
  return [{ code, field, message }]
}

export function warnOfReplacedSignals(field: string, replacedKey: string | undefined): Warning[] {
  if (replacedKey === undefined) return []
  const what = `a new job replaces ${idOf(replacedKey)}, and does not get its signals`
  return [{ code, field, message: `${what}; send them again if they still apply` }]
}
