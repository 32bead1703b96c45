// The kinds of resources that can be exported and applied, and their user-defined fields.

import { type Calendar, ownDays } from '#engine/catalog/calendar-record'
import type { MessageOutputs } from '#proto'
import { calendarFields } from '../calendars/calendar-service.ts'
import { connectionFields } from '../connections/connection-service.ts'
import { namespaceFields } from '../namespaces/namespace-service.ts'
import { ruleFields } from '../notifications/rule-input.ts'
import { queueFields } from '../queues/queue-input.ts'
import { scheduleFields } from '../schedules/schedule-input.ts'

export type KindName = MessageOutputs['ResourceChange']['kind']
export type Message = Readonly<Record<string, unknown>>

export interface ConfigKind {
  readonly name: KindName
  /** The field of the message `Resource`. */
  readonly field: 'queue' | 'schedule' | 'calendar' | 'connection' | 'namespace' | 'rule'
  readonly message:
    | 'Queue'
    | 'Schedule'
    | 'Calendar'
    | 'Connection'
    | 'Namespace'
    | 'NotificationRule'
  readonly service: string
  /** The field that holds the id, in the resource and in requests. */
  readonly idField: string
  /** The user-defined fields, in snake_case as in an update mask. */
  readonly fields: readonly string[]
}

/** An existing resource that is to be pruned. */
export interface Deletion {
  readonly kind: ConfigKind
  readonly id: string
  readonly etag: string
}

/** In the order in which they are exported. */
export const configKinds: readonly ConfigKind[] = [
  kindOf('Queue', queueFields),
  kindOf('Schedule', scheduleFields),
  kindOf('Calendar', calendarFields),
  kindOf('Connection', connectionFields),
  { ...kindOf('Namespace', namespaceFields), idField: 'namespace' },
  {
    name: 'RESOURCE_KIND_RULE',
    field: 'rule',
    idField: 'ruleId',
    fields: ruleFields,
    message: 'NotificationRule',
    service: 'NotificationService',
  },
]

function kindOf(message: ConfigKind['message'], fields: readonly string[]): ConfigKind {
  const field = message.toLowerCase() as ConfigKind['field']
  const name = `RESOURCE_KIND_${message.toUpperCase()}` as KindName
  return { name, field, message, service: `${message}Service`, idField: `${field}Id`, fields }
}

/** Dependencies come first. */
export const creationOrder = [
  'namespace',
  'calendar',
  'connection',
  'queue',
  'schedule',
  'rule',
] as const

/** Users choose the keys of these fields. */
export const mapFields: ReadonlySet<string> = new Set(['labels', 'metadata', 'headers', 'options'])

/** A string field, or '' if it is not set. */
export function textOf(message: Message | undefined, field: string): string {
  const value = message?.[field]
  return typeof value === 'string' ? value : ''
}

/** The user-defined fields: neither the server's fields nor the namespace. */
export function definitionOf(kind: ConfigKind, message: Message): Message {
  const definition: Record<string, unknown> = { [kind.idField]: message[kind.idField] }
  for (const field of kind.fields) definition[camel(field)] = message[camel(field)]
  if (kind.field === 'calendar') definition['days'] = ownDays(message as unknown as Calendar)
  return definition
}

const camel = (path: string): string => path.replace(/_(.)/g, (_, c: string) => c.toUpperCase())

export function labelsOf(message: Message): Readonly<Record<string, string>> {
  return (message['labels'] ?? {}) as Readonly<Record<string, string>>
}
