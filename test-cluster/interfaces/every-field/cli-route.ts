// Sends the every-field test's samples through schedctl, and reads the results as JSON. Each field
// is passed with the option that proto/fields.ts names for it. Only options with a special syntax
// are spelled out here.

import assert from 'node:assert/strict'
import { fromJson, snakeCase, toJson } from '#proto'
import { type ListedField, listFields } from '#proto/fields'
import { idNames, type Kind, type Route, type Step, createSequentialRunner } from './route.ts'
import type { Json, JsonObject } from './samples.ts'

/** Runs a schedctl command and returns its output. */
export type RunSchedctl = (args: readonly string[]) => Promise<string>

export function cliRoute(schedctl: RunSchedctl, url: string): Route {
  const runStep = async (step: Step): Promise<unknown> => {
    assert.ok(step.op !== 'decode', 'schedctl has no types of its own')
    const { kind, op } = step
    const id = step.op === 'create' ? [] : [step.id]
    const options = step.op === 'get' ? [] : buildArguments(kind, step.value)
    const printed = await schedctl([kind.toLowerCase(), op, ...id, ...options, '-o', 'json'])
    const json = toJson(kind, fromJson(kind, JSON.parse(printed))) as JsonObject
    return op === 'create' ? json[idNames[kind]] : json
  }
  return {
    run: createSequentialRunner(runStep),
    selectSupportedFields: (kind, sample) => selectSupportedFields(kind, sample, url),
  }
}

/**
 * Reduces a sample to the fields that schedctl has options for. Options can express only plain
 * webhook callbacks, so callbacks are replaced by one to `url`.
 */
function selectSupportedFields(kind: Kind, sample: JsonObject, url: string): JsonObject {
  const fields = listFields(kind)
  const callback = {
    events: [kind === 'Task' ? 'CALLBACK_EVENT_SUCCESS' : 'CALLBACK_EVENT_CONSECUTIVE_FAILURES'],
    target: { webhook: { url } },
    queue: 'default',
    ...(kind === 'Schedule' && { consecutiveFailures: 7 }),
  }
  const keepSupportedFields = (json: JsonObject, prefix: string): JsonObject => {
    const entries = Object.entries(json).flatMap(([name, value]): [string, Json][] => {
      const field = fields.find(({ path }) => path === prefix + name)
      assert.ok(field !== undefined, `proto/fields.ts has no row for ${prefix}${name}`)
      if (field.notOffered !== undefined) return []
      // A schedule has options for its own callbacks, but none for those of its tasks.
      if (name === 'callbacks') return prefix === '' ? [[name, [callback]]] : []
      const isMessage = fields.some(({ parent }) => parent === field) && !field.isList
      return [
        [name, isMessage ? keepSupportedFields(value as JsonObject, `${field.path}.`) : value],
      ]
    })
    return Object.fromEntries(entries)
  }
  return keepSupportedFields(sample, '')
}

function buildArguments(kind: Kind, sample: JsonObject): string[] {
  const fields = listFields(kind)
  const collectArguments = (json: JsonObject, prefix: string): string[] =>
    Object.entries(json).flatMap(([name, value]) => {
      const field = fields.find(({ path }) => path === prefix + name) as ListedField
      const own = ownSyntax[field.type] ?? ownSyntax[name]
      const items = Array.isArray(value) ? value : [value]
      if (own !== undefined) return items.flatMap((item) => own(item as never))
      const flag = /--[\w-]+/.exec(field.flag ?? field.byHand ?? '')?.[0]
      if (flag === undefined) return collectArguments(value as JsonObject, `${field.path}.`)
      if (field.type === 'bool' || field.sets !== undefined) return [flag]
      return items
        .flatMap((item) => formatOptionValues(field, item))
        .flatMap((word) => [flag, word])
    })
  return collectArguments(sample, '')
}

function formatOptionValues({ type, prefix = '' }: ListedField, value: Json): string[] {
  if (typeof value === 'object') return formatPairs(value)
  if (type === 'enum') return [formatEnumValue(`${value}`, prefix)]
  return [type === 'bytes' ? Buffer.from(`${value}`, 'base64').toString() : `${value}`]
}

const formatPairs = (map: object): string[] => Object.entries(map).map((pair) => pair.join('='))

const formatEnumValue = (value: string, prefix: string): string =>
  value.slice(prefix.length).toLowerCase().replaceAll('_', '-')

type Texts = Readonly<Record<string, string>>

interface Rule {
  readonly httpStatuses: readonly { readonly first: number; readonly last: number }[]
  readonly kinds: readonly string[]
  readonly errorTypes: readonly string[]
  readonly action: string
  readonly backoff: string
}

/** Builds the arguments of options with a special syntax, keyed by the field's type or name. */
const ownSyntax: Readonly<Record<string, (value: never) => string[]>> = {
  // The test already passes the namespace to every command.
  namespace: () => [],
  queueId: (id: string) => [id],
  WorkerTarget: ({ handler }: Texts) => ['--worker', `${handler}`],
  QueueTarget(target: Readonly<Record<string, Texts>> & { readonly connection: string }) {
    const { connection, headers = {} } = target
    const [kind] = snakeCase(connection).split('_')
    const { transient, maxLength, messageGroupId, ...address } = target[connection] ?? {}
    const { key, ...topic } = address
    const settings = { transient, maxLength, messageGroupId, key: kind === 'kafka' && key }
    const destination = [
      Object.values(kind === 'kafka' ? topic : address).join('/'),
      ...Object.entries(settings).flatMap(([name, value]) =>
        value ? [`${snakeCase(name).replaceAll('_', '-')}=${value}`] : [],
      ),
    ].join()
    const headerOptions = formatPairs(headers).flatMap((pair) => ['--header', pair])
    return ['--message', `${connection}:${kind}:${destination}`, ...headerOptions]
  },
  IntervalSpec: ({ every, anchor = '', phase }: Texts) => [
    '--every',
    `${every},anchor=${formatEnumValue(anchor, 'INTERVAL_ANCHOR_')},phase=${phase}`,
  ],
  CalendarUse: ({ calendarId, mode = '' }: Texts) => [
    '--calendar',
    `${calendarId}=${formatEnumValue(mode, 'CALENDAR_MODE_')}`,
  ],
  RetryRule({ httpStatuses, kinds, errorTypes, action, backoff }: Rule) {
    const when = [
      ...httpStatuses.map(({ first, last }) => `${first}-${last}`),
      ...kinds.map((kind) => formatEnumValue(kind, 'FAILURE_KIND_')),
      ...errorTypes.map((type) => `type:${type}`),
    ]
    return ['--retry-rule', `${when.join()}=${formatEnumValue(action, 'RETRY_ACTION_')}:${backoff}`]
  },
  Callback: (callback: {
    target: { webhook: { url: string } }
    queue: string
    consecutiveFailures?: number
  }) => {
    const { target, consecutiveFailures: count } = callback
    const queue = ['--callback-queue', callback.queue]
    if (count === undefined) return ['--on-success', target.webhook.url, ...queue]
    return ['--on-failures', target.webhook.url, '--on-failures-count', `${count}`, ...queue]
  },
}
