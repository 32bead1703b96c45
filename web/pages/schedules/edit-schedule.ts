// The form that edits a schedule. It sends only the changed fields, with the etag of the version
// that the user has seen, so that nobody unknowingly overwrites another user's change.

import { type ComponentChildren, h } from 'preact'
import { useRef, useState } from 'preact/hooks'
import { ApiError, get, changeAfterDryRun } from '#web/api/api'
import { schedulePath } from '#web/api/schedule-path'
import { callout } from '#web/controls/controls'
import { Form, type Values } from '#web/controls/form'
import type { Schedule } from '#web/messages'
import {
  changedFields,
  buildScheduleChange,
  listEditFields,
  updateCommand,
  scheduleToFormValues,
} from './schedule-values.ts'
import { withPatterns } from './patterns.ts'
import { TimesPreview } from './times-preview.ts'

const quotedCharsMax = 60

export function EditSchedule(props: {
  /** The current schedule. The page keeps polling it while the form is open. */
  readonly schedule: Schedule
  readonly close: () => void
  readonly after: () => Promise<void>
}): ComponentChildren {
  const { schedule, close, after } = props
  const { namespace = '', scheduleId = '' } = schedule
  const [opened] = useState(schedule)
  const known = useRef(opened)
  const initial = scheduleToFormValues(opened)
  /** Applies the user's edits to `base`, which may be a newer version of the schedule. */
  const onto = (base: Schedule, values: Values): Values => {
    const own = changedFields(initial, values).map(({ name }) => [name, values[name] ?? ''])
    return { ...scheduleToFormValues(base), ...Object.fromEntries(own) }
  }
  const send = async (values: Values, requestId: string): Promise<string> => {
    const base = known.current
    const { schedule: changes, updateMask } = buildScheduleChange(base, onto(base, values))
    if (updateMask === '') return 'Nothing was changed.'
    const request = { schedule: { ...changes, etag: base.etag }, updateMask }
    try {
      await changeAfterDryRun('PATCH', schedulePath(base), {
        ...request,
        requestId: `${requestId}-${base.version}`,
      })
    } catch (error) {
      if (!(error instanceof ApiError) || error.status !== 'ABORTED') throw error
      known.current = (await get<'GetScheduleResponse'>(schedulePath(base))).schedule ?? base
      const theirs = describeConcurrentChange(base, known.current)
      throw new Error(`Not saved. ${theirs} Save again to make your changes on top of that.`)
    }
    await after()
    return `Schedule ${scheduleId} saved.`
  }
  return h(Form, {
    title: `Edit schedule ${scheduleId}`,
    button: 'Save',
    fields: withPatterns(listEditFields(opened)),
    initial,
    close,
    send,
    intro:
      schedule.etag !== opened.etag && callout('warn', describeConcurrentChange(opened, schedule)),
    preview: (values) =>
      h(TimesPreview, { namespace, before: schedule, values: onto(schedule, values) }),
    command: (values) => updateCommand(schedule, onto(schedule, values)),
  })
}

function describeConcurrentChange(before: Schedule, after: Schedule): string {
  const values = scheduleToFormValues(after)
  const changes = changedFields(scheduleToFormValues(before), values).map(
    ({ name, label }) => `${label} is now "${values[name]?.slice(0, quotedCharsMax)}"`,
  )
  if (before.state !== after.state) changes.push(`it is ${after.pause ? 'paused' : 'resumed'}`)
  const what = changes.length === 0 ? '' : `: ${changes.join('; ')}`
  return `Someone else has changed this schedule meanwhile${what}.`
}
