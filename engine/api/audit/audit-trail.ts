// Middleware that writes an audit record for every call that changes something other than tasks,
// whether or not the call succeeds. The record is written after the response, so the call does not
// wait for the write and does not fail with it. If the node dies in between, the record is lost.
// cluster/metadata/audit-log.ts stores the records.

import type { Clock } from '#base/clock'
import type { RandomInt } from '#base/prng'
import type { ResourceReader } from '#engine/catalog/resource-store'
import { withoutChannelSecrets } from '#engine/catalog/secrets/channel-record'
import { withoutMaterial } from '#engine/catalog/secrets/secret-records'
import type { AuditedField, AuditRecord } from '#engine/cluster/metadata/audit-log'
import { locationProblem } from '#engine/kernel/backup-config'
import { withoutQueryValues } from '#engine/kernel/redaction'
import { camelCase, type JsonValue, type MessageName, type MessageOutputs, toJson } from '#proto'
import { wrapEach } from '../access/guard.ts'
import { propertiesOf } from '../request/method-table.ts'
import type { Handler, Handlers } from '../request/methods.ts'
import { toRichStatus } from '../request/status.ts'
import type { Warn } from '../service/leader-job.ts'
import { type Difference, prepareDiffer, formatFieldPath } from './audit-diff.ts'
import { findAuditScope } from './audit-scope.ts'

/** The maximum length of a request's JSON in an audit record. */
const changeCharsMax = 8_192

/** This method gets one audit record for each item of its batch. */
const batchMethod = 'BatchCreateSchedules'

/** Fields that may hold payloads or secrets are never recorded. */
const hidden: ReadonlySet<string> = new Set([
  ...['payload', 'metadata', 'headers', 'requestId', 'description'],
  ...['secret', 'token', 'password', 'clientSecret', 'privateKeyPem', 'secretAccessKey', 'key'],
])

/** The placeholder that is recorded instead of the value when a hidden field has changed. */
const hiddenValue = JSON.stringify('not recorded')
/** The maximum length of one value, and of all changed fields together, in an audit record. */
const fieldChars = { eachMax: 1_024, allMax: 8_192 } as const

/** The first of these fields that a request sets identifies its resource. */
const resourceFields: readonly (readonly [field: string, collection: string])[] = [
  ['scheduleId', 'schedules'],
  ['calendarId', 'calendars'],
  ['secretId', 'webhookSecrets'],
  ['credentialId', 'credentials'],
  ['connectionId', 'connections'],
  ['channelId', 'notificationChannels'],
  ['ruleId', 'notificationRules'],
  ['problemId', 'problems'],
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
  /** Resolves the ids of operations, API keys and subjects to their namespaces. */
  readonly table?: () => ResourceReader
  /**
   * Returns whether the cluster's feature level allows records to hold the previous values of
   * fields (TOPOLOGY-18).
   */
  readonly keepsFields?: () => boolean
  /** Returns whether the cluster's feature level allows records to name an operation. */
  readonly keepsOperations?: () => boolean
  readonly write: (record: AuditRecord) => void
  /**
   * Returns a promise to wait for while so many records are unwritten that a batch's records would
   * crowd out others. Otherwise returns undefined.
   */
  readonly backlog?: () => Promise<void> | undefined
  readonly warn: Warn
}

export function withAudit(handlers: Handlers, context: AuditContext): Handlers {
  return wrapEach(handlers, (path, handler) => {
    const [service = '', method = ''] = path.split('/')
    const { isAudited } = propertiesOf(path)
    return isAudited ? wrapWithAudit({ service, method, handler, handlers }, context) : handler
  })
}

interface AuditedMethod {
  readonly service: string
  readonly method: string
  readonly handler: Handler
  readonly handlers: Handlers
}
type CommonFields = Partial<{ validateOnly: boolean; dryRun: boolean; requestId: string }>

function wrapWithAudit(of: AuditedMethod, context: AuditContext): Handler {
  const { service, method } = of
  return async (request, call) => {
    const { validateOnly, dryRun } = request as CommonFields
    if (validateOnly === true || dryRun === true) return await of.handler(request, call)
    const scopeNow = () => findAuditScope(`${service}/${method}`, request, context.table?.())
    // Find the namespace before the call, because it cannot be looked up after the resource has
    // been deleted.
    const scope = tryOrUndefined(scopeNow)
    const path = `${service}/${method}`
    const differ =
      tryOrUndefined(() => context.keepsFields?.()) === true
        ? await prepareDiffer({ handlers: of.handlers, path, request, context: call })
        : undefined
    const writeRecords = (answer: object, error?: unknown): void => {
      try {
        const atMs = context.clock.wallMs()
        const namespace = scope ?? scopeNow() ?? ''
        const differences =
          error === undefined ? tryOrUndefined(() => differ?.(answer, namespace)) : []
        const fields = toAuditedFields(differences ?? [])
        const status = error === undefined ? findApplyStatus(answer) : toRichStatus(error).code
        const operation = context.keepsOperations?.() ? findStartedOperation(method, answer) : ''
        for (const one of splitBatchCall({ method, request, answer, status })) {
          context.write({
            id: `${atMs.toString(36)}-${context.random(1, 2 ** 48).toString(36)}`,
            atMs,
            actor: call.actor ?? 'anonymous',
            source: call.peer ?? '',
            method: `sched.v1.${service}/${one.method}`,
            namespace,
            resource:
              formatResourceName(service, one.request) || formatResourceName(service, one.answer),
            status: one.status,
            requestId: one.request.requestId ?? '',
            change: formatRedactedRequest(
              `${one.method}Request` as MessageName,
              withoutSecrets(one.request),
            ),
            ...(fields.length > 0 && { fields }),
            ...(operation !== '' && { operation }),
          })
        }
      } catch (mistake) {
        // The change is made, so a failure to record it must not fail the call.
        context.warn('a change could not be written to the audit log', {
          path: of.method,
          error: String(mistake),
        })
      }
    }
    try {
      const answer = await of.handler(request, call)
      const backlog = method === batchMethod ? context.backlog : undefined
      for (let wait = backlog?.(); wait !== undefined; wait = backlog?.()) await wait
      if (!isUnchangedDeclaration(method, answer)) writeRecords(answer)
      return answer
    } catch (error) {
      writeRecords({}, error)
      throw error
    }
  }
}

/** An apply answers OK even if it has changed nothing, and reports each resource's error inside. */
function findApplyStatus(answer: object): number {
  const { changes = [] } = answer as Partial<MessageOutputs['ApplyResourcesResponse']>
  return changes.find(({ error }) => error)?.error?.code ?? 0
}

function findStartedOperation(method: string, answer: object): string {
  // This call answers with the operation that it stops, whose end is not the call's failure.
  if (method === 'CancelOperation') return ''
  const { operation } = answer as { readonly operation?: MessageOutputs['Operation'] | null }
  return operation?.operationId ?? ''
}

interface RecordedCall {
  readonly method: string
  readonly request: CommonFields
  readonly answer: object
  readonly status: number
}

/**
 * Splits a successful batch into one CreateSchedule call per item. The SDK merges calls into
 * batches, and a schedule's audit history must not depend on whether it did.
 */
function splitBatchCall(call: RecordedCall): readonly RecordedCall[] {
  if (call.method !== batchMethod || call.status !== 0) return [call]
  const batch = call.request as MessageOutputs['BatchCreateSchedulesRequest']
  const { results } = call.answer as MessageOutputs['BatchCreateSchedulesResponse']
  return results.map((answer, at) => {
    const requestId = batch.requestIds[at] || batch.requestId
    const request = { schedule: batch.schedules[at], requestId, allowExisting: batch.allowExisting }
    return { method: 'CreateSchedule', request, answer, status: answer.error?.code ?? 0 }
  })
}

/**
 * Returns whether the call was a declaration that changed nothing. These are not recorded, because
 * each instance of an application repeats its declaration every minute.
 */
function isUnchangedDeclaration(method: string, answer: object): boolean {
  if (method !== 'DeclareApplication') return false
  const { changes } = answer as MessageOutputs['DeclareApplicationResponse']
  return changes.every(({ action, error }) => action === 'CHANGE_ACTION_NONE' || error !== null)
}

/**
 * Returns undefined if `find` throws. A call must still run and be recorded when a detail of its
 * audit record cannot be determined.
 */
function tryOrUndefined<Detail>(find: () => Detail): Detail | undefined {
  try {
    return find()
  } catch {
    return undefined
  }
}

function formatResourceName(service: string, message: object): string {
  if (service === 'NamespaceService') {
    const namespace = findFieldValue(message, 'namespace')
    return namespace === '' ? '' : `namespaces/${namespace}`
  }
  for (const [field, collection] of resourceFields) {
    const id = findFieldValue(message, field)
    if (id === '') continue
    const key = collection === 'queues' ? findFieldValue(message, 'key') : ''
    return `${collection}/${id}${key === '' ? '' : `/keys/${key}`}`
  }
  return ''
}

/**
 * Returns the value of a field of the message or of a directly nested message, or '' if none sets
 * it.
 */
function findFieldValue(message: object, field: string): string {
  const found = [message, ...Object.values(message)].map((part: unknown) =>
    typeof part === 'object' && part !== null ? (part as Record<string, unknown>)[field] : '',
  )
  const named = found.find((value) => isName(value))
  return named === undefined ? '' : String(named)
}

function isName(value: unknown): value is string | number {
  return (typeof value === 'string' && value !== '') || (typeof value === 'number' && value > 0)
}

/**
 * Removes the secrets that cannot be recognised by field name alone. Each kind of credential and
 * channel has its own secret fields.
 */
function withoutSecrets(request: object): object {
  const { location } = request as { readonly location?: string }
  // An invalid backup location may contain an access key in any position, so none of it is
  // recorded.
  if (location && locationProblem(location) !== undefined) {
    return { ...request, location: 'not recorded' }
  }
  const { channel } = request as { readonly channel?: MessageOutputs['NotificationChannel'] | null }
  if (channel) return { ...request, channel: withoutChannelSecrets(channel) }
  const { credential } = request as { readonly credential?: MessageOutputs['Credential'] | null }
  return credential ? { ...request, credential: withoutMaterial(credential) } : request
}

function formatRedactedRequest(name: MessageName, request: object): string {
  const json = toJson(name, request as never)
  const text = JSON.stringify(json, redact)
  if (text.length <= changeCharsMax) return text
  // Cutting the text would make it invalid JSON, so record only the field names.
  const fields = Object.keys(json as object).filter((field) => !hidden.has(field))
  return JSON.stringify({ truncated: true, fields })
}

function toAuditedFields(differences: readonly Difference[]): AuditedField[] {
  const fields: AuditedField[] = []
  let charCount = 0
  for (const [at, { path, before, after }] of differences.entries()) {
    // The options of a connection are free text, and may hold a password.
    const isHidden = path.some((step) => hidden.has(camelCase(step)) || step === 'options')
    const formatValue = (value: JsonValue | undefined): string => {
      if (value === undefined) return ''
      const text = isHidden ? hiddenValue : JSON.stringify(value, redact)
      return text.length <= fieldChars.eachMax ? text : hiddenValue
    }
    const field = [formatFieldPath(path), formatValue(before), formatValue(after)] as const
    charCount += field.join('').length
    if (charCount > fieldChars.allMax) {
      return [...fields, [`${differences.length - at} more fields`, '', hiddenValue]]
    }
    fields.push(field)
  }
  return fields
}

/**
 * Removes the user names and passwords from the URLs in a text. Refused requests are recorded too,
 * so a URL may be unparsable, for example because an AWS secret key in it contains slashes. If the
 * part before the first slash cannot be a host, everything up to the last `@` is removed.
 */
function withoutUserInfo(text: string): string {
  return text.replaceAll(/(\w{0,16}):\/\/(\S*)/g, (whole, scheme: string, rest: string) => {
    const [authority = ''] = rest.split('/', 1)
    const isHost = scheme !== 's3' && /^(?:\[[\da-f:]+\]|[^:@]*)(?::\d+)?$/i.test(authority)
    // A URL in the query of another may have a password of its own.
    if (isHost) return whole.replaceAll(/:\/\/[^/@]*@/g, '://')
    return `${scheme}://${rest.slice(rest.lastIndexOf('@') + 1)}`
  })
}

/** A replacer for `JSON.stringify` that drops hidden fields, and the secrets that URLs may hold. */
function redact(name: string, value: JsonValue): JsonValue | undefined {
  // A filter's conditions on the payload leave a trace. Without one, the record of a narrow bulk
  // change would claim that it selected every task.
  if (name === 'payload' && typeof value === 'object') return 'not recorded'
  if (hidden.has(name)) return undefined
  if (typeof value !== 'string' || !value.includes('://') || !/[@?]/.test(value)) return value
  return withoutUserInfo(value).replaceAll(/https?:\/\/\S*/gi, withoutQueryValues)
}
