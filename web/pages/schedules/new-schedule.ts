// The form for a new schedule, with a preview of its times.

import { type ComponentChildren, h } from 'preact'
import { changeAfterDryRun, path } from '#web/api/api'
import { type Field, FieldError, Form, type Values } from '#web/controls/form'
import type { Schedule } from '#web/messages'
import { go, type Route } from '#web/browser/route'
import {
  buildScheduleChange,
  createCommand,
  hasTimes,
  scheduleFields,
  titles,
  listUncopiedScheduleParts,
  scheduleToFormValues,
} from './schedule-values.ts'
import { withPatterns } from './patterns.ts'
import { TimesPreview } from './times-preview.ts'
import { withoutDetectedType } from '../tasks/parts/work-settings.ts'
import { displayZone } from '#web/text/zone'

const fields: readonly Field[] = [
  { name: 'id', label: 'Id', hint: 'generated if empty', api: 'scheduleId' },
  ...withPatterns(scheduleFields),
  {
    name: 'paused',
    label: 'Create it paused, with this reason',
    api: 'initialPauseReason',
    section: titles.about,
  },
]

export function NewSchedule(props: {
  readonly route: Route
  /** An existing schedule to duplicate. */
  readonly like?: Schedule
  readonly close: () => void
}): ComponentChildren {
  const { route, like, close } = props
  const { namespace } = route
  const send = async (values: Values, requestId: string): Promise<string> => {
    if (!hasTimes(values)) {
      throw new FieldError('times', 'When is required.')
    }
    const schedule = {
      scheduleId: values['id']?.trim(),
      initialPauseReason: values['paused']?.trim(),
      ...buildScheduleChange({}, values).schedule,
    }
    const at = path`/v1/namespaces/${namespace}/schedules`
    const made = await changeAfterDryRun<'CreateScheduleResponse'>('POST', at, {
      schedule,
      requestId,
    })
    const id = made.schedule?.scheduleId ?? ''
    go(route, { page: 'schedules', id })
    return `Schedule ${id} created.`
  }
  const uncopied = like === undefined ? [] : listUncopiedScheduleParts(like)
  return h(Form, {
    title: like === undefined ? 'New schedule' : `Duplicate schedule ${like.scheduleId}`,
    button: 'Create',
    fields,
    close,
    send,
    intro: uncopied.length > 0 && `Not copied: ${uncopied.join(', ')}.`,
    // Default to the display time zone, because most users think in their own zone.
    initial: withoutDetectedType(
      scheduleToFormValues(like ?? { spec: { timeZone: displayZone() } }),
      'taskTemplate.',
    ),
    preview: (values) => h(TimesPreview, { namespace, values }),
    command: (values) => createCommand(namespace, values),
  })
}
