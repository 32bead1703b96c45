// What the forms of tasks and schedules share beyond their rows: the target and the payload.
// `at` is the path of the task in its resource: empty, or `taskTemplate.`.

import type { Values } from '../form-fields.ts'
import type { Message } from '../messages.ts'
import { headers } from '../resources/field-codecs.ts'
import type { Codec, Setting } from '../resources/setting.ts'
import { settingAt } from '../resources/table-settings.ts'
import { payloadText } from '../form-input.ts'

const kinds = [
  ['', 'Webhook'],
  ['worker', 'Worker'],
  ['queue', 'Message broker'],
] as const

const kindCodec: Codec = {
  show: ({ worker, queue }: Message<'Target'>) => (worker ? 'worker' : queue ? 'queue' : ''),
  read: (kind) => ({ [kind]: {} }),
  words: (kind) => kind === 'worker',
  unset: () => ({}),
}

const destinationHelp = 'The connection, then rabbitmq, nats, redis, kafka or sqs, then where to.'

/** Adds the choice of a target, which shows only the settings of that kind. */
export function withTarget(settings: readonly Setting[], at = ''): Setting[] {
  const target = `${at}target`
  const kind: Setting = {
    name: target,
    label: 'Target',
    choices: kinds,
    codec: kindCodec,
    option: 'worker',
  }
  const header = {
    ...settingAt(settings, `${target}.webhook.headers`),
    codec: headers,
    isHalf: false,
  }
  const changed = (setting: Setting): Setting[] => {
    const wide = { ...setting, isHalf: false }
    switch (setting.name) {
      case `${target}.webhook.url`:
        return [kind, { ...wide, isRequired: true }]
      case `${target}.queue`:
        return [{ ...wide, isRequired: true, help: destinationHelp }]
      case `${target}.worker`:
        return [wide]
      case header.name:
        return [header, { ...header, name: `${target}.queue.headers` }]
      case `${at}payload`:
        return [{ ...setting, paths: [setting.name, `${at}contentType`] }]
      default:
        return [setting]
    }
  }
  return settings.flatMap(changed).map((setting) => {
    if (!setting.name.startsWith(`${target}.`)) return setting
    const [own] = setting.name.slice(target.length + 1).split('.')
    return { ...setting, isFor: (values: Values) => (values[target] || 'webhook') === own }
  })
}

/** Fills in an empty content type. */
export function withContentType(values: Values, at = ''): Values {
  const given = values[`${at}contentType`]?.trim()
  return { ...values, [`${at}contentType`]: given || contentTypeOf(values[`${at}payload`] ?? '') }
}

export function contentTypeOf(text: string): string {
  if (text === '') return ''
  try {
    JSON.parse(text)
    return 'application/json'
  } catch {
    return 'text/plain; charset=utf-8'
  }
}

/** The parts of a task or a template that the forms have no field for, and `more` that are true. */
export function uncopiedParts(task: Message<'TaskTemplate'>, more: object): string[] {
  const { kafka, sqs, redisStream, rabbitmq } = task.target?.queue ?? {}
  const parts = {
    'its binary payload': payloadText(task.payload) === undefined,
    'its retry rules': task.retryPolicy?.rules?.length,
    'the options of its destination':
      kafka?.key ?? sqs?.messageGroupId ?? redisStream?.maxLength ?? rabbitmq?.transient,
    ...more,
  }
  return Object.entries(parts).flatMap(([name, isThere]) => (isThere ? [name] : []))
}
