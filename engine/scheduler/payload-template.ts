// Payload templates: fills in placeholders such as `{{attempt}}`, and leaves unknown ones alone.

import { isUtf8 } from 'node:buffer'

export interface TemplateValues {
  readonly taskId: string
  readonly attempt: number
  readonly scheduleId: string
  readonly scheduledMs: number
}

const namePattern = /\{\{(task_id|attempt|schedule_id|scheduled_time)\}\}/g

/** Undefined: the payload is not UTF-8. None of the values needs escaping within JSON. */
export function filledIn(payload: Uint8Array, values: TemplateValues): Uint8Array | undefined {
  if (!isUtf8(payload)) return undefined
  const byName: Readonly<Record<string, () => string>> = {
    task_id: () => values.taskId,
    attempt: () => String(values.attempt),
    schedule_id: () => values.scheduleId,
    scheduled_time: () => new Date(values.scheduledMs).toISOString(),
  }
  const text = Buffer.from(payload).toString()
  return Buffer.from(text.replace(namePattern, (all, name: string) => byName[name]?.() ?? all))
}
