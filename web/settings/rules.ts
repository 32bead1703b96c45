// Notification rules: what is watched, and which channels are told.

import { type ComponentChildren, h } from 'preact'
import { pill } from '../controls.ts'
import type { Values } from '../form.ts'
import type { Message } from '../messages.ts'
import type { Kind } from '../resources/kind.ts'
import { described, type Listing, ResourceCard, useResources } from '../resources/resource-list.ts'
import { codecs, enumOf, optionsOf, type Setting } from '../resources/setting.ts'
import type { CommandOptions } from '../schedctl.ts'
import type { PageProps } from '../session.ts'
import { channelKind } from './channels.ts'

type Rule = Message<'NotificationRule'>

const conditions = [
  ['deadLetters', 'Dead letters'],
  ['failingReceivers', 'Failing receivers'],
  ['lateTasks', 'Late tasks'],
  ['pausedSchedules', 'Paused schedules'],
  ['missedRuns', 'Missed runs'],
] as const

type Row = readonly [name: string, label: string, option: string, hint: string]

function threshold([name, label, option, hint]: Row, look: object): Setting {
  const isFor = (values: Values): boolean => Boolean(values[name.split('.')[0] ?? ''])
  return { name, label, option, hint, isFor, section: 'Thresholds', ...look }
}

const number = { codec: codecs.number, isHalf: true }
const duration = { codec: codecs.duration, isHalf: true }
const flag = { codec: codecs.flag, type: 'checkbox' } as const
const timings: readonly Row[] = [
  ['fireAfter', 'Alert after', 'fire-after', '1m'],
  ['resolveAfter', 'Resolve after', 'resolve-after', '5m'],
  ['groupInterval', 'Between updates', 'group-interval', '5m'],
  ['repeatInterval', 'Remind every', 'repeat-interval', 'never'],
]

/** schedctl takes the conditions as one list. */
function options(changed: readonly Setting[], values: Values): CommandOptions {
  const isListed = conditions.some(([name]) => changed.some((one) => one.name === name))
  const on = conditions.filter(([name]) => values[name])
  const names = on.map(([, label]) => label.toLowerCase().replace(' ', '-'))
  return { ...optionsOf(changed, values), on: isListed && names.join(',') }
}

function kindOf(channels: readonly string[]): Kind<Rule> {
  const known =
    channels.length === 0 ? 'Create a channel first.' : `One or more of: ${channels.join(', ')}.`
  const settings: Setting[] = [
    {
      name: 'channels',
      label: 'Channels',
      option: 'channel',
      codec: codecs.list,
      isRequired: true,
      suggestions: channels,
      help: known,
    },
    ...conditions.map(([name, label]) => ({
      name,
      label,
      ...flag,
      codec: codecs.presence,
      isHalf: true,
    })),
    { name: 'queue', label: 'Queue', option: 'queue', hint: 'every queue', isHalf: true },
    {
      name: 'severity',
      label: 'Severity',
      option: 'severity',
      isHalf: true,
      codec: enumOf('ALERT_SEVERITY'),
      choices: ['info', 'warning', 'error', 'critical'],
    },
    {
      name: 'description',
      label: 'Text for every message',
      option: 'description',
      hint: 'a link to the runbook',
    },
    { name: 'disabled', label: 'Turned off', option: 'disabled', ...flag },
    threshold(['deadLetters.minCount', 'Dead letters in a queue', 'min-dead-letters', '1'], number),
    threshold(['lateTasks.lateAfter', 'A task is late after', 'late-after', '5m'], duration),
    threshold(['failingReceivers.minFailures', 'Failures a minute', 'min-failures', '5'], number),
    threshold(
      ['failingReceivers.minPercent', 'Percent of attempts', 'min-failure-percent', '50'],
      number,
    ),
    threshold(
      ['pausedSchedules.includeManual', 'Also pauses by users', 'include-manual', ''],
      flag,
    ),
    threshold(
      ['missedRuns.ignoreOverlap', 'Ignore runs skipped for overlap', 'ignore-overlap', ''],
      flag,
    ),
    ...timings.map(([name, label, option, hint]) => ({
      name,
      label,
      option,
      hint,
      section: 'Timing',
      ...duration,
    })),
  ]
  return {
    noun: 'rule',
    command: 'rule',
    field: 'rule',
    idField: 'ruleId',
    settings,
    options,
    collection: 'notificationRules',
    listField: 'rules',
    changedBy: 'NotificationService/UpdateNotificationRule',
    virtualValues: ({ severity }) => (severity === undefined ? { severity: 'error' } : {}),
  }
}

function stateOf({ disabled, alerts = [], warnings = [] }: Rule): ComponentChildren {
  if (disabled === true) return pill('off')
  const isFiring = alerts.some(({ endTime }) => endTime === undefined)
  const calm = warnings.length === 0 ? pill('watching', 'good') : pill('impaired', 'warn')
  return described(isFiring ? pill('firing', 'bad') : calm, warnings.join('; '))
}

function watchedBy(rule: Rule): ComponentChildren {
  const on = conditions.filter(([name]) => rule[name] !== undefined)
  const text = on.map(([, label]) => label.toLowerCase()).join(', ')
  return described(text, rule.queue && `in queue ${rule.queue}`)
}

export function Rules(props: PageProps): ComponentChildren {
  const { value = [] } = useResources(channelKind, props.route.namespace)
  const channels = value.map(({ channelId = '' }) => channelId)
  const everything = Object.fromEntries(conditions.map(([name]) => [name, 'true']))
  const listing: Listing<Rule> = {
    kind: kindOf(channels),
    title: 'Rules',
    initial: {
      ...everything,
      severity: 'error',
      channels: channels.length === 1 ? channels.join() : '',
    },
    purpose: 'A rule tells you when tasks fail, are late or never run, and when schedules pause.',
    columns: [
      { title: 'State', isLong: true, cell: stateOf },
      { title: 'Watches', isLong: true, cell: watchedBy },
      { title: 'Tells', isLong: true, cell: (rule) => rule.channels?.join(', ') },
    ],
    consequence: ({ ruleId }) =>
      `${ruleId} stops watching. Its open alerts end with a last message.`,
  }
  return h(ResourceCard<Rule>, { ...props, listing })
}
