// Who did what: every call that changes more than tasks leaves a record, whatever came of it.
// Owns: which calls, and what is said of them.  Does not: keep records
// (cluster/metadata/audit-log.ts). The record is written behind the answer: a call neither waits
// for it nor fails with it. A node that dies in between takes it along.

import type { Clock } from '#base/clock'
import type { RandomInt } from '#base/prng'
import type { ResourceReader } from '#engine/catalog/resource-store'
import { withoutMaterial } from '#engine/catalog/secrets/secret-records'
import type { AuditRecord } from '#engine/cluster/metadata/audit-log'
import { type JsonValue, type MessageName, type MessageOutputs, toJson } from '#proto'
import { type CallContext, type Handler, richStatusOf } from '../request/status.ts'
import { scopeOf } from './audit-scope.ts'

/** Characters of what is said of a change. */
const changeCharsMax = 8_192

/** What a task's owner does to it is told by events; workers do nothing else all day. */
const unwritten: ReadonlySet<string> = new Set(['TaskService', 'WorkerService', 'EventService'])
/** Calls that only look. */
const looks = /^(?:Get|List|Count|Export|Explain|Wait|Compare|Verify|Test)/

/** Payloads, secrets, and what may carry them: never written down. */
const hidden: ReadonlySet<string> = new Set([
  ...['payload', 'metadata', 'headers', 'requestId', 'description'],
  ...['secret', 'token', 'password', 'clientSecret', 'privateKeyPem', 'secretAccessKey', 'key'],
])

/** The first that a request names is what it is about. */
const places: readonly (readonly [field: string, collection: string])[] = [
  ['scheduleId', 'schedules'],
  ['calendarId', 'calendars'],
  ['secretId', 'webhookSecrets'],
  ['credentialId', 'credentials'],
  ['connectionId', 'connections'],
  ['apiKeyId', 'apiKeys'],
  ['subject', 'subjects'],
  ['operationId', 'operations'],
  ['taskId', 'tasks'],
  ['queueId', 'queues'],
  ['nodeId', 'nodes'],
  ['shardId', 'shards'],
  ['backupId', 'backups'],
]

export interface AuditContext {
  readonly clock: Clock
  readonly random: RandomInt
  /** Operations, keys and subjects as this node knows them: requests name them by their id. */
  readonly table?: () => ResourceReader
  readonly write: (record: AuditRecord) => void
  readonly warn: (message: string, fields: Readonly<Record<string, unknown>>) => void
}

export function withAudit(
  handlers: Readonly<Record<string, Handler>>,
  context: AuditContext,
): Record<string, Handler> {
  const all: Record<string, Handler> = {}
  for (const [path, handler] of Object.entries(handlers)) {
    const [service = '', method = ''] = path.split('/')
    const isWritten = !unwritten.has(service) && !looks.test(method)
    all[path] = isWritten ? audited({ service, method, handler }, context) : handler
  }
  return all
}

interface AuditedMethod {
  readonly service: string
  readonly method: string
  readonly handler: Handler
}

function audited(of: AuditedMethod, context: AuditContext): Handler {
  return async (request, call) => {
    const scopeNow = (): string | undefined =>
      scopeOf(`${of.service}/${of.method}`, request, context.table?.())
    // Once it is deleted nobody knows any more where it was.
    const scope = ifKnown(scopeNow)
    const note = (answer: object, error?: unknown): void => {
      try {
        const status = error === undefined ? 0 : richStatusOf(error).code
        const namespace = scope ?? scopeNow() ?? ''
        const record = recordOf(of, { request, call, answer, status, namespace }, context)
        if (record !== undefined) context.write(record)
      } catch (mistake) {
        // The change is made: a mistake in telling of it is not the caller's trouble.
        context.warn('a change is not on record', { path: of.method, error: String(mistake) })
      }
    }
    try {
      const answer = await of.handler(request, call)
      note(answer)
      return answer
    } catch (error) {
      note({}, error)
      throw error
    }
  }
}

/** A mistake in it is met once more, and told, when the call has its answer. */
function ifKnown(scopeNow: () => string | undefined): string | undefined {
  try {
    return scopeNow()
  } catch {
    return undefined
  }
}

/** Undefined: the call was only to say what it would do. */
function recordOf(
  { service, method }: AuditedMethod,
  of: {
    readonly request: object
    readonly call: CallContext
    readonly answer: object
    readonly status: number
    readonly namespace: string
  },
  { clock, random }: AuditContext,
): AuditRecord | undefined {
  const { request, call, answer, status, namespace } = of
  const fields = request as Readonly<Record<string, unknown>>
  if (fields['validateOnly'] === true || fields['dryRun'] === true) return undefined
  const atMs = clock.wallMs()
  return {
    id: `${atMs.toString(36)}-${random(1, 2 ** 48).toString(36)}`,
    atMs,
    actor: call.actor ?? 'anonymous',
    source: call.peer ?? '',
    method: `sched.v1.${service}/${method}`,
    namespace,
    resource: resourceOf(service, request) || resourceOf(service, answer),
    status,
    requestId: typeof fields['requestId'] === 'string' ? fields['requestId'] : '',
    change: changeOf(`${method}Request` as MessageName, withoutSecrets(request)),
  }
}

function resourceOf(service: string, message: object): string {
  if (service === 'NamespaceService') {
    const namespace = namedIn(message, 'namespace')
    return namespace === '' ? '' : `namespaces/${namespace}`
  }
  for (const [field, collection] of places) {
    const id = namedIn(message, field)
    if (id === '') continue
    const key = collection === 'queues' ? namedIn(message, 'key') : ''
    return `${collection}/${id}${key === '' ? '' : `/keys/${key}`}`
  }
  return ''
}

/** A field of the message, or of one that it contains. */
function namedIn(message: object, field: string): string {
  const found = [message, ...Object.values(message)].map((part: unknown) =>
    typeof part === 'object' && part !== null ? (part as Record<string, unknown>)[field] : '',
  )
  const named = found.find((value) => isName(value))
  return named === undefined ? '' : String(named)
}

function isName(value: unknown): value is string | number {
  return (typeof value === 'string' && value !== '') || (typeof value === 'number' && value > 0)
}

/** Each kind of credential has its own names for what is secret. */
function withoutSecrets(request: object): object {
  const { credential } = request as { readonly credential?: MessageOutputs['Credential'] | null }
  return credential ? { ...request, credential: withoutMaterial(credential) } : request
}

function changeOf(name: MessageName, request: object): string {
  const told = shown(toJson(name, request as never))
  const text = JSON.stringify(told)
  if (text.length <= changeCharsMax) return text
  // Still JSON: what it was about, without what it said.
  const fields = typeof told === 'object' && told !== null ? Object.keys(told) : []
  return JSON.stringify({ truncated: true, fields })
}

function shown(value: JsonValue): JsonValue {
  if (typeof value === 'string') return value.replaceAll(/:\/\/[^/@\s]*@/g, '://')
  if (Array.isArray(value)) return value.map(shown)
  if (typeof value !== 'object' || value === null) return value
  const kept = Object.entries(value).filter(([name]) => !hidden.has(name))
  return Object.fromEntries(kept.map(([name, part]) => [name, shown(part)]))
}
