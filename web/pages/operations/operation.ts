// The elements that show a bulk operation: its title, state, progress bar and stop button.

import { type ComponentChildren, h } from 'preact'
import { path, post } from '#web/api/api'
import { Action, meter, pill } from '#web/controls/controls'
import { formatEnum } from '#web/text/format'
import { schedctl } from '#web/text/schedctl'
import type { Session } from '#web/api/session'
import { inDisplayZone } from '../tasks/parts/verdict.ts'
import { sentence } from '../tasks/parts/words.ts'
import { type Operation, progressText, describeOperationState } from './operation-words.ts'

export { type Operation, progressText }

const titles: Readonly<Record<string, string>> = {
  redrive: 'Retry dead letters',
  'purge dead letters': 'Delete dead letters',
  'uncancel tasks': 'Undo a cancel',
  'run tasks': 'Run tasks now',
  'update task labels': 'Label tasks',
  'update task policy': 'Set the policy of tasks',
  backfill: 'Backfill a schedule',
  backup: 'Back up the cluster',
}

export function operationTitle({ kind, detail = '' }: Operation): string {
  // The API has one kind for both, and only the description tells them apart.
  if (kind === 'OPERATION_KIND_BACKUP' && detail.startsWith('verifies ')) return 'Verify a backup'
  const name = formatEnum(kind, 'OPERATION_KIND')
  return titles[name] ?? sentence(name).slice(0, -1)
}

/** The server writes a filter with the names of enum values, and with times in UTC. */
export const formatSelection = (selection: string): string =>
  inDisplayZone(selection).replace(
    /(?<=(?:^|; )(?:\w+ )*(?:states|kinds|sources|reasons) )[A-Z_, ]+/g,
    (names) => names.toLowerCase().replaceAll('_', ' '),
  )

export const isActive = ({ state }: Operation): boolean => /PENDING|RUNNING/.test(state ?? '')

export function operationPill(operation: Operation): ComponentChildren {
  return pill(...describeOperationState(operation))
}

export function progressBar(operation: Operation): ComponentChildren {
  const { totalCount, succeededCount = 0, failedCount = 0, dryRun } = operation
  if (!isActive(operation) || dryRun === true) return null
  const label = `Progress of ${operationTitle(operation)}`
  const { doneBytes = 0, totalBytes } = operation.transfer ?? {}
  if (totalBytes !== undefined) return meter(Number(doneBytes), Number(totalBytes), label)
  if (totalCount === undefined) return null
  return meter(Number(succeededCount) + Number(failedCount), Number(totalCount), label)
}

/** Stopping an operation requires the same role as starting it. */
function mayStop(session: Session, operation: Operation): boolean {
  const [kind, namespace] = [operation.kind ?? '', operation.namespace]
  if (kind.includes('UNCANCEL')) return session.may('ADMIN', namespace)
  if (/_TASKS?|_SCHEDULES|BACKFILL/.test(kind)) return session.may('EDITOR', namespace)
  if (/REDRIVE|DEAD_LETTERS|_QUEUE/.test(kind)) return session.may('ADMIN', namespace)
  return session.may('OPERATOR', namespace)
}

export function stopButton(
  operation: Operation,
  session: Session,
  after: () => Promise<void>,
): ComponentChildren {
  if (!isActive(operation) || operation.stopping === true || !mayStop(session, operation))
    return null
  const { operationId = '' } = operation
  const act = async (requestId: string): Promise<string> => {
    const at = path`/v1/operations/${operationId}:cancel`
    const answer = await post<'CancelOperationResponse'>(at, { requestId })
    const { operation: now = {} } = answer
    if (isActive(now)) return 'Stopping after the current batch. What was done stays done.'
    const isStopped = now.state === 'OPERATION_STATE_CANCELLED'
    return `${isStopped ? 'Stopped' : 'It had ended already'}: ${progressText(now)}`
  }
  return h(Action, {
    label: 'Stop',
    name: `Stop: ${operationTitle(operation)}`,
    command: schedctl('op cancel', [operationId]),
    act,
    after,
  })
}
