// Option values that can be completed without a cluster. The lists are the ones that the commands
// validate against.

import {
  type DefinedMessage,
  fieldAt,
  offeredFields,
  type ResourceNames,
  resources,
  weekdayNames,
} from '#proto/fields'
import { resourceKinds } from '../commands/config-resources.ts'
import { eventTypes } from '../commands/events.ts'
import { problemSeverities } from '../commands/problems.ts'
import { conditionNames } from '../commands/rule.ts'
import { channelKinds } from '../views/notification-kinds.ts'
import { listClearablePaths } from '../options/resource-options.ts'
import { scheduleStates } from '../options/schedule-filter.ts'
import { pathsOfOptions } from '../options/schedule-options.ts'
import { outputFormats } from '../settings/settings.ts'
import { failureWords, stateWords, taskStates, triggerSources } from '../options/task-filter.ts'
import { timeFormats } from '../input/times.ts'
import { kebabCase } from '../input/values.ts'

const toKebabCaseAll = (names: readonly string[]): string[] => names.map(kebabCase)

type Entry = [key: string, words: string[]]

function listEnumWords(message: DefinedMessage, prefix = ''): Entry[] {
  return offeredFields(message).flatMap<Entry>(({ flag, values, sets }) =>
    values && !sets ? [[prefix + flag, toKebabCaseAll(values)]] : [],
  )
}

const enumWords = (['Task', 'Schedule'] as const).flatMap((message) => listEnumWords(message))

const resourceWords = Object.entries<ResourceNames>(resources).flatMap(
  ([name, { command, inputs = [name] }]) =>
    (inputs as readonly DefinedMessage[]).flatMap((message): Entry[] => [
      ...listEnumWords(message, `${command} `),
      [`${command} --clear <options>`, Object.keys(listClearablePaths(message))],
    ]),
)

/**
 * The values of each option. A key is the option's flags, optionally prefixed with the command or
 * command group to which the entry is limited.
 */
export const knownWords: Readonly<Record<string, readonly string[]>> = {
  '--output <format>': outputFormats,
  '--time-format <format>': timeFormats,
  '--state <states>': toKebabCaseAll(stateWords),
  'schedule --state <states>': toKebabCaseAll(scheduleStates),
  'schedule occurrences --state <states>': toKebabCaseAll(taskStates),
  '--failure <kinds>': toKebabCaseAll(failureWords),
  '--source <sources>': toKebabCaseAll(triggerSources),
  ...Object.fromEntries([...enumWords, ...resourceWords]),
  '--method <method>': fieldAt('WebhookTarget', 'method').values ?? [],
  'schedule --clear <options>': Object.keys(pathsOfOptions),
  '--type <types>': eventTypes,
  '--weekday <name>': weekdayNames,
  'channel --kind <kind>': channelKinds,
  'rule --on <conditions>': toKebabCaseAll(conditionNames),
  '--fail-on <severity>': toKebabCaseAll(problemSeverities),
  'export --kind <kind>': toKebabCaseAll(resourceKinds),
}

/**
 * Returns the values of an option. The most specific entry wins: that of the command, then that of
 * its command group, then the global one.
 */
export function findKnownWords(path: readonly string[], flags: string): readonly string[] {
  const long = flags.replace(/^-\w, /, '')
  const scopes = [...path.map((_, index) => path.slice(0, path.length - index)), []]
  const key = scopes.map((scope) => [...scope, long].join(' ')).find((one) => one in knownWords)
  return key === undefined ? [] : (knownWords[key] ?? [])
}
