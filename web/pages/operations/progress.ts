// Shows the running bulk operations of all users above the list that they change. An operation that
// this tab has seen or started stays visible with its result until the user dismisses it.

import { type ComponentChildren, h } from 'preact'
import { useEffect } from 'preact/hooks'
import { apiEvents, get, path } from '#web/api/api'
import { icon } from '#web/controls/controls'
import { useEvent, useLive } from '#web/api/live'
import type { PageProps } from '#web/api/session'
import { noteLine } from '../tasks/parts/cells.ts'
import { operationCopiesLink } from '../tasks/parts/rerun-links.ts'
import {
  formatSelection,
  isActive,
  type Operation,
  operationPill,
  operationTitle,
  progressBar,
  progressText,
  stopButton,
} from './operation.ts'

const watchedMax = 5
/** The last known state of each operation that is shown, by id. */
const watched = new Map<string, Operation>()

/** The ids of the operations whose end `runAction` reports in this tab. */
const ownIds = new Set<string | undefined>()

/**
 * Shows an operation that this tab has started. `subject` is a readable description of the affected
 * tasks, which is shown instead of the operation's filter.
 */
export function watchOperation(operation: Operation, subject?: string): void {
  ownIds.add(operation.operationId)
  update(operation, subject)
}

/** An operation that fails before any change is a refusal, which its form or a notice has shown. */
const isOwnRefusal = ({ operationId, error, succeededCount }: Operation): boolean =>
  ownIds.has(operationId) && error !== undefined && succeededCount === undefined

function update(operation: Operation, subject?: string): void {
  const id = operation.operationId ?? ''
  const selection = subject ?? watched.get(id)?.selection
  watched.set(id, { ...operation, ...(selection && { selection }) })
  const ended = [...watched.values()].filter((each) => !isActive(each))
  for (const { operationId = '' } of ended.slice(0, -watchedMax)) watched.delete(operationId)
}

export function OperationProgress(
  props: PageProps & { readonly onProgress: () => void },
): ComponentChildren {
  const { route, session, onProgress } = props
  const { namespace } = route
  const isOfPage = ({ kind }: Operation): boolean =>
    String(kind).endsWith('_SCHEDULES') === (route.page === 'schedules')
  const shown = [...watched.values()].filter(
    (one) => one.namespace === namespace && isOfPage(one) && !isOwnRefusal(one),
  )
  const everyMs = shown.some(isActive) ? 1_000 : 5_000
  const { reload } = useLive(`progress ${namespace}`, everyMs, (signal) =>
    refresh(namespace, signal),
  )
  useEvent(apiEvents, 'changed', reload)
  const progress = shown.map(({ state, succeededCount }) => `${state} ${succeededCount}`).join()
  useEffect(() => void (progress === '' || onProgress()), [progress])
  const endedCount = shown.filter((each) => !isActive(each)).length
  // When an operation ends, reload the counts on the page, because it may have changed them all.
  useEffect(
    () => void (endedCount > 0 && apiEvents.dispatchEvent(new Event('changed'))),
    [endedCount],
  )
  const items = shown.map((operation) => {
    const { operationId = '' } = operation
    const dismiss = (): void => {
      watched.delete(operationId)
      void reload()
    }
    const look = { class: 'symbol', 'aria-label': 'Dismiss the result', onClick: dismiss }
    return h(
      'li',
      { key: operationId, class: 'card' },
      h('strong', null, operationTitle(operation)),
      operationPill(operation),
      h(
        'div',
        { class: 'told', role: 'status' },
        progressText(operation),
        operation.selection && noteLine(formatSelection(operation.selection)),
      ),
      progressBar(operation),
      operationCopiesLink(route, operation),
      stopButton(operation, session, reload),
      !isActive(operation) && h('button', look, icon('close')),
    )
  })
  if (items.length === 0) return null
  return h('ul', { class: 'operations-under-way', 'aria-label': 'Bulk operations' }, items)
}

const states = ['OPERATION_STATE_PENDING', 'OPERATION_STATE_RUNNING']

async function refresh(namespace: string, signal: AbortSignal): Promise<void> {
  const query = { namespace, states }
  const { operations = [] } = await get<'ListOperationsResponse'>('/v1/operations', query, signal)
  const active = operations.filter(({ dryRun }) => dryRun !== true)
  for (const [id, known] of watched) {
    const hasEnded = isActive(known) && !active.some(({ operationId }) => operationId === id)
    if (!hasEnded || known.namespace !== namespace) continue
    const { operation } = await get<'GetOperationResponse'>(path`/v1/operations/${id}`, {}, signal)
    update(operation ?? known)
  }
  for (const operation of active) update(operation)
}
