// The button that retries a queue's dead letters. A bulk retry skips the tasks that failed only
// because of others, so the button looks at the newest dead letters before it promises a number.

import { type ComponentChildren, h } from 'preact'
import { get, path } from '#web/api/api'
import { RetryMembers } from '../failures/retry-members.ts'
import { count } from '#web/text/format'
import { useLive } from '#web/api/live'
import { BulkButton } from '../operations/bulk-all.ts'
import { retry } from '../operations/bulk-kinds.ts'
import type { Route } from '#web/browser/route'
import { toTaskQuery } from '../tasks/parts/filter.ts'
import type { Problem } from '#web/problems/verdict'

interface RetryQueueProps {
  readonly route: Route
  readonly problem: Problem
}

export function RetryQueue({ route, problem }: RetryQueueProps): ComponentChildren {
  const { subject: id = '' } = problem
  const filter = { queues: [id] }
  const at = path`/v1/namespaces/${route.namespace}/deadLetters`
  const { value: areDependent = [] } = useLive(`newest ${at} ${id}`, 30_000, async (signal) => {
    const query = { ...toTaskQuery(filter), pageSize: '20' }
    const { deadLetters = [] } = await get<'ListDeadLettersResponse'>(at, query, signal)
    return deadLetters.map(({ task }) => task?.endReason === 'END_REASON_DEPENDENCY_FAILED')
  })
  const hasDependent = areDependent.includes(true)
  if (hasDependent && !areDependent.includes(false)) {
    return h(RetryMembers, { route, name: `Retry members for queue ${id}`, of: { filter } })
  }
  const label = hasDependent ? 'Retry all' : `Retry ${count(problem.count)}`
  const look = { label, subject: `Queue ${id}`, name: `${label} of queue ${id}` }
  return h(BulkButton, { ...look, route, kind: retry, filter })
}
