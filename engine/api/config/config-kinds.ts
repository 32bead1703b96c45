// The kinds of resources that can be exported and applied, and their user-defined fields.

import { compareText } from '#base/order'
import { type Calendar, ownDays } from '#engine/catalog/calendar-record'
import { hash53 } from '#engine/kernel/hash'
import type { MessageOutputs } from '#proto'
import { isMessage } from '../access/request-scope.ts'
import { changeableFields } from '../request/field-mask.ts'

export type KindName = MessageOutputs['ResourceChange']['kind']
export type Message = Readonly<Record<string, unknown>>

export interface ConfigKind {
  readonly name: KindName
  /** The field of the message `Resource` that holds this kind. */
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
}

/** An existing resource that is to be pruned. */
export interface Deletion {
  readonly kind: ConfigKind
  readonly id: string
  readonly etag: string
  /** If true, the unfinished runs of a schedule are cancelled with it. */
  readonly cancelsRuns?: boolean
}

/** All kinds, in the order in which they are exported. */
export const configKinds: readonly ConfigKind[] = [
  defineKind('Queue'),
  defineKind('Schedule'),
  defineKind('Calendar'),
  defineKind('Connection'),
  { ...defineKind('Namespace'), idField: 'namespace' },
  {
    name: 'RESOURCE_KIND_RULE',
    field: 'rule',
    idField: 'ruleId',
    message: 'NotificationRule',
    service: 'NotificationService',
  },
]

function defineKind(message: ConfigKind['message']): ConfigKind {
  const field = message.toLowerCase() as ConfigKind['field']
  const name = `RESOURCE_KIND_${message.toUpperCase()}` as KindName
  return { name, field, message, service: `${message}Service`, idField: `${field}Id` }
}

/** The order in which kinds are created. Each comes after the kinds that it depends on. */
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

/** Returns the value of a string field, or '' if it is not set. */
export function getStringField(message: Message | undefined, field: string): string {
  const value = message?.[field]
  return typeof value === 'string' ? value : ''
}

/**
 * Returns the user-defined fields of a resource, without its namespace and the fields that the
 * server sets.
 */
export function extractDefinition(kind: ConfigKind, message: Message): Message {
  const definition: Record<string, unknown> = { [kind.idField]: message[kind.idField] }
  for (const field of changeableFields(kind.message)) definition[field] = message[field]
  if (kind.field === 'calendar') definition['days'] = ownDays(message as unknown as Calendar)
  return definition
}

export function labelsOf(message: Message): Readonly<Record<string, string>> {
  return (message['labels'] ?? {}) as Readonly<Record<string, string>>
}

/** Hashes a definition's JSON. Clients send map entries in any order, so it sorts keys. */
export function hashDeclared(json: unknown): string {
  return hash53(JSON.stringify(json, sortKeys)).toString(36)
}

function sortKeys(_key: string, value: unknown): unknown {
  if (!isMessage(value) || Array.isArray(value)) return value
  return Object.fromEntries(Object.entries(value).sort(([a], [b]) => compareText(a, b)))
}
