// Table columns and detail views of notification channels and rules.

import { listChoosableParts } from '#proto/fields'
import { listClosingDetails, buildViewNames } from './standard-view.ts'
import { duration, enumName, list, map, listNewerFieldDetails, object, text } from './task-kinds.ts'
import type { Json, MessageKind, CellFormatter } from '../output/output.ts'
import { kebabCase } from '../input/values.ts'

export const channelKinds = listChoosableParts('NotificationChannel').map(([name]) => name)

const kindOf = (channel: Json): string => channelKinds.find((kind) => channel[kind]) ?? ''
const joinWithCommas = (values: unknown): string => list(values).map(text).join(', ')

export const channelKind: MessageKind = {
  ...buildViewNames('NotificationChannel'),
  columns: [
    { header: 'CHANNEL', cell: (item) => text(item['channelId']) },
    { header: 'KIND', cell: kindOf },
    { header: 'DESTINATION', cell: (item) => text(item['destination']) },
    { header: 'DESCRIPTION', cell: (item) => text(item['description']) },
  ],
  details(item, show) {
    const [webhook, email] = [object(item['webhook']), object(item['email'])]
    const security = enumName('SMTP_SECURITY_', email['security']) || 'STARTTLS'
    return [
      ['channel', text(item['channelId'])],
      ['namespace', text(item['namespace'])],
      ['kind', kindOf(item)],
      ['destination', text(item['destination'])],
      ['description', text(item['description'])],
      ['signing secret', text(webhook['signingSecret'])],
      ['credential', text(webhook['credential'])],
      ['security', item['email'] ? security : ''],
      ['from', text(email['from'])],
      ['to', joinWithCommas(email['to'])],
      ['username', text(email['username'])],
      ['CA', email['caPem'] ? 'its own' : ''],
      ['events URL', text(object(item['pagerduty'])['url'])],
      ...listClosingDetails('NotificationChannel', item, show),
    ]
  },
}

export const ruleKind: MessageKind = {
  ...buildViewNames('NotificationRule'),
  columns: [
    { header: 'RULE', cell: (rule) => text(rule['ruleId']) },
    { header: 'QUEUE', cell: (rule) => text(rule['queue']) || '(all)' },
    { header: 'CHANNELS', cell: (rule) => joinWithCommas(rule['channels']) },
    { header: 'STATE', cell: formatRuleState },
    { header: 'PROBLEM', cell: (rule) => listRuleProblems(rule)[0] ?? '' },
  ],
  details: (rule, show) => [
    ['rule', text(rule['ruleId'])],
    ['namespace', text(rule['namespace'])],
    ['queue', text(rule['queue']) || '(all)'],
    ['state', formatRuleState(rule, show)],
    ...list(rule['warnings']).map((warning): Row => ['warning', text(warning)]),
    ...list(rule['alerts']).flatMap((alert) => alertRows(alert, show)),
    ...describeConditions(rule).map((what): Row => ['watches', what]),
    ['channels', joinWithCommas(rule['channels'])],
    ['severity', enumName('ALERT_SEVERITY_', rule['severity']) || 'ERROR'],
    ['fire after', duration(rule['fireAfter']) || '1m'],
    ['resolve after', duration(rule['resolveAfter']) || '5m'],
    ['group interval', duration(rule['groupInterval']) || '5m'],
    ['repeat interval', duration(rule['repeatInterval'])],
    ['description', text(rule['description'])],
    ['labels', map(rule['labels'])],
    ...listNewerFieldDetails('NotificationRule', rule),
    ['changed', show.time(rule['updateTime'])],
    ['etag', text(rule['etag'])],
  ],
}

type Row = [string, string]

const formatCondition = (alert: Json): string =>
  kebabCase(enumName('ALERT_CONDITION_', alert['condition']))

function formatRuleState(rule: Json, show: CellFormatter): string {
  if (rule['disabled']) return 'DISABLED'
  const open = list(rule['alerts']).filter((alert) => alert['endTime'] === undefined)
  if (open.length > 0) return show.colour('red', `FIRING: ${open.map(formatCondition).join(', ')}`)
  return list(rule['warnings']).length > 0 ? 'UNKNOWN' : show.colour('green', 'OK')
}

function listRuleProblems(rule: Json): string[] {
  const errors = list(rule['alerts'])
    .flatMap((alert) => list(alert['deliveries']))
    .filter(({ lastError }) => lastError)
    .map(({ channel, lastError }) => `${text(channel)}: ${text(lastError)}`)
  return [...list(rule['warnings']).map(text), ...errors]
}

function describeConditions(rule: Json): string[] {
  const { deadLetters, failingReceivers, lateTasks, pausedSchedules, missedRuns } = rule
  const { lowDisks, failingBackups, problems } = rule
  const { minSeverity = 'WARNING', scope = 'CLUSTER' } = object(problems)
  const [mildest, whose] = [minSeverity, scope].map((one) => text(one).split('_').at(-1))
  const failedBackups = text(object(failingBackups)['minFailures'] ?? 1)
  const skips = object(missedRuns)['ignoreOverlap'] ? 'skipped but for overlap' : 'skipped'
  const { minFailures = 5, minPercent = 50 } = object(failingReceivers)
  const failing = `${text(minFailures)} failures a minute and ${text(minPercent)}% of attempts`
  const { includeManual } = object(pausedSchedules)
  return [
    deadLetters && `dead-letters: ${text(object(deadLetters)['minCount'] ?? 1)} or more`,
    failingReceivers && `failing-receivers: ${failing}`,
    lateTasks && `late-tasks: due for ${duration(object(lateTasks)['lateAfter']) || '5m'}`,
    pausedSchedules && `paused-schedules: ${includeManual ? 'all' : 'automatic'} pauses`,
    missedRuns && `missed-runs: expired or ${skips}`,
    lowDisks && `low-disks: ${object(lowDisks)['onlyFull'] ? 'only full ones' : 'low or full'}`,
    failingBackups && `failing-backups: ${failedBackups} or more in a row`,
    problems && `problems: ${mildest} or worse, scope ${whose}`.toLowerCase(),
  ].filter((what) => typeof what === 'string')
}

function alertRows(alert: Json, show: CellFormatter): Row[] {
  const { startTime, endTime, subjectCount } = alert
  const since = endTime ? `ended ${show.time(endTime)}` : `fired ${show.time(startTime)}`
  const subjects = list(alert['subjects']).map(({ id, detail }) => `${text(id)}: ${text(detail)}`)
  const unnamed = Number(subjectCount ?? 0) - subjects.length
  if (unnamed > 0) subjects.push(`and ${unnamed} more`)
  return [
    ['alert', `${formatCondition(alert)}, ${since}`],
    ...subjects.map((subject): Row => ['  affects', subject]),
    ...list(alert['deliveries']).map(
      (delivery): Row => ['  channel', describeDelivery(delivery, show)],
    ),
  ]
}

function describeDelivery(
  { channel, delivered, lastError, failingSinceTime }: Json,
  show: CellFormatter,
): string {
  const error = lastError ? `: ${text(lastError)}` : ''
  if (delivered) return `${text(channel)}, delivered${error}`
  if (!lastError) return `${text(channel)}, sending`
  return `${text(channel)}, retrying (first failure ${show.time(failingSinceTime)})${error}`
}
