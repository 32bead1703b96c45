// Says how an audited call ended. A call that starts an operation is recorded when it is accepted,
// so its outcome is that of the operation.

import type { Message } from '#web/messages'
import { describeOperationState } from '../operations/operation-words.ts'

/** Returns the text and colour of the entry's badge, or undefined for a plain success. */
export function describeAuditOutcome({
  statusCode,
  operationId,
  operation,
  method = '',
}: Message<'AuditEvent'>): readonly [name: string, tone?: string] | undefined {
  if (statusCode !== undefined) {
    // These calls change the other resources although one of them fails.
    const mayBePartial = /ApplyResources|DeclareApplication/.test(method)
    return [mayBePartial ? 'failed, in whole or in part' : 'failed', 'bad']
  }
  if (operation !== undefined) return describeOperationState(operation)
  return operationId === undefined ? undefined : ['started, outcome no longer kept', '']
}
