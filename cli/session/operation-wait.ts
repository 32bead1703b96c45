// Waits for a long-running operation, with its progress on stderr.

import type { Operation__Output } from '#proto'
import { findOperationWords } from '#proto/fields'
import { exitCodes } from '../process/exit-codes.ts'
import { describeTransfer } from '../views/cluster-kinds.ts'
import { formatNote, operationKind } from '../views/resource-kinds.ts'
import type { Session } from './session.ts'

/** The timeout of one long poll, and so the interval between progress lines. */
const timeout = { seconds: '1' }

/** Tells the user how to undo the operation, if it removes anything. */
export function noteUndo(out: Session['out'], operation: Operation__Output): void {
  const { operationId, kind, dryRun, succeededCount } = operation
  const effect = findOperationWords(kind).undoes
  if (effect === null || dryRun || (isOver(operation) && succeededCount === '0')) return
  const condition = effect === 'delete' ? 'with continuous backup, ' : ''
  const first = kind === 'OPERATION_KIND_DELETE_QUEUE' ? 'once the queue exists again, ' : ''
  out.note(`${condition}${first}"schedctl op undo ${operationId}" undoes this`)
}

interface FollowOptions {
  readonly wait?: boolean
  readonly max?: string
  /** True if the operation's count may refuse it even without `--max`. */
  readonly awaitsCount?: boolean
}

/** Reports the start of an operation or, with `wait` or once it has ended, its outcome. */
export async function followOperation(
  { call, done, out, checkNamespace }: Session,
  response: { readonly operation: Operation__Output | null },
  { wait = false, max, awaitsCount = false }: FollowOptions,
): Promise<void> {
  let operation = response.operation as Operation__Output
  const { operationId, detail } = operation
  const name = `operation/${operationId}`
  // An operation counts its matches before it changes anything. Even without --wait, wait for that
  // count, so that the user learns if `--max` refuses the operation.
  if ((max !== undefined || awaitsCount) && !wait) {
    while (!isOver(operation) && !hasBegun(operation)) {
      const polled = await call('WaitOperation', { operationId, timeout })
      operation = polled.operation as Operation__Output
    }
  }
  if (!isOver(operation)) {
    const summary = `${name} started: ${detail}; follow it with "op wait"`
    if (!wait) {
      await done(operationKind, operation, summary)
      return noteUndo(out, operation)
    }
    out.note(`${name}: ${detail}`)
  }
  let shown = ''
  while (!isOver(operation)) {
    const progress = [formatProgress(operation), ...describeTransfer(operation.transfer)].join(', ')
    if (progress !== shown) out.note(`${name}: ${progress}`)
    shown = progress
    const polled = await call('WaitOperation', { operationId, timeout })
    const wasWaiting = operation.detail !== detail
    operation = polled.operation as Operation__Output
    // The description changes when the operation begins to wait, for example for a quota.
    const isWaiting = operation.detail !== detail && !isOver(operation) && !operation.dryRun
    if (isWaiting && !wasWaiting) out.note(`${name}: ${operation.detail}`)
  }
  const state = operation.state.replace('OPERATION_STATE_', '').toLowerCase()
  const isPartial = state === 'succeeded' && operation.failedCount !== '0'
  const verdict = isPartial ? 'ended with failures' : state
  const reason = operation.error === null ? '' : `: ${operation.error.message}`
  await done(operationKind, operation, `${name} ${verdict}${reason} (${formatProgress(operation)})`)
  if (operation.dryRun && operation.detail !== '') out.note(operation.detail)
  for (const note of operation.notes) out.note(formatNote(note))
  const [first] = operation.failures
  if (first !== undefined) {
    const why = `${first.resourceId}: ${first.error?.message ?? ''}`
    out.note(`first failure: ${why}; "op get" shows more`)
  }
  noteUndo(out, operation)
  if (operation.dryRun && !hasBegun(operation)) await checkNamespace()
  // An operation is SUCCEEDED once it has processed all its items, even if some of them failed. The
  // exit code must still report those failures.
  const isDamaged = operation.kind === 'OPERATION_KIND_SCRUB' && first !== undefined
  if (state !== 'succeeded' || isPartial || isDamaged) process.exitCode = exitCodes.failed
}

/**
 * Describes the result of cancelling an operation, which may have ended earlier or still be
 * stopping.
 */
export function describeCancellation(operation: Operation__Output | null): string {
  if (operation === null || !isOver(operation)) return 'is stopping; "op wait" shows what it did'
  const progress = formatProgress(operation)
  if (operation.state !== 'OPERATION_STATE_CANCELLED') return `had ended already (${progress})`
  return `cancelled; its changes so far are not undone (${progress})`
}

export function isOver({ state }: Operation__Output): boolean {
  return state !== 'OPERATION_STATE_PENDING' && state !== 'OPERATION_STATE_RUNNING'
}

function hasBegun({ succeededCount, unchangedCount, failedCount }: Operation__Output): boolean {
  return [succeededCount, unchangedCount, failedCount].some((count) => count !== '0')
}

function formatProgress(operation: Operation__Output): string {
  const { succeededCount, unchangedCount, totalCount, failedCount, dryRun } = operation
  if (operation.kind === 'OPERATION_KIND_SCRUB') {
    return `${unchangedCount} intact, ${failedCount} damaged or not read`
  }
  if (operation.kind === 'OPERATION_KIND_BACKUP') {
    return `${succeededCount} ${succeededCount === '1' ? 'part' : 'parts'} done`
  }
  const hasRedriven = operation.notes.some(({ code }) => code === 'REDRIVEN')
  const done = hasRedriven ? 'copied or redriven' : findOperationWords(operation.kind).done
  const verb = dryRun ? `would be ${done}` : done
  const searched = operation.scannedCount ? `, ${operation.scannedCount} searched` : ''
  const total = totalCount === '0' ? '' : ` of ${totalCount}`
  const failed = failedCount === '0' ? '' : `, ${failedCount} failed`
  return `${succeededCount}${total} ${verb}${failed}${searched}`
}
