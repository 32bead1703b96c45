// `schedctl rule …` manages the rules that decide which conditions trigger a notification.

import type { MessageInputs } from '#proto'
import { clusterConditions, listChoosableParts } from '#proto/fields'
import { camelCase, kebabCase, parseOptionalNames, snakeCase } from '../input/values.ts'
import { type Definition, readDefinition } from '../options/resource-options.ts'
import { UsageError } from '../process/failure.ts'
import { command, type Options } from '../session/command.ts'
import { ruleKind } from '../views/notification-kinds.ts'
import { testChannel } from './channel.ts'
import { StandardCommands } from './standard-commands.ts'

const standard = new StandardCommands('NotificationRule', ruleKind)

export const conditionNames = listChoosableParts('NotificationRule').map(([name]) =>
  snakeCase(name),
)

const onOption = {
  '--on <conditions>': `${conditionNames.map(kebabCase).join(', ')} (default: the first five)`,
}

type Rule = MessageInputs['NotificationRule']

export const ruleCommands = [
  standard.create({
    summary: 'create a notification rule',
    examples: [
      'rule create everything --channel team',
      'rule create billing --queue billing --on dead-letters,late-tasks --channel on-call',
      'rule create problems --on problems --problem-scope all --channel on-call',
    ],
    options: onOption,
    read: (options) => readRule(options),
  }),
  standard.update({
    examples: ['rule update billing --late-after 15m'],
    options: onOption,
    sampleOption: '--late-after',
    sampleClear: 'late-after',
    async read(options, { call, namespace }, ruleId) {
      const { rule } = await call('GetNotificationRule', { namespace, ruleId })
      return await readRule(options, rule ?? {})
    },
  }),
  standard.get({
    summary: 'show a rule, its alerts and the last error of each channel',
    examples: ['rule get billing'],
  }),
  standard.list({ summary: 'list rules and what is firing', examples: ['rule list'] }),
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
  standard.delete({
    summary: 'delete a rule; its open alerts are closed with a last message',
    examples: ['rule delete billing'],
  }),
]

/**
 * Builds a rule and its update mask from the options. `current` is the stored rule, and is absent
 * for a new one. A condition that stays enabled keeps its thresholds.
 */
async function readRule(options: Options<typeof onOption>, current?: Rule): Promise<Definition> {
  const isNew = current === undefined
  const { message: rule, paths } = await readDefinition('NotificationRule', options, { isNew })
  const on = parseOptionalNames(options.on, '--on', conditionNames)
  for (const name of conditionNames) {
    const property = camelCase(name)
    const wasOn = Boolean(current?.[property as keyof Rule])
    const isOn = on?.includes(name) ?? (wasOn || (isNew && !clusterConditions.has(property)))
    if (!isOn && property in rule) {
      const problem = `an option belongs to ${kebabCase(name)}`
      throw new UsageError(problem, 'the rule does not watch that', 'add it to --on')
    }
    if (isOn === wasOn) continue
    if (isOn) rule[property] ??= {}
    paths.push(name)
  }
  // If --on only names the conditions that are already enabled, send them unchanged, because an
  // update without any field would be refused.
  if (on !== undefined && paths.length === 0) return { message: { ...current }, paths: on }
  return { message: rule, paths }
}
