// Implements OperationService, which gets, lists, waits for and cancels long-running operations.
// Other services start an operation with `startOperation`, and operation-runner.ts runs it.

import { pause } from '#base/clock'
import { drawHex } from '#base/prng'
import {
  decodeOperation,
  encodeOperation,
  hasEnded,
  isEndedByRunner,
  type OperationKind,
  type OperationMessage,
  type OperationRequest,
} from '#engine/catalog/operation-record'
import { buildUndrainChanges } from '#engine/catalog/queue-record'
import type { ResourceChange } from '#engine/catalog/resource-table'
import { SchedulerError } from '#engine/kernel/errors'
import { hash53 } from '#engine/kernel/hash'
import { Violations } from '#engine/kernel/violations'
import { durationMs, timestampMs, toTimestamp } from '#engine/kernel/wire-time'
import type { Output } from '#engine/kernel/wire-types'
import { apiCodec, apiLimits, type MessageOutputs, namePatterns } from '#proto'
import type { CallContext, ResourceContext, ServiceContext } from '../request/context.ts'
import type { Methods } from '../request/methods.ts'
import { operationTable } from '../request/operation-table.ts'
import { checkPaging } from '../request/paging.ts'
import { checkText } from '../request/policy-input.ts'
import {
  commitChanges,
  notFound,
  scopeRequestId,
  paginateMessages,
  refresh,
} from '../request/resource-calls.ts'
import { responseMarginMs } from '../request/status.ts'
import { checkNamespace, checkRequestId } from '../request/validate.ts'
import { markCancelled } from './operation-ends.ts'
import { operationLimits } from './operation-limits.ts'

type BulkOptions = MessageOutputs['BulkOptions'] | null

/** WaitOperation polls this often. */
const waitStepMs = 100
/** CancelOperation waits this long for the final counts. */
const stopWaitMs = 2_000

export interface NewOperation {
  readonly kind: OperationKind
  readonly namespace: string
  readonly details: Readonly<Record<string, unknown>>
  /** The description that users see. */
  readonly what: string
  /** A readable description of the operation's filter. */
  readonly selection?: string
  /** Changes that commit atomically with the operation's record. */
  readonly alongside?: () => readonly ResourceChange[]
}

export const operationMethods: Methods<'OperationService', ServiceContext> = {
  async GetOperation(context, request, call) {
    const id = checkOperationId(request.operationId)
    await refresh(context, call)
    return { operation: readOperation(context, id) }
  },

  async ListOperations(context, request, call) {
    const v = new Violations()
    const paging = checkPaging(v, request)
    v.check()
    await refresh(context, call)
    const { namespace, states, kinds } = request
    const found = context.store.table
      .list('operation')
      .map(({ value }) => decodeOperation(value).operation)
      .filter((operation) => namespace === '' || operation.namespace === namespace)
      .filter((operation) => states.length === 0 || states.includes(operation.state))
      .filter((operation) => kinds.length === 0 || kinds.includes(operation.kind))
    const page = paginateMessages(found, { ...paging, descending: true }, buildSortKey, {
      message: 'Operation',
      toWire: (one) => one,
    })
    return { operations: page.items, nextPageToken: page.nextPageToken }
  },

  /** Responds when the operation ends or the wait times out. The returned state shows which. */
  async WaitOperation(context, request, call) {
    const id = checkOperationId(request.operationId)
    const wantedMs = durationMs(request.timeout) ?? apiLimits.waitMsDefault
    const withinMs = Math.min(wantedMs, call.timeoutMs - responseMarginMs, apiLimits.waitMsMax)
    const untilMs = context.clock.monotonicMs() + withinMs
    await refresh(context, call)
    return await waitUntilEnded(context, id, untilMs, call.hasHungUp)
  },

  /**
   * Stops an operation without rolling anything back. The batch of changes in progress still
   * completes, so that the final counts are correct (OPERATION-4).
   */
  async CancelOperation(context, request, call) {
    const v = new Violations()
    const requestId = checkRequestId(v, request.requestId)
    v.check()
    const id = checkOperationId(request.operationId)
    await commitChanges(context, { call, requestId, method: 'CancelOperation' }, () => {
      const found = context.store.table.get('operation', id)
      if (found === undefined) throw notFound('operation', id)
      const record = decodeOperation(found.value)
      const { operation, request: asked } = record
      if (hasEnded(operation) || operation.stopping) return []
      const isUnderWay = operation.state === 'OPERATION_STATE_RUNNING' && isEndedByRunner(asked)
      const stopped = isUnderWay
        ? { ...operation, stopping: true }
        : markCancelled(operation, context.clock.wallMs())
      const value = encodeOperation({ ...record, operation: stopped })
      const put = { kind: 'operation', key: id, expected: found.version, value } as const
      return [put, ...changesOnCancel(context, asked)]
    })
    const withinMs = Math.min(stopWaitMs, call.timeoutMs / 2)
    return await waitUntilEnded(context, id, context.clock.monotonicMs() + withinMs)
  },
}

/** Builds a key that sorts operations by creation time, which their random ids do not. */
function buildSortKey({ createTime, operationId }: OperationMessage): string {
  return `${String(timestampMs(createTime) ?? 0).padStart(15, '0')} ${operationId}`
}

/** Finds the operation that an earlier attempt of this request started, if any. */
export function findOperationByRequestId(
  context: ResourceContext,
  requestId: string,
  call: CallContext,
): OperationMessage | undefined {
  if (requestId === '') return undefined
  const id = newId(context, requestId, call)
  const found = context.store.table.get('operation', id)
  return found === undefined ? undefined : decodeOperation(found.value).operation
}

/** Finds a matching operation that has neither ended nor been cancelled. */
export function findActiveOperation(
  context: ResourceContext,
  kind: OperationKind,
  matches: (request: OperationRequest) => boolean,
): OperationMessage | undefined {
  for (const { value } of context.store.table.list('operation')) {
    const { operation, request } = decodeOperation(value)
    const isActive = !hasEnded(operation) && !operation.stopping
    if (request.kind === kind && isActive && matches(request)) return operation
  }
  return undefined
}

/** Stores a new operation. Once that is committed, the operation is guaranteed to be run. */
export async function startOperation(
  context: ResourceContext,
  started: NewOperation,
  options: BulkOptions,
  call: CallContext,
): Promise<Output<'GetOperationResponse'>> {
  const v = new Violations()
  const requestId = checkRequestId(v, options?.requestId)
  v.check()
  const { kind, namespace, what } = started
  const operationId = newId(context, requestId, call)
  const nowMs = context.clock.wallMs()
  const request: OperationRequest = {
    kind,
    namespace,
    details: { ...started.details, reason: options?.reason ?? '' },
    dryRun: options?.dryRun === true,
    maxAffected: Number(options?.maxAffected ?? 0),
    maxPerSecond: options?.maxPerSecond || operationTable[kind].perSecondDefault,
  }
  const codec = apiCodec('Operation')
  const operation = codec.decode(
    codec.encode({
      namespace,
      operationId,
      kind,
      state: 'OPERATION_STATE_PENDING',
      createTime: toTimestamp(nowMs),
      dryRun: request.dryRun,
      detail: what,
      selection: started.selection ?? '',
      createdBy: call.actor ?? '',
    }),
  )
  const counts = request.dryRun || request.maxAffected > 0
  const phase = counts ? 'count' : 'change'
  const value = encodeOperation({ operation, request, phase, cursor: '' })
  await commitChanges(context, { call, requestId, method: kind }, () => [
    { kind: 'operation', key: operationId, expected: 'absent', value },
    ...(started.alongside?.() ?? []),
  ])
  if (!request.dryRun) return { operation: readOperation(context, operationId) }
  // Wait for a dry run, so that the response contains its count if it finishes in time.
  return await waitUntilEnded(
    context,
    operationId,
    context.clock.monotonicMs() + call.timeoutMs / 2,
  )
}

async function waitUntilEnded(
  context: ResourceContext,
  id: string,
  untilMs: number,
  hasHungUp?: () => boolean,
): Promise<Output<'GetOperationResponse'>> {
  const { clock } = context
  for (;;) {
    const operation = readOperation(context, id)
    const isOver = untilMs - clock.monotonicMs() <= waitStepMs || hasHungUp?.() === true
    if (hasEnded(operation) || isOver) return { operation }
    await pause(clock, waitStepMs)
  }
}

function readOperation(context: ResourceContext, id: string): OperationMessage {
  const found = context.store.table.get('operation', id)
  if (found === undefined) throw notFound('operation', id)
  const { operation } = decodeOperation(found.value)
  if (!hasEnded(operation)) return operation
  const expireTime = toTimestamp(found.updatedMs + operationLimits.keptMs)
  return { ...operation, expireTime }
}
/**
 * Returns the changes to commit with a cancellation. Cancelling a queue's deletion takes the queue
 * out of the DRAINING state.
 */
function changesOnCancel(context: ResourceContext, { kind, ...request }: OperationRequest) {
  if (kind !== 'OPERATION_KIND_DELETE_QUEUE') return []
  const { namespace, details } = request
  return buildUndrainChanges(context, { namespace, id: String(details['queue']) })
}

/** Checks the fields that all bulk requests have, and returns the namespace. */
export function checkBulk(
  v: Violations,
  request: { namespace: string; filter: { labelSelector: string } | null; options: BulkOptions },
): string {
  const namespace = checkNamespace(v, 'namespace', request.namespace)
  const { filter, options } = request
  if (filter?.labelSelector && filter.labelSelector.trim() === '') {
    v.add('filter.label_selector', 'is blank: write for example team=a, or leave it out')
  }
  if (options === null) return namespace
  checkText({ v, field: 'options.reason' }, options.reason, apiLimits.reasonCharsMax)
  if (Number(options.maxAffected) < 0) v.add('options.max_affected', 'must not be negative')
  if (!(options.maxPerSecond >= 0)) v.add('options.max_per_second', 'must not be negative')
  return namespace
}

function checkOperationId(id: string): string {
  if (namePatterns.resourceId.test(id)) return id
  const field = 'operation_id'
  throw new SchedulerError('INVALID_ARGUMENT', `${field}: is required`, {
    violations: [{ field, description: 'must be the id returned when the operation started' }],
  })
}

/**
 * Generates an operation id. It is derived from the request id, if there is one, so that a retried
 * request gets the same operation.
 */
function newId({ random }: ResourceContext, requestId: string, call: CallContext): string {
  if (requestId === '') return `op-${drawHex(random, 9)}`
  return `op-${hash53(`operation ${scopeRequestId(requestId, call)}`).toString(36)}`
}
