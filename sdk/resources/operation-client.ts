// `client.operations`: long-running operations, which continue after the call that started them.

import { randomUUID } from 'node:crypto'
import { checkBulkOptions, checkTaskFilter, type OwnOptions, repairFields } from './bulk-checks.ts'
import { type Calls, longPoll } from '../calls/calls.ts'
import type { NamespaceOptions, PolicyChange, RepairOptions } from '../calls/client-types.ts'
import { answered } from '../base/errors.ts'
import { operationOf } from '../generated/from-wire.ts'
import { taskFilterToWire } from '../generated/to-wire.ts'
import type { ReturnedBegunOperation, TaskFilterOptions } from '../generated/types.ts'
import { toWirePolicy } from '../tasks/policy-change.ts'
import type { RequestOf } from '../calls/methods.ts'
import type { CallOptions } from '../calls/options.ts'
import type { BulkScheduleOptions } from './schedule-types.ts'
import { namespaceFields, policyFields } from '../calls/call-fields.ts'
import { ignoreArrayIndexes } from '../base/array-callbacks.ts'
import { checkOptions } from '../base/option-names.ts'
import { elsewhere } from '../base/shape.ts'

const waitMsDefault = 300_000

export class OperationClient {
  static {
    ignoreArrayIndexes(this)
  }

  private readonly calls: Calls

  constructor(calls: Calls) {
    this.calls = calls
  }

  /**
   * Starts an operation that runs the matching finished tasks again, as copies with new ids. By
   * default it copies COMPLETED and FAILED tasks, at 10 per second. Failed members of groups are
   * restarted in their place, and the operation's `notes` say which tasks were left out.
   */
  async rerunTasks(
    filter: TaskFilterOptions,
    options: BulkScheduleOptions & PolicyChange & RepairOptions = {},
  ): Promise<ReturnedBegunOperation> {
    const selected = buildPolicyRequest(this.calls, filter, options, repairFields)
    const { force = false, skipCompensated = false } = options
    const request = { ...selected, force, skipCompensated }
    return operationOf(await this.calls.fetch('BulkRerunTasks', 'operation', request, options))
  }

  /** Starts an operation that gives the matching unfinished tasks a new timeout or retry policy. */
  async updateTaskPolicy(
    filter: TaskFilterOptions,
    options: BulkScheduleOptions & PolicyChange,
  ): Promise<ReturnedBegunOperation> {
    const request = buildPolicyRequest(this.calls, filter, options)
    return operationOf(
      await this.calls.fetch('BulkUpdateTaskPolicy', 'operation', request, options),
    )
  }

  /** The operation's state and progress. */
  async get(operationId: string, options: CallOptions = {}): Promise<ReturnedBegunOperation> {
    checkOptions(options, namespaceFields)
    const { operation } = await this.calls.call('GetOperation', { operationId }, options)
    return operationOf(answered(operation, 'GetOperation'))
  }

  /** Iterates over the operations of a namespace, fetching pages on demand. */
  async *all(
    options: NamespaceOptions = {},
  ): AsyncGenerator<ReturnedBegunOperation, void, undefined> {
    checkOptions(options, namespaceFields)
    yield* this.calls.list('ListOperations', this.calls.scope(options), options, (page) =>
      page.operations.map(operationOf),
    )
  }

  /**
   * Resolves when the operation has ended; check its `state`. Rejects with DEADLINE_EXCEEDED after
   * `timeoutMs` (default five minutes), in which case the operation continues.
   */
  async wait(
    operationId: string,
    options: CallOptions & { readonly timeoutMs?: number } = {},
  ): Promise<ReturnedBegunOperation> {
    checkOptions(options, { timeoutMs: elsewhere, ...namespaceFields })
    const limits = { timeoutMs: options.timeoutMs ?? waitMsDefault, signal: options.signal }
    return await longPoll(`operation ${operationId}`, limits, async (timeout) => {
      const request = { operationId, timeout }
      const now = operationOf(
        await this.calls.fetch('WaitOperation', 'operation', request, options),
      )
      return [now, now.state !== 'PENDING' && now.state !== 'RUNNING']
    })
  }

  /** Stops the operation without undoing its changes. */
  async cancel(operationId: string, options: CallOptions = {}): Promise<ReturnedBegunOperation> {
    checkOptions(options, namespaceFields)
    const request = { operationId }
    return operationOf(await this.calls.fetch('CancelOperation', 'operation', request, options))
  }
}

function buildPolicyRequest(
  calls: Calls,
  filter: TaskFilterOptions,
  options: BulkScheduleOptions & PolicyChange,
  own: OwnOptions = {},
): RequestOf<'BulkUpdateTaskPolicy'> {
  checkTaskFilter(filter)
  return {
    ...calls.scope(options),
    ...toWirePolicy(options),
    filter: taskFilterToWire(filter),
    options: toWireBulkOptions(options, { ...policyFields, ...own }),
  }
}

export function toWireBulkOptions(options: BulkScheduleOptions, own: OwnOptions = {}) {
  checkBulkOptions(options, own)
  const { dryRun = false, maxAffected = 0, perSecond = 0, reason = '' } = options
  // Bulk requests nest their request id, so `Calls` does not fill it in.
  const requestId = options.requestId ?? randomUUID()
  return { dryRun, maxAffected, maxPerSecond: perSecond, reason, requestId }
}
