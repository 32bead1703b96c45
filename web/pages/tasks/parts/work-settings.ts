// The handling of targets and payloads that the task form and the schedule form share. In these
// functions, `at` is the path prefix of the task's fields: '' for a task, and `taskTemplate.` for a
// schedule.

import type { Values } from '#web/controls/form-fields'
import type { Message } from '#web/messages'
import { headers } from '#web/resources/field-codecs'
import type { Codec, Setting } from '#web/resources/setting'
import { settingAt } from '#web/resources/table-settings'
import { payloadText } from '#web/controls/form-input'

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

/**
 * Adds a drop-down for the kind of target, and shows each target setting only while its kind is
 * selected.
 */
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

/** If the content type is empty, fills it in from the payload. */
export function withContentType(values: Values, at = ''): Values {
  const given = values[`${at}contentType`]?.trim()
  return {
    ...values,
    [`${at}contentType`]: given || detectContentType(values[`${at}payload`] ?? ''),
  }
}

/**
 * Empties a content type that the payload implies, so that in a copy it follows the payload that the
 * user types.
 */
export function withoutDetectedType(values: Values, at = ''): Values {
  const isDetected = values[`${at}contentType`] === detectContentType(values[`${at}payload`] ?? '')
  return isDetected ? { ...values, [`${at}contentType`]: '' } : values
}

export function detectContentType(text: string): string {
  if (text === '') return ''
  try {
    JSON.parse(text)
    return 'application/json'
  } catch {
    return 'text/plain; charset=utf-8'
  }
}

/**
 * Lists the parts of a task or template that duplicating it loses, because the forms have no field
 * for them. `more` maps the descriptions of further parts to whether they are present.
 */
export function uncopiedParts(task: Message<'TaskTemplate'>, more: object): string[] {
  const parts = {
    'its binary payload': payloadText(task.payload) === undefined,
    'its retry rules': task.retryPolicy?.rules?.length,
    ...more,
  }
  return Object.entries(parts).flatMap(([name, isThere]) => (isThere ? [name] : []))
}
