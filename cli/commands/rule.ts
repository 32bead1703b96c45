// `schedctl rule …`: what the cluster sends notifications about.

import type { MessageInputs } from '#proto'
import { clearOption, withCleared } from '../options/clear-option.ts'
import { command, type Options } from '../session/command.ts'
import { UsageError } from '../process/failure.ts'
import { field, fieldsOf, optionPathsOf } from '../options/field-options.ts'
import { assertChanges, flags } from '../options/request-options.ts'
import { ruleKind } from '../views/notification-kinds.ts'
import { camelCase, kebabCase, nameOf, namesOf } from '../input/values.ts'
import { testChannel } from './channel.ts'

export const conditionNames = [
  'dead_letters',
  'failing_receivers',
  'late_tasks',
  'paused_schedules',
  'missed_runs',
] as const
export const severities = ['INFO', 'WARNING', 'ERROR', 'CRITICAL'] as const

const fields = {
  '--channel <name>': field.texts('channels', 'channel to notify'),
  '--queue <name>': field.name('queue', 'watch only this queue (default: the whole namespace)'),
  '--min-dead-letters <count>': field.quota('dead_letters.min_count', 'in one queue (default: 1)'),
  '--min-failures <count>': field.quota(
    'failing_receivers.min_failures',
    'failed attempts of a queue in a minute (default: 5)',
  ),
  '--min-failure-percent <percent>': field.quota(
    'failing_receivers.min_percent',
    "their share of the queue's attempts (default: 50)",
  ),
  '--late-after <duration>': field.duration(
    'late_tasks.late_after',
    'a task is late when it has been due this long (default: 5m)',
  ),
  '--include-manual': field.flag('paused_schedules.include_manual', 'also pauses by users'),
  '--no-include-manual': field.flag('paused_schedules.include_manual', 'only automatic pauses'),
  '--ignore-overlap': field.flag(
    'missed_runs.ignore_overlap',
    'runs skipped for overlap are not missed',
  ),
  '--no-ignore-overlap': field.flag('missed_runs.ignore_overlap', 'they are'),
  '--fire-after <duration>': field.duration(
    'fire_after',
    'notify when a condition has held this long (default: 1m)',
  ),
  '--resolve-after <duration>': field.duration(
    'resolve_after',
    'resolve when it has been absent this long (default: 5m)',
  ),
  '--group-interval <duration>': field.duration(
    'group_interval',
    'least time between messages about a growing alert (default: 5m)',
  ),
  '--repeat-interval <duration>': field.duration(
    'repeat_interval',
    'remind of an open alert this often (default: 0s, never)',
  ),
  '--disabled': field.flag('disabled', 'stop watching, and close open alerts'),
  '--no-disabled': field.flag('disabled', 'watch again'),
  '--description <text>': field.text('description', 'text for every message, such as a runbook'),
  '--label <key=value>': field.labels('labels', 'label'),
}

const definitionOptions = {
  '--on <conditions>': `${conditionNames.map(kebabCase).join(', ')} (default: all)`,
  ...fields,
  '--severity <level>': 'info, warning, error (default) or critical',
  ...flags.requestId,
}

type Rule = MessageInputs['NotificationRule']

export const clearedOfRule = { of: 'a rule', paths: optionPathsOf(fields) }

export const ruleCommands = [
  command({
    usage: 'create <id>',
    summary: 'create a notification rule',
    options: definitionOptions,
    examples: [
      'rule create everything --channel team',
      'rule create billing --queue billing --on dead-letters,late-tasks --channel on-call',
    ],
    async run({ write, done, out, namespace }, options, ruleId) {
      const rule = { ...definitionOf(options).rule, namespace, ruleId }
      const response = await write('CreateNotificationRule', { rule }).catch((error: unknown) => {
        // "All conditions" are those that the cluster has.
        const { code } = error as { readonly code?: unknown }
        const isUpgrading = code === 'UPGRADE_NOT_FINALIZED' || code === 'NODE_TOO_OLD'
        if (!isUpgrading || options.on !== undefined || options.ignoreOverlap !== undefined)
          throw error
        out.note(
          'warning: missed-runs is not watched: add it with --on once the upgrade is finalized',
        )
        return write('CreateNotificationRule', { rule: { ...rule, missedRuns: null } })
      })
      await done(ruleKind, response.rule, `rule/${ruleId} created`)
    },
  }),
  command({
    usage: 'update <id>',
    summary: 'change the given fields of a rule',
    options: { ...definitionOptions, ...clearOption('late-after'), ...flags.etag },
    examples: ['rule update billing --late-after 15m'],
    async run({ call, write, done, namespace }, options, ruleId) {
      const current = await call('GetNotificationRule', { namespace, ruleId })
      const { rule: changes, paths: set } = definitionOf(options, current.rule ?? {})
      const paths = withCleared(set, options.clear, clearedOfRule)
      assertChanges(paths, '--late-after')
      const rule = { ...changes, namespace, ruleId, etag: options.etag ?? '' }
      const response = await write('UpdateNotificationRule', { rule, updateMask: { paths } })
      await done(ruleKind, response.rule, `rule/${ruleId} changed: ${paths.join(', ')}`)
    },
  }),
  command({
    usage: 'get <id>',
    summary: 'show a rule, its alerts and the last error of each channel',
    examples: ['rule get billing'],
    async run({ call, show, namespace }, _, ruleId) {
      const { rule } = await call('GetNotificationRule', { namespace, ruleId })
      await show(ruleKind, rule)
    },
  }),
  command({
    usage: 'list',
    summary: 'list rules and what is firing',
    examples: ['rule list'],
    run: ({ list, namespace }) => list(ruleKind, 'ListNotificationRules', 'rules', { namespace }),
  }),
  command({
    usage: 'test <id>',
    summary: 'send a sample through each channel of a rule',
    examples: ['rule test billing'],
    async run(session, _, ruleId) {
      const { namespace } = session
      const { rule } = await session.call('GetNotificationRule', { namespace, ruleId })
      for (const channelId of rule?.channels ?? []) await testChannel(session, channelId)
    },
  }),
  command({
    usage: 'delete <id>',
    summary: 'delete a rule; its open alerts are closed with a last message',
    options: { ...flags.ifExists, ...flags.requestId },
    examples: ['rule delete billing'],
    async run({ write, out, namespace }, { ifExists = false }, ruleId) {
      await write('DeleteNotificationRule', { namespace, ruleId, allowMissing: ifExists })
      out.line(`rule/${ruleId} deleted`)
    },
  }),
]

/** `current` is absent for a new rule. A condition that stays watched keeps its thresholds. */
function definitionOf(options: Options<typeof definitionOptions>, current?: Rule) {
  const { message, paths } = fieldsOf(fields, options, { isNew: current === undefined })
  const rule = message as Record<string, unknown>
  const on = namesOf(options.on, '--on', conditionNames)
  for (const name of conditionNames) {
    const property = camelCase(name)
    const wasOn = Boolean(current?.[property as keyof Rule])
    const isOn = on?.includes(name) ?? (wasOn || current === undefined)
    if (!isOn && property in rule) {
      const problem = `an option belongs to ${kebabCase(name)}`
      throw new UsageError(problem, 'the rule does not watch that', 'add it to --on')
    }
    if (isOn === wasOn) continue
    if (isOn) rule[property] ??= {}
    paths.push(name)
  }
  const severity = nameOf(options.severity, '--severity', severities)
  if (severity !== undefined) {
    rule['severity'] = `ALERT_SEVERITY_${severity}`
    paths.push('severity')
  }
  // --on alone may name just what is watched already.
  if (on !== undefined && paths.length === 0) return { rule: current ?? {}, paths: on }
  return { rule: rule as Rule, paths }
}
