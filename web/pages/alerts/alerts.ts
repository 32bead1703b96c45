// The alerts page. It shows the open alerts, whether their messages were delivered, and the
// notification rules and channels.

import { type ComponentChildren, h } from 'preact'
import { get, path, post } from '#web/api/api'
import {
  Action,
  card,
  commandLine,
  empty,
  errorAlert,
  page,
  pendingPage,
  pill,
  sideBySide,
  table,
  relativeTime,
} from '#web/controls/controls'
import { formatEnum } from '#web/text/format'
import { useLive } from '#web/api/live'
import type { Message } from '#web/messages'
import { linkTo, type Route } from '#web/browser/route'
import { schedctl } from '#web/text/schedctl'
import type { PageProps } from '#web/api/session'
import { capitalized } from '#web/text/wording'

type Rule = Message<'NotificationRule'>
type Channel = Message<'NotificationChannel'>
type Alert = Message<'Alert'> & { readonly ruleId: string | undefined }

export function Alerts(props: PageProps): ComponentChildren {
  const { route, session } = props
  const { namespace } = route
  const at = path`/v1/namespaces/${namespace}`
  const seesChannels = session.mayCall('NotificationService/ListNotificationChannels', namespace)
  const { value, error } = useLive(`alerts ${at}`, 5_000, async (signal) => {
    const query = { pageSize: '1000' }
    const { rules = [] } = await get<'ListNotificationRulesResponse'>(
      `${at}/notificationRules`,
      query,
      signal,
    )
    if (!seesChannels) return { rules }
    const { channels = [] } = await get<'ListNotificationChannelsResponse'>(
      `${at}/notificationChannels`,
      query,
      signal,
    )
    return { rules, channels }
  })
  if (value === undefined) return pendingPage(error)
  const { rules, channels } = value
  const settings = linkTo(route, { page: 'settings', id: 'notifications' })
  const alerts = rules.flatMap(({ ruleId, alerts = [] }) =>
    alerts.map((one) => ({ ...one, ruleId })),
  )
  // The API keeps a resolved alert until its last message has been delivered.
  const { open = [], resolved } = Object.groupBy(alerts, ({ endTime }) =>
    endTime ? 'resolved' : 'open',
  )
  return page(
    { title: 'Alerts', lead: 'Rules watch this namespace and tell people through channels.' },
    seesChannels && h('a', { class: 'button', href: settings }, 'Edit rules and channels'),
    errorAlert(error),
    card(
      'Open alerts',
      rules.length === 0 ? renderNoRulesHint(namespace) : alertTable(open, route),
    ),
    resolved && card('Resolved alerts', alertTable(resolved, route)),
    sideBySide(
      card('Rules', ruleTable(rules)),
      channels && card('Channels', channelTable(channels, props)),
    ),
  )
}

function renderNoRulesHint(namespace: string): ComponentChildren {
  return empty(
    'Nobody is told when something breaks',
    'Create a channel (Slack, PagerDuty, mail or a webhook), then a rule that uses it.',
    commandLine(schedctl('rule create', ['everything'], { channel: 'team', namespace })),
  )
}

function alertTable(alerts: readonly Alert[], route: Route): ComponentChildren {
  const subjects = ({ condition, subjects = [], subjectCount = 0 }: Alert): ComponentChildren => {
    const usual = condition === 'ALERT_CONDITION_PAUSED_SCHEDULES' ? 'schedule' : 'queue'
    const link = (id: string, kind: string): ComponentChildren => {
      const href = linkTo(route, { page: 'cluster' })
      if (condition === 'ALERT_CONDITION_LOW_DISKS') return h('a', { href }, `node ${id}`)
      if (condition === 'ALERT_CONDITION_FAILING_BACKUPS') return h('a', { href }, 'backups')
      if (condition === 'ALERT_CONDITION_PROBLEMS')
        return h('a', { href: linkTo(route, { page: 'overview' }) }, id)
      return h('a', { href: linkTo(route, { page: `${kind}s`, id }) }, id)
    }
    const lines = subjects.map(({ id = '', detail, kind = usual }) =>
      h('li', null, link(id, kind), `: ${detail}`),
    )
    const more = subjectCount - subjects.length
    return h('ul', null, lines, more > 0 && h('li', null, `and ${more} more`))
  }
  const deliveries = ({ deliveries = [] }: Alert): ComponentChildren =>
    deliveries.map(({ channel, delivered, lastError }) => {
      const state = delivered
        ? pill('delivered', 'good')
        : lastError
          ? pill('not delivered', 'bad')
          : pill('sending')
      return h(
        'div',
        null,
        `${channel} `,
        state,
        lastError && h('div', { class: 'note' }, lastError),
      )
    })
  const name = ({ condition, ruleId }: Alert): ComponentChildren => [
    capitalized(formatEnum(condition, 'ALERT_CONDITION')),
    h('div', { class: 'note' }, `rule ${ruleId}`),
  ]
  const keyOf = ({ ruleId, condition }: Alert): string => `${ruleId} ${condition}`
  return table(alerts, { keyOf, none: empty('No alert is open') }, [
    { title: 'Alert', isLong: true, cell: name },
    { title: 'About', isLong: true, cell: subjects },
    {
      title: 'Fired',
      cell: ({ startTime, endTime }) => [
        relativeTime(startTime),
        ' ',
        endTime && pill('resolved', 'good'),
      ],
    },
    { title: 'Last message', isLong: true, cell: deliveries },
  ])
}

function ruleTable(rules: readonly Rule[]): ComponentChildren {
  const watched = (rule: Rule): ComponentChildren => {
    const conditions = [
      rule.deadLetters && 'dead letters',
      rule.failingReceivers && 'failing receivers',
      rule.lateTasks && 'late tasks',
      rule.pausedSchedules && 'paused schedules',
      rule.missedRuns && 'missed runs',
      rule.lowDisks && 'low disks',
      rule.failingBackups && 'failing backups',
      rule.problems && 'any problem',
    ].filter(Boolean)
    const where = rule.queue === undefined ? 'all queues' : `queue ${rule.queue}`
    const notes = [`${where}; tells ${rule.channels?.join(', ')}`, ...(rule.warnings ?? [])]
    return [conditions.join(', '), notes.map((text) => h('div', { class: 'note' }, text))]
  }
  const state = ({ disabled, alerts = [], warnings = [] }: Rule): ComponentChildren => {
    if (disabled === true) return pill('disabled')
    if (alerts.some(({ endTime }) => endTime === undefined)) return pill('firing', 'bad')
    return warnings.length > 0 ? pill('impaired', 'warn') : pill('watching', 'good')
  }
  return table(rules, { keyOf: (row) => row.ruleId, none: 'No rules.' }, [
    { title: 'Rule', isLong: true, cell: ({ ruleId }) => ruleId },
    { title: 'Watches', isLong: true, cell: watched },
    { title: 'State', cell: state },
  ])
}

function channelTable(
  channels: readonly Channel[],
  { route, session }: PageProps,
): ComponentChildren {
  const { namespace } = route
  const kinds = ['webhook', 'slack', 'email', 'pagerduty'] as const
  const mayTest = session.mayCall('NotificationService/TestNotificationChannel', namespace)
  const test = ({ channelId: id = '' }: Channel): ComponentChildren =>
    h(Action, {
      label: 'Test',
      name: `Test channel ${id}`,
      question: `A sample message goes to whoever is behind the channel ${id}.`,
      command: schedctl('channel test', [id], { namespace }),
      act: async () => {
        const at = path`/v1/namespaces/${namespace}/notificationChannels/${id}:test`
        const { error } = await post<'TestNotificationChannelResponse'>(at)
        if (error !== undefined) throw new Error(`The sample was not accepted: ${error.message}`)
        return 'The sample was accepted.'
      },
    })
  return table(channels, { keyOf: (row) => row.channelId, none: 'No channels.' }, [
    { title: 'Channel', isLong: true, cell: ({ channelId }) => channelId },
    {
      title: 'Goes to',
      isLong: true,
      cell: (row) => `${kinds.find((kind) => kind in row)} at ${row.destination}`,
    },
    { title: '', isActions: true, cell: (row) => mayTest && test(row) },
  ])
}
