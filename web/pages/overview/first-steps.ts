// The "Get started" card, which the overview shows while a namespace has no tasks or schedules.

import { type ComponentChildren, h } from 'preact'
import { useState } from 'preact/hooks'
import { get, path } from '#web/api/api'
import { card } from '#web/controls/controls'
import { useLive } from '#web/api/live'
import { NewSchedule } from '../schedules/forms-on-demand.ts'
import { NewTask } from '../tasks/new-task-on-demand.ts'
import { linkTo } from '#web/browser/route'
import type { PageProps } from '#web/api/session'

export function FirstSteps({ route, session }: PageProps): ComponentChildren {
  const { namespace } = route
  const [form, setForm] = useState<'task' | 'schedule'>()
  const at = path`/v1/namespaces/${namespace}`
  const { value: isEmpty } = useLive(`is empty ${at}`, 10_000, async (signal) => {
    const { count = 0 } = await get<'CountTasksResponse'>(`${at}/tasks:count`, {}, signal)
    if (Number(count) > 0) return false
    const { schedules = [] } = await get<'ListSchedulesResponse'>(
      `${at}/schedules`,
      { pageSize: '1' },
      signal,
    )
    return schedules.length === 0
  })
  if (!session.mayCall('TaskService/CreateTask', namespace)) return null
  const step = (title: string, text: string, action: ComponentChildren): ComponentChildren =>
    h('li', null, h('h3', null, title), h('p', null, text), action)
  const alerts = linkTo(route, { page: 'settings', id: 'notifications' })
  const steps = h(
    'ol',
    { class: 'first-steps' },
    step(
      'Run something once',
      'A task calls a URL, a broker or a worker at a given time, and is retried if it fails.',
      h('button', { class: 'main', onClick: () => setForm('task') }, 'Create a task'),
    ),
    step(
      'Run it regularly',
      'A schedule creates a task at each time of a cron expression or an interval.',
      h('button', { onClick: () => setForm('schedule') }, 'Create a schedule'),
    ),
    session.mayCall('NotificationService/CreateNotificationRule', namespace) &&
      step(
        'Get alerts when it fails',
        'A rule sends alerts to Slack, PagerDuty, mail or a webhook.',
        h('a', { class: 'button', href: alerts }, 'Set up alerts'),
      ),
  )
  const close = (): void => setForm(undefined)
  // Render the form outside the card, so that it stays open if someone else creates the first task.
  return [
    isEmpty === true &&
      card({ title: 'Get started', note: 'This namespace has no tasks or schedules.' }, steps),
    form && h(form === 'task' ? NewTask : NewSchedule, { route, close }),
  ]
}
