// Option values that can be completed without a cluster. The lists are the ones that the commands
// validate against.

import { fieldAt, offeredFields } from '#proto/fields'
import { clearedOfCalendar, weekdayNames } from '../commands/calendar.ts'
import { smtpSecurities } from '../commands/channel.ts'
import { resourceKinds } from '../commands/config-resources.ts'
import { brokerKinds, clearedOfConnection } from '../commands/connection.ts'
import { clearedOfCredential } from '../commands/credential.ts'
import { eventTypes } from '../commands/events.ts'
import { clearedOfNamespace } from '../commands/namespace.ts'
import { problemSeverities } from '../commands/problems.ts'
import { clearedOfQueue } from '../commands/queue.ts'
import { clearedOfRule, conditionNames, severities } from '../commands/rule.ts'
import { algorithms } from '../commands/secret.ts'
import { channelKinds } from '../views/notification-kinds.ts'
import { scheduleStates } from '../options/schedule-filter.ts'
import { pathsOfOptions } from '../options/schedule-options.ts'
import { outputFormats } from '../settings/settings.ts'
import { failureKinds, taskStates, triggerSources } from '../options/task-filter.ts'
import { timeFormats } from '../input/times.ts'
import { kebabCase } from '../input/values.ts'

const written = (names: readonly string[]): string[] => names.map(kebabCase)

const enumWords = (['Task', 'Schedule', 'Queue'] as const)
  .flatMap(offeredFields)
  .flatMap(({ flag, values, sets }) => (values && !sets ? [[flag, written(values)] as const] : []))

/** Keyed by the option's flags, optionally prefixed with a group or a command. */
export const knownWords: Readonly<Record<string, readonly string[]>> = {
  '--output <format>': outputFormats,
  '--time-format <format>': timeFormats,
  '--state <states>': written(taskStates),
  'schedule --state <states>': written(scheduleStates),
  'schedule occurrences --state <states>': written(taskStates),
  '--failure <kinds>': written(failureKinds),
  '--source <sources>': written(triggerSources),
  ...Object.fromEntries(enumWords),
  '--method <method>': fieldAt('WebhookTarget', 'method').values ?? [],
  'schedule --clear <options>': Object.keys(pathsOfOptions),
  'queue --clear <options>': Object.keys(clearedOfQueue.paths),
  'ns --clear <options>': Object.keys(clearedOfNamespace.paths),
  'rule --clear <options>': Object.keys(clearedOfRule.paths),
  'calendar --clear <options>': Object.keys(clearedOfCalendar.paths),
  'connection --clear <options>': Object.keys(clearedOfConnection.paths),
  'credential --clear <options>': Object.keys(clearedOfCredential.paths),
  '--type <types>': eventTypes,
  '--weekday <name>': weekdayNames,
  '--algorithm <name>': algorithms,
  'connection --kind <kind>': written(brokerKinds),
  'channel --kind <kind>': channelKinds,
  'channel --security <mode>': written(smtpSecurities),
  'rule --on <conditions>': written(conditionNames),
  'rule --severity <level>': written(severities),
  '--fail-on <severity>': written(problemSeverities),
  'export --kind <kind>': written(resourceKinds),
}

/** The most specific entry wins: command, then group, then global. */
export function wordsOf(path: readonly string[], flags: string): readonly string[] {
  const long = flags.replace(/^-\w, /, '')
  const scopes = [...path.map((_, index) => path.slice(0, path.length - index)), []]
  const key = scopes.map((scope) => [...scope, long].join(' ')).find((one) => one in knownWords)
  return key === undefined ? [] : (knownWords[key] ?? [])
}
