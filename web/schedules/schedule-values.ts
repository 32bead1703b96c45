// Converts between a schedule, the values of its form, a request, and a schedctl command.

import type { Field, Values } from '../form-fields.ts'
import { type CommandOptions, quoted, schedctl } from '../schedctl.ts'
import { payloadText, withPayload } from '../tasks/input.ts'
import { hasRichCallbacks, policyParts } from './policy-parts.ts'
import { linesOf, type Part, plain, type Schedule, setting } from './setting-parts.ts'
import { timeParts } from './time-parts.ts'
import { payloadPart, targetPart } from './work-parts.ts'

const queuePart = setting('taskTemplate.queue', plain, {
  name: 'queue',
  label: 'Queue',
  hint: 'default',
  isHalf: true,
})
const parts: readonly Part[] = [...timeParts, queuePart, targetPart, payloadPart, ...policyParts]

export const scheduleFields: readonly Field[] = parts.flatMap(({ fields }) => fields)

/** An unset choice shows its first, which is the cluster's default. */
export function valuesOf(schedule: Schedule): Values {
  const read: Values = Object.assign({}, ...parts.map((part) => part.read(schedule)))
  const firstOf = ({ choices }: Field): string => [choices?.[0] ?? ''].flat()[0] ?? ''
  return Object.fromEntries(
    scheduleFields.map((field) => [field.name, read[field.name] || firstOf(field)]),
  )
}

export const hasBinaryPayload = ({ taskTemplate }: Schedule): boolean =>
  payloadText(taskTemplate?.payload) === undefined

/** The parts of a schedule that the form has no field for. */
export function uncopiedOf(schedule: Schedule): string[] {
  const { target, retryPolicy: retry, callbacks } = schedule.taskTemplate ?? {}
  const broker = target?.queue
  const { maxCount, byState } = schedule.retention ?? {}
  const parts = {
    'its binary payload': hasBinaryPayload(schedule),
    'the options of its destination':
      broker?.kafka?.key ??
      broker?.sqs?.messageGroupId ??
      broker?.redisStream?.maxLength ??
      broker?.rabbitmq?.transient,
    'its retry rules': retry?.rules?.length,
    'the callbacks of its tasks': callbacks?.length,
    'its other callbacks and their options': hasRichCallbacks(schedule),
    'its retention by count or state': maxCount ?? byState?.length,
  }
  return Object.entries(parts).flatMap(([name, isThere]) => (isThere ? [name] : []))
}

export function changedFields(before: Values, after: Values): Field[] {
  return scheduleFields.filter(({ name }) => (after[name] ?? '') !== before[name])
}

function changedParts(before: Schedule, values: Values): Part[] {
  const changed = changedFields(valuesOf(before), values)
  return parts.filter(({ fields }) => fields.some((field) => changed.includes(field)))
}

/** What differs from `before`, which is empty for a new schedule. */
export function changeOf(before: Schedule, values: Values) {
  const written = changedParts(before, values).map((part) => part.write(values, before))
  const entries = written.flatMap((each) => Object.entries(each))
  return {
    schedule: nested(entries),
    updateMask: [...new Set(entries.map(([path]) => path))].join(),
  }
}

/** Only the times, for a preview. */
export function specOf(values: Values): Schedule['spec'] {
  return nested(timeParts.flatMap((part) => Object.entries(part.write(values, {})))).spec
}

export const timeValuesOf = (values: Values): Values =>
  Object.fromEntries(
    timeParts.flatMap(({ fields }) => fields.map(({ name }) => [name, values[name] ?? ''])),
  )

function nested(entries: readonly (readonly [path: string, value: unknown])[]): Schedule {
  const root: Record<string, unknown> = {}
  for (const [path, value] of entries) {
    if (value === undefined) continue
    const names = path.split('.')
    const last = names.pop() ?? ''
    const parent = names.reduce((at, name) => (at[name] ??= {}) as typeof root, root)
    parent[last] = value
  }
  return root
}

/** The options that differ from those of `before`, and those that belong with them. */
function optionsOf(before: Schedule, values: Values): CommandOptions {
  const old = valuesOf(before)
  const changed = changedParts(before, values).flatMap((part) => {
    const had = part.options(old)
    return Object.entries(part.options(values)).filter(([name, value]) => value !== '' || had[name])
  })
  return Object.fromEntries(changed)
}

export function createCommand(namespace: string, values: Values): string {
  const [id, paused] = [values['id']?.trim(), values['paused']?.trim()]
  const options = { namespace, id, ...optionsOf({}, values), paused }
  return withPayload(values['data'] || undefined, 'schedule create', [], options)
}

/** In an update these are cleared by an empty value, and most others by `--clear`. */
const emptiable = ['sign-with', 'credential', 'concurrency-key', 'data']
/** An update keeps the names that it does not mention. These endings remove one. */
const removals = { label: '-', metadata: '-', 'task-label': '-', 'task-metadata': '-', header: ':' }

export function updateCommand(before: Schedule, values: Values): string {
  const options = { ...optionsOf(before, values) }
  const old = valuesOf(before)
  for (const [name, ending] of Object.entries(removals)) {
    if (!(name in options)) continue
    const kept = namesIn(values[name])
    const removed = namesIn(old[name]).filter((one) => !kept.includes(one))
    options[name] = [options[name] || [], removed.map((one) => one + ending)].flat().map(String)
  }
  // An empty payload removes its content type by itself.
  if (options['data'] === '' && options['content-type'] === '') delete options['content-type']
  const cleared = Object.keys(options).filter((name) => options[name] === '')
  if (Object.keys(options).length === 0) return ''
  // `schedule update` would replace all callbacks by the two that it knows.
  const isOfCallbacks = 'on-failures' in options || 'on-recovery' in options
  if (isOfCallbacks && hasRichCallbacks(before)) return applyCommand(before, values)
  const clear = cleared.filter((name) => !emptiable.includes(name)).join()
  const emptied = cleared.filter((name) => emptiable.includes(name)).map((name) => ` --${name} ''`)
  const { namespace, scheduleId = '' } = before
  const payload = options['data'] ? values['data'] : undefined
  const command = `schedule update${emptied.join('')}`
  return withPayload(payload, command, [scheduleId], { namespace, ...options, clear })
}

/** The fields of a schedule that users set. */
const definition = [
  ...['scheduleId', 'description', 'labels', 'metadata', 'spec', 'taskTemplate', 'overlapPolicy'],
  ...['maxConcurrentRuns', 'bufferLimit', 'catchup', 'jitter', 'maxRuns', 'pausePolicy'],
  ...['completion', 'retention', 'callbacks'],
]

/** Gives schedctl the whole schedule, with the changes. */
function applyCommand(before: Schedule, values: Values): string {
  const kept = Object.entries(structuredClone(before)).filter(([name]) => definition.includes(name))
  const written = changedParts(before, values).map((part) => part.write(values, before))
  // In a file, null unsets a field.
  const changes = written
    .flatMap(Object.entries)
    .map(([path, value]) => [path, value ?? null] as const)
  const file = JSON.stringify({ schedule: nested([...kept, ...changes]) })
  const apply = schedctl('apply --file -', [], { namespace: before.namespace })
  return `printf %s ${quoted(file)} | ${apply}`
}

const namesIn = (pairs: string | undefined): string[] =>
  linesOf(pairs).map((line) => line.replace(/\s*=.*/, ''))
