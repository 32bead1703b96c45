// Converts between a schedule, the values of its form, a request, and a schedctl command.

import { listFields } from '#proto/fields'
import type { Field, Values } from '#web/controls/form-fields'
import type { Schedule } from '#web/messages'
import { splitLines } from '#web/resources/field-codecs'
import * as table from '#web/resources/setting'
import { showWhenFilled, tableSettings } from '#web/resources/table-settings'
import { type CommandOptions, quoteForShell, schedctl } from '#web/text/schedctl'
import { payloadText, buildCommandWithPayload } from '#web/controls/form-input'
import { uncopiedParts, withContentType, withTarget } from '../tasks/parts/work-settings.ts'
import {
  alarmOptions,
  alarmSettings,
  alarmValues,
  buildCallbacks,
  hasRichCallbacks,
} from './alarms.ts'

const template = 'taskTemplate.'

export const titles = {
  times: 'More times and exceptions',
  request: 'Request',
  keys: 'Request',
  timing: 'Overlap, missed runs and jitter',
  retries: 'Retries and failures',
  about: 'Description, labels and end',
}

const changes: Record<string, Partial<table.Setting>> = {
  'spec.timeZone': { suggestions: Intl.supportedValuesOf('timeZone'), isHalf: false },
  'spec.calendars': {
    help: 'One per line, with exclude, only, next-day or previous-day.',
    isHalf: false,
  },
  // Each of these fields shows times and dates, which the API keeps apart.
  'spec.endTime': { paths: ['spec.endTime', 'spec.endDate'] },
  'spec.excludeTimes': { paths: ['spec.excludeTimes', 'spec.excludeDates'] },
  bufferLimit: { isFor: ({ overlapPolicy }) => overlapPolicy === 'buffer-all', isHalf: false },
  // If a new mode came alone, the server would replace the bounds that the form shows by its defaults.
  'catchup.mode': { paths: ['catchup.mode', 'catchup.window', 'catchup.maxCatchupRuns'] },
  // Replace the whole jitter, so that clearing this field makes the queue's jitter apply again.
  'jitter.max': { paths: ['jitter'] },
  'jitter.mode': showWhenFilled('jitter.max'),
}

const when: Field = {
  name: 'times',
  label: 'When',
  hint: '0 2 * * *',
  api: ['spec', 'spec.cron', 'spec.intervals'],
  help: 'A cron expression, @hourly, or an interval: every 1h30m. Separate several with ";".',
}
const inWhen = ['spec.cron', 'spec.intervals']
const timingNames = [...inWhen, 'spec.rrules', 'spec.times']

export const settings: readonly table.Setting[] = [
  ...withTarget(tableSettings('Schedule', { titles, changes }), template),
  ...alarmSettings(titles.retries),
].filter(({ name, label }) => label || inWhen.includes(name))

export const scheduleFields: readonly Field[] = [when, ...settings.filter(({ label }) => label)]

export function scheduleToFormValues(schedule: Schedule): Values {
  const { endDate, endTime = endDate, excludeDates = [], excludeTimes = [] } = schedule.spec ?? {}
  const spec = { ...schedule.spec, endTime, excludeTimes: [...excludeDates, ...excludeTimes] }
  const values = table.toFormValues(settings, { ...schedule, spec })
  const intervals = splitLines(values['spec.intervals']).map((interval) => `every ${interval}`)
  const times = [...splitLines(values['spec.cron']), ...intervals].join('; ')
  const all: Values = { ...values, ...alarmValues(schedule), times }
  return Object.fromEntries(scheduleFields.map(({ name }) => [name, all[name] ?? '']))
}

/** Splits the form's "When" field into the values for `spec.cron` and `spec.intervals`. */
function splitWhenField(values: Values): Values {
  const entries = splitLines(values['times']?.replaceAll(';', '\n'))
  const everyOf = (entry: string): string | undefined => /^every\s+(.+)$/i.exec(entry)?.[1]
  const intervals = entries.flatMap((entry) => everyOf(entry)?.replaceAll(/\s*,\s*/g, ',') ?? [])
  return {
    ...values,
    'spec.cron': entries.filter((entry) => everyOf(entry) === undefined).join('\n'),
    'spec.intervals': intervals.join('\n'),
  }
}

/**
 * Returns the fields of the form that edits a schedule. Its rules and single times are not folded
 * away, or a user would fill in "When" without seeing what goes on running beside it.
 */
export function listEditFields(schedule: Schedule): Field[] {
  const values = scheduleToFormValues(schedule)
  return scheduleFields
    .filter(({ name }) => name !== `${template}payload` || !hasBinaryPayload(schedule))
    .map((field) =>
      timingNames.includes(field.name) && values[field.name] ? { ...field, section: '' } : field,
    )
}

export const hasTimes = (values: Values): boolean =>
  ['times', 'spec.rrules', 'spec.times'].some((name) => values[name]?.trim())

/** Returns whether the payload is not valid UTF-8, so that a text field cannot show it. */
const hasBinaryPayload = ({ taskTemplate }: Schedule): boolean =>
  payloadText(taskTemplate?.payload) === undefined

/**
 * Describes the settings that are lost when the user duplicates this schedule, because the form has
 * no fields for them.
 */
export function listUncopiedScheduleParts(schedule: Schedule): string[] {
  return uncopiedParts(schedule.taskTemplate ?? {}, {
    'the callbacks of its tasks': schedule.taskTemplate?.callbacks?.length,
    'its other callbacks and their options': hasRichCallbacks(schedule),
    'its retention by state': schedule.retention?.byState?.length,
  })
}

export function changedFields(before: Values, after: Values): Field[] {
  return scheduleFields.filter(({ name }) => (after[name] ?? '') !== before[name])
}

const isWithin = (path: string, outer: string): boolean => `${path}.`.startsWith(`${outer}.`)

/**
 * Compares the form with `before`. Returns the update mask's paths and the settings that they
 * cover.
 */
function diffSchedule(before: Schedule, typed: Values) {
  const old = splitWhenField(scheduleToFormValues(before))
  const hasNewPayload = typed[`${template}payload`] !== old[`${template}payload`]
  const values = splitWhenField(hasNewPayload ? withContentType(typed, template) : typed)
  const changed = table.findChangedSettings(settings, old, values)
  const named = [...new Set(changed.flatMap(({ name, paths = [name] }) => paths))]
  const paths = named.filter((path) => !named.some((one) => one !== path && isWithin(path, one)))
  const sent = settings.filter(
    ({ name, isFor }) =>
      isFor?.(values) !== false &&
      (values[name] || old[name]) &&
      paths.some((path) => isWithin(name, path)),
  )
  return { old, values, paths, sent }
}

/**
 * Builds the changed part of a schedule and its update mask. For a new schedule, `before` is empty.
 */
export function buildScheduleChange(before: Schedule, typed: Values) {
  const { values, paths, sent } = diffSchedule(before, typed)
  const callbacks = paths.includes('callbacks') && { callbacks: buildCallbacks(values, before) }
  const schedule: Schedule = { ...table.buildMessage(sent, values), ...callbacks }
  return { schedule, updateMask: paths.join() }
}

export const pickTimeValues = (values: Values): Values =>
  Object.fromEntries(Object.entries(values).filter(([name]) => /^(?:times$|spec\.)/.test(name)))

/** Builds only the schedule's spec, which is all that a preview of its times needs. */
export const buildSpec = (values: Values): Schedule['spec'] =>
  buildScheduleChange({}, pickTimeValues(values)).schedule.spec ?? {}

function buildScheduleOptions(before: Schedule, typed: Values): CommandOptions {
  const { old, values, paths, sent } = diffSchedule(before, typed)
  // To schedctl, a new timing replaces the old one, so the kinds that stay are given again.
  const hasNewTiming = timingNames.some((name) => paths.includes(name) && values[name]?.trim())
  const stays = ({ name }: table.Setting) => timingNames.includes(name) && values[name]?.trim()
  const given = settings.filter((one) => sent.includes(one) || (hasNewTiming && stays(one)))
  const options = table.buildSettingOptions(given, values, old)
  const alarms = paths.includes('callbacks') ? alarmOptions(values) : {}
  // `--sign-with` already turns signing on, so `unsigned` does not have to be cleared.
  const isImplied = (name: string): boolean => name === 'unsigned' && 'sign-with' in options
  const cleared = [options['clear'], alarms['clear']].join().split(',')
  return { ...options, ...alarms, clear: cleared.filter((one) => one && !isImplied(one)).join() }
}

export function createCommand(namespace: string, values: Values): string {
  const [id, paused] = [values['id']?.trim(), values['paused']?.trim()]
  const options = { namespace, id, ...buildScheduleOptions({}, values), paused }
  return buildCommandWithPayload(
    values[`${template}payload`] || undefined,
    'schedule create',
    [],
    options,
  )
}

export function updateCommand(before: Schedule, values: Values): string {
  const { paths } = diffSchedule(before, values)
  if (paths.length === 0) return ''
  const options = buildScheduleOptions(before, values)
  // `schedctl schedule update` has options only for the "failing" and "recovered" callbacks, and
  // replaces all callbacks with those. It can also clear the retention only as a whole. If that
  // would lose a setting, show a `schedctl apply` command instead.
  const losesCallbacks = paths.includes('callbacks') && hasRichCallbacks(before)
  const losesRetention =
    String(options['clear']).split(',').includes('retention') &&
    (values['retention.maxCount'] || before.retention?.byState?.length)
  // An empty option is left out of the command, which would then keep the callbacks' queue.
  const clearsQueue = alarmValues(before)['callback-queue'] && !values['callback-queue']
  if (losesCallbacks || clearsQueue || losesRetention) return applyCommand(before, values)
  const { namespace, scheduleId = '' } = before
  const { data } = options
  const all = { namespace, ...options }
  if (typeof data !== 'string') return schedctl('schedule update', [scheduleId], all)
  return buildCommandWithPayload(data, 'schedule update', [scheduleId], all)
}

/** The fields of a schedule that users set. */
const definition = listFields('Schedule')
  .map(({ path }) => path)
  .filter((path) => path !== 'namespace' && path !== 'etag')

/** Builds a `schedctl apply` command that contains the whole schedule, including the changes. */
function applyCommand(before: Schedule, values: Values): string {
  const kept = Object.entries(structuredClone(before)).filter(([name]) => definition.includes(name))
  const schedule = Object.fromEntries(kept)
  const change = buildScheduleChange(before, values)
  for (const path of change.updateMask.split(',')) {
    // In the input of `apply`, null unsets a field.
    table.putAt(schedule, path, table.valueAt(change.schedule, path) ?? null)
  }
  const apply = schedctl('apply --file -', [], { namespace: before.namespace })
  return `printf %s ${quoteForShell(JSON.stringify({ schedule }))} | ${apply}`
}
