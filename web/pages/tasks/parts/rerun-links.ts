// Links a copy that a rerun made with its original and its operation, through the copy's labels.

import { type ComponentChildren, h } from 'preact'
import type { Message, Task } from '#web/messages'
import { linkTo, type Route } from '#web/browser/route'

const originalLabel = 'schedd/rerun-of'

export function originalLink(route: Route, { labels }: Task): ComponentChildren {
  const id = labels?.[originalLabel]
  return id && h('a', { href: linkTo(route, { page: 'tasks', id }) }, id)
}

export function taskCopiesLink(route: Route, { taskId, endTime }: Task): ComponentChildren {
  return endTime && linkToLabel(route, `${originalLabel}=${taskId}`, 'Look for copies')
}

export function operationCopiesLink(
  route: Route,
  operation: Message<'Operation'>,
): ComponentChildren {
  if (operation.kind !== 'OPERATION_KIND_RERUN_TASKS' || operation.dryRun === true) return null
  return linkToLabel(route, `schedd/rerun=${operation.operationId}`, 'Show the copies')
}

function linkToLabel(route: Route, labels: string, text: string): ComponentChildren {
  return h('a', { href: linkTo(route, { page: 'tasks', query: { labels } }) }, text)
}
