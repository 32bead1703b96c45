// `client.operations`: long-running operations, which continue after the call that started them.

import { randomUUID } from 'node:crypto'
import { checkBulkOptions, type OwnOptions } from './bulk-checks.ts'
import { type Calls, longPoll } from '../calls/calls.ts'
import type { NamespaceOptions } from '../calls/client-types.ts'
import { answered } from '../base/errors.ts'
import { operationOf } from '../generated/from-wire.ts'
import type { BegunOperation } from '../generated/types.ts'
import type { CallOptions } from '../calls/options.ts'
import type { BulkScheduleOptions } from './schedule-types.ts'

const waitMsDefault = 300_000

export class OperationClient {
  private readonly calls: Calls

  constructor(calls: Calls) {
    this.calls = calls
  }

  /** The operation's state and progress. */
  async get(operationId: string, options: CallOptions = {}): Promise<BegunOperation> {
    const { operation } = await this.calls.call('GetOperation', { operationId }, options)
    return operationOf(answered(operation, 'GetOperation'))
  }

  /** Iterates over the operations of a namespace, fetching pages on demand. */
  async *all(options: NamespaceOptions = {}): AsyncGenerator<BegunOperation, void, undefined> {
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
  ): Promise<BegunOperation> {
    const timeoutMs = options.timeoutMs ?? waitMsDefault
    return await longPoll(`operation ${operationId}`, timeoutMs, async (timeout) => {
      const request = { operationId, timeout }
      const now = operationOf(
        await this.calls.fetch('WaitOperation', 'operation', request, options),
      )
      return [now, now.state !== 'PENDING' && now.state !== 'RUNNING']
    })
  }

  /** Stops the operation without undoing its changes. */
  async cancel(operationId: string, options: CallOptions = {}): Promise<BegunOperation> {
    const request = { operationId }
    return operationOf(await this.calls.fetch('CancelOperation', 'operation', request, options))
  }
}

export function toWireBulkOptions(options: BulkScheduleOptions, own: OwnOptions = {}) {
  checkBulkOptions(options, own)
  const { dryRun = false, maxAffected = 0, perSecond = 0, reason = '' } = options
  // Bulk requests nest their request id, so `Calls` does not fill it in.
  const requestId = options.requestId ?? randomUUID()
  return { dryRun, maxAffected, maxPerSecond: perSecond, reason, requestId }
}
