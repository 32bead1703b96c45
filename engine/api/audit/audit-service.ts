// Implements ListAuditEvents, which filters and pages the audit log, newest first.

import { decodeOperation } from '#engine/catalog/operation-record'
import type { ResourceReader } from '#engine/catalog/resource-store'
import type { AuditPosition, AuditRecord } from '#engine/cluster/metadata/audit-log'
import type { MetadataReader } from '#engine/cluster/metadata/metadata-reader'
import { Violations } from '#engine/kernel/violations'
import { timestampMs, toTimestamp } from '#engine/kernel/wire-time'
import type { Output } from '#engine/kernel/wire-types'
import { apiLimits, type MessageOutputs } from '#proto'
import type { CallContext } from '../request/context.ts'
import { checkPaging, messagesThatFit } from '../request/paging.ts'

type Request = MessageOutputs['ListAuditEventsRequest']
type WireAudit = MessageOutputs['AuditEvent']

/**
 * Truncates a name. Refused calls are recorded too, and their names can have any length. A valid
 * name is never long enough to be cut.
 */
const truncateName = (name: string): string => name.slice(0, apiLimits.urlCharsMax).toWellFormed()

export class AuditService {
  private readonly metadata: Pick<MetadataReader, 'audits'>
  private readonly table: () => ResourceReader

  constructor(metadata: Pick<MetadataReader, 'audits'>, table: () => ResourceReader) {
    this.metadata = metadata
    this.table = table
  }

  async list(request: Request, call: CallContext): Promise<Output<'ListAuditEventsResponse'>> {
    const v = new Violations()
    const { pageSize: limit, pageToken } = checkPaging(v, request)
    const before = parsePageToken(v, pageToken)
    v.check()
    const stale = request.consistency === 'READ_CONSISTENCY_STALE'
    const query = { before, limit, matches: buildRecordFilter(request) }
    const toWire = (record: AuditRecord): WireAudit => recordToWire(record, this.table)
    let found = await this.metadata.audits(query, stale ? undefined : call.timeoutMs)
    let auditEvents = messagesThatFit('AuditEvent', found.records, toWire)
    // The records do not all fit into one response. Only the audit log can compute the token of a
    // shorter page, so query it again. The loop ends because each query asks for fewer records.
    while (auditEvents.length < found.records.length) {
      found = await this.metadata.audits({ ...query, limit: auditEvents.length }, undefined)
      auditEvents = messagesThatFit('AuditEvent', found.records, toWire)
    }
    const { next } = found
    return { auditEvents, nextPageToken: next === undefined ? '' : `${next.index}.${next.place}` }
  }
}

function buildRecordFilter(request: Request): (record: AuditRecord) => boolean {
  const { namespace, actor, method, resource, time } = request
  const fromMs = timestampMs(time?.from) ?? 0
  const untilMs = timestampMs(time?.until) ?? Number.POSITIVE_INFINITY
  const ofAll = namespace === '' || namespace === '-'
  return (record) =>
    (ofAll || record.namespace === namespace) &&
    (actor === '' || record.actor === actor) &&
    record.method.startsWith(method) &&
    record.resource.startsWith(resource) &&
    record.atMs >= fromMs &&
    record.atMs < untilMs
}

function parsePageToken(v: Violations, text: string): AuditPosition | undefined {
  if (text === '') return undefined
  const [index = -1, place = -1] = text.split('.').map(Number)
  const isPosition = /^\d+\.\d+$/.test(text) && Number.isSafeInteger(index) && place < 2 ** 32
  if (!isPosition) v.add('page_token', 'is not a token that this service gave out; start again')
  return { index, place }
}

function recordToWire(record: AuditRecord, table: () => ResourceReader): WireAudit {
  const started = record.operation ? table().get('operation', record.operation) : undefined
  return {
    auditEventId: record.id,
    time: toTimestamp(record.atMs),
    actor: record.actor,
    sourceAddress: record.source,
    method: record.method,
    namespace: truncateName(record.namespace),
    resource: truncateName(record.resource),
    statusCode: record.status,
    requestId: truncateName(record.requestId),
    change: record.change,
    operationId: record.operation ?? '',
    operation: started === undefined ? null : decodeOperation(started.value).operation,
    fields: (record.fields ?? []).map(([path, oldValue, newValue]) => ({
      path,
      oldValue,
      newValue,
    })),
  }
}
