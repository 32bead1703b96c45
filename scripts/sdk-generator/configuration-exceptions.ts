// The part of exceptions.ts for namespaces, calendars, connections and notifications.

import type { Rule, View } from './view.ts'

const required: Rule = { required: true }
const always: Rule = { always: true }
const returned: Rule = { returned: true }
const namespace: Rule = { input: { doc: "Default: the client's." } }
/** Omits the namespace from an input, because the SDK sends the client's namespace. */
const noNamespace: Rule = { omit: 'input' }
const oneOrMore: Rule = { required: true, input: { code: '[VALUE ?? []].flat()' } }
const ruleMs: Rule = { input: { type: 'number | undefined' } }

/**
 * Returns the rule for one condition of a notification rule. In the SDK, `{}` enables the condition
 * with its defaults, and `null` disables it.
 */
function condition(name: string): Rule {
  const as = `${name.replace(/^./, (first) => first.toUpperCase())}Condition`
  const output = { type: `${as} | null`, code: `VALUE && ${name}ConditionOf(VALUE)` }
  return { as, always: true, input: { type: `${as}Input | null` }, output }
}

export const configurationViews: Readonly<Record<string, View>> = {
  Namespace: {
    input: 'NamespaceInput',
    changes: 'NamespaceSettings',
    output: 'Namespace',
    isArgument: true,
    fields: { namespace: required, quotas: always },
  },
  NamespaceQuotas: { input: 'Quotas', hasNames: true, hasPaths: true },
  NamespaceUsage: { output: 'NamespaceUsage' },
  Calendar: {
    hasNames: true,
    input: 'CalendarInput',
    changes: 'CalendarSettings',
    output: 'Calendar',
    isArgument: true,
    order: 'description days annualDays weekdays ics icsOnly icsExcept',
    fields: { namespace, calendarId: required },
  },
  CalendarDay: {
    input: 'CalendarDay',
    output: 'DayOfCalendar',
    shorthand: 'date',
    isSparse: true,
    fields: { date: required, fromIcsUrl: { omit: false, or: 'undefined' } },
  },
  Warning: { output: 'ReadWarning' },
  Connection: {
    hasNames: true,
    input: 'ConnectionInput',
    changes: 'ConnectionSettings',
    output: 'BrokerConnection',
    isArgument: true,
    fields: {
      namespace: noNamespace,
      connectionId: required,
      kind: { as: 'BrokerKind', required: true, always: true },
      addresses: required,
    },
  },
  NotificationChannel: {
    hasNames: true,
    input: 'ChannelInput',
    changes: 'ChannelSettings',
    output: 'ChannelFields',
    isArgument: true,
    isSparse: true,
    fields: {
      namespace: noNamespace,
      channelId: required,
      slack: { omit: 'output' },
      createTime: always,
      updateTime: always,
    },
  },
  WebhookChannel: { fields: { url: required } },
  SlackChannel: { fields: { url: required } },
  EmailChannel: {
    input: 'EmailSettings',
    fields: { relay: required, from: required, to: oneOrMore },
  },
  PagerDutyChannel: { fields: { routingKey: required } },
  NotificationRule: {
    hasNames: true,
    input: 'RuleInput',
    changes: 'RuleSettings',
    output: 'NotificationRule',
    isArgument: true,
    order: `description labels queue channels severity disabled deadLetters failingReceivers
      lateTasks pausedSchedules missedRuns lowDisks failingBackups problems`,
    fields: {
      namespace: noNamespace,
      ruleId: required,
      channels: oneOrMore,
      deadLetters: condition('deadLetters'),
      failingReceivers: condition('failingReceivers'),
      lateTasks: condition('lateTasks'),
      pausedSchedules: condition('pausedSchedules'),
      missedRuns: condition('missedRuns'),
      lowDisks: condition('lowDisks'),
      failingBackups: condition('failingBackups'),
      problems: { ...condition('problems'), ...returned },
      fireAfter: ruleMs,
      resolveAfter: ruleMs,
      groupInterval: ruleMs,
      repeatInterval: ruleMs,
    },
  },
  FailingReceiversCondition: { hasPaths: true },
  LateTasksCondition: { fields: { lateAfter: ruleMs } },
  ProblemsCondition: { hasPaths: true },
  Alert: { fields: { condition: always } },
  AlertDelivery: { fields: { lastError: { or: 'undefined' }, failingSinceTime: 'failingSince' } },
}
