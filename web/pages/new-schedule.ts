// The form for a new schedule, with a live preview of its times.

import { type ComponentChildren, h } from 'preact'
import { useEffect, useState } from 'preact/hooks'
import { path, post } from '../api.ts'
import { errorAlert } from '../controls.ts'
import { type Field, Form, type Values } from '../form.ts'
import { useLive } from '../live.ts'
import { go, type Route } from '../route.ts'
import { specOf } from '../time-input.ts'
import { targetFields, workOf } from './new-task.ts'
import { nextTimes } from './schedule.ts'

const fields: readonly Field[] = [
  { name: 'id', label: 'Id', hint: 'generated if empty' },
  { name: 'times', label: 'When', hint: '0 2 * * *, @hourly, or every 30s' },
  { name: 'zone', label: 'Time zone', hint: 'UTC' },
  { name: 'queue', label: 'Queue', hint: 'default' },
  ...targetFields,
]

export function NewSchedule(props: {
  readonly route: Route
  readonly close: () => void
}): ComponentChildren {
  const { route, close } = props
  const { namespace } = route
  const send = async (values: Values, requestId: string): Promise<string> => {
    const schedule = {
      scheduleId: values['id'] ?? '',
      spec: specOf(values),
      taskTemplate: { queue: values['queue'] ?? '', ...workOf(values) },
    }
    const at = path`/v1/namespaces/${namespace}/schedules`
    const made = await post<'CreateScheduleResponse'>(at, { schedule, requestId })
    const id = made.schedule?.scheduleId ?? ''
    go(route, { page: 'schedules', id })
    return `Schedule ${id} created.`
  }
  // Most users mean their own time zone.
  const zone = Intl.DateTimeFormat().resolvedOptions().timeZone
  const preview = (values: Values): ComponentChildren => h(Preview, { namespace, values })
  const initial = { kind: 'webhook', zone }
  const title = 'New schedule'
  return h(Form, { title, button: 'Create', fields, initial, close, send, preview })
}

const againMs = 60_000
/** Debounce: the preview waits this long after the last keystroke. */
const settledMs = 300

function useSettled(values: Values): Values {
  const [settled, setSettled] = useState(values)
  useEffect(() => {
    const timer = setTimeout(() => setSettled(values), settledMs)
    return () => clearTimeout(timer)
  }, [values])
  return settled
}

function Preview(props: {
  readonly namespace: string
  readonly values: Values
}): ComponentChildren {
  const { namespace, values } = props
  const { times = '', zone = '' } = useSettled(values)
  const { value, error } = useLive(`preview ${times} ${zone}`, againMs, async () => {
    if (times.trim() === '') return undefined
    const at = path`/v1/namespaces/${namespace}/schedules:explain`
    const target = { webhook: { url: 'https://example.com' } }
    const schedule = { spec: specOf({ times, zone }), taskTemplate: { target } }
    return await post<'ExplainScheduleResponse'>(at, { schedule })
  })
  if (error !== undefined) return errorAlert(error)
  if (value === undefined) return null
  return h(
    'div',
    { class: 'preview' },
    h('p', null, value.summary),
    nextTimes(value.nextTimes ?? []),
  )
}
