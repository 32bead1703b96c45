// Formats the state and progress of a bulk operation.

import { findOperationWords } from '#proto/fields'
import { plainMessage } from '#web/api/plain-message'
import { count, describeTransfer, formatEnum } from '#web/text/format'
import type { Message } from '#web/messages'
import { plural } from '#web/text/wording'
import { sentence } from '../tasks/parts/words.ts'

export type Operation = Message<'Operation'>

/**
 * Returns the text and colour of the operation's state badge. If the colour is omitted, the badge
 * uses the default for that text.
 */
export function describeOperationState(
  operation: Operation,
): readonly [name: string, tone?: string] {
  const { state, kind = '', dryRun, failedCount, stopping } = operation
  const name = formatEnum(state, 'OPERATION_STATE')
  if (dryRun === true) return [name === 'succeeded' ? 'dry run' : `dry run, ${name}`, '']
  if (stopping === true) return ['stopping', 'warn']
  if (name !== 'succeeded') return [name]
  if (failedCount !== undefined) return ['partly failed', 'warn']
  return findOperationWords(kind).queued ? ['finished', ''] : [name]
}

export function formatNotes({ notes = [] }: Operation): string[] {
  return notes.map(({ count: amount, message, taskIds }) => {
    const ids = taskIds ? ` (${taskIds.join(', ')})` : ''
    return `${count(amount)} ${plainMessage(message)}${ids}.`
  })
}

/** Returns a function that words the notice of an operation that has succeeded. */
export const describeEnd =
  ({ noun, done }: { readonly noun: string; readonly done: string }) =>
  (ended: Operation): string =>
    [`${plural(ended.succeededCount, noun)} ${done}.`, ...formatNotes(ended)].join(' ')

export function progressText(operation: Operation): string {
  const { kind = '', totalCount, succeededCount, unchangedCount, failedCount, error } = operation
  if (operation.dryRun === true) return `${count(totalCount)} would change; nothing was changed`
  const total = totalCount === undefined ? '' : ` of ${count(totalCount)}`
  const parts = [
    `${count(succeededCount)}${total} ${findOperationWords(kind).queued ?? 'done'}`,
    unchangedCount && `${count(unchangedCount)} left unchanged`,
    failedCount && `${count(failedCount)} failed`,
    operation.scannedCount && `${count(operation.scannedCount)} searched`,
    describeTransfer(operation.transfer),
  ]
  const isRedriven = kind === 'OPERATION_KIND_REDRIVE' && operation.endTime && succeededCount
  const wait = !operation.endTime && sentence(/it is waiting.*/.exec(operation.detail ?? '')?.[0])
  const note = isRedriven ? 'Any that fail again return to Failures.' : wait
  const failure = sentence(plainMessage(error?.message))
  const remarks = [failure || note, ...formatNotes(operation)].filter(Boolean)
  return [parts.filter(Boolean).join(', '), remarks.join(' ')].filter(Boolean).join('. ')
}
