// Builds the record of an operation that ends early. CancelOperation and the runner both write one.

import type { OperationMessage } from '#engine/catalog/operation-record'
import { toTimestamp } from '#engine/kernel/wire-time'

/** This is appended to the description of an operation while it waits for room. */
export const waitingNote = '; it waits for earlier runs to end'

/** Removes what is shown only until the next page. */
export function withoutPageState(operation: OperationMessage): OperationMessage {
  const { transfer, ...rest } = operation
  const kept = transfer === undefined ? operation : rest
  return { ...kept, detail: operation.detail.replace(waitingNote, '') }
}

export function markCancelled(operation: OperationMessage, nowMs: number): OperationMessage {
  return {
    ...withoutPageState(operation),
    state: 'OPERATION_STATE_CANCELLED',
    endTime: toTimestamp(nowMs),
  }
}
