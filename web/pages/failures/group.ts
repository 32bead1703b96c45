// The card that shows a failure group, which is a set of tasks that failed for the same cause. It
// links to the tasks and offers bulk actions on them.

import { type ComponentChildren, h } from 'preact'
import { codeBlock, longText, Menu, resourceLink, relativeTime } from '#web/controls/controls'
import { count, formatEnum } from '#web/text/format'
import type { Message } from '#web/messages'
import { BulkButton } from '../operations/bulk-all.ts'
import { cancel, purge, retry, run } from '../operations/bulk-kinds.ts'
import { firstPage } from '#web/controls/paged'
import { linkTo, type Route } from '#web/browser/route'
import type { PageProps } from '#web/api/session'
import { countOpenLetters, sentence } from '../tasks/parts/words.ts'
import { clockTime, formatDay } from '#web/text/zone'
import {
  type Group,
  groupSubject,
  groupTitle,
  formatLastResponse,
  runnableCount,
  waitText,
} from './group-words.ts'
import { RetryMembers } from './retry-members.ts'

interface GroupProps {
  readonly route: Route
  readonly group: Group
  readonly after?: (() => unknown) | undefined
}

interface CardProps extends GroupProps, PageProps {
  readonly range: string
  /** The group's receiver if its circuit breaker is open, otherwise undefined. */
  readonly down: Message<'Receiver'> | undefined
}

export const groupKey = ({ targetKind, target, kind, httpStatus, causeId }: Group): string =>
  [targetKind, target, kind, httpStatus, causeId].join(' ')

function buildCauseQuery({
  target = '',
  targetKind = '',
  kind,
  httpStatus = 0,
  causeId = '',
}: Group) {
  const ofCause = { target, kind: targetKind, cause: causeId }
  if (kind === undefined) return ofCause
  return { ...ofCause, failure: kind.replace('FAILURE_KIND_', ''), status: String(httpStatus) }
}

/**
 * Returns a link to the group's tasks: its expired tasks, its dead letters or, if it has neither,
 * its retrying tasks.
 */
function groupHref(route: Route, group: Group, range: string): string {
  if (group.expiredCount !== undefined) {
    const query = {
      ...keepSearchFilters(route),
      ...buildCauseQuery(group),
      states: 'EXPIRED',
      by: 'ended',
      range,
    }
    return linkTo(route, { page: 'tasks', query })
  }
  if (group.deadLetterCount === undefined) return retryingHref(route, group)
  const query = { ...keepSearchFilters(route), ...buildCauseQuery(group), view: 'list', range }
  return linkTo(route, { page: 'failures', query })
}

function retryingHref(route: Route, group: Group): string {
  const query = { ...keepSearchFilters(route), ...buildCauseQuery(group), states: 'RETRYING,READY' }
  return linkTo(route, { page: 'tasks', query })
}

const keepSearchFilters = ({ query }: Route) => ({ ...query, ...firstPage, range: '', view: '' })

function RetryGroup({ route, group, after }: GroupProps): ComponentChildren {
  const { deadLetterFilter: filter, dependentCount = 0 } = group
  // A bulk retry leaves out the settled tasks, and those that failed only because of others.
  const retriedCount = Math.max(0, countOpenLetters(group) - Number(dependentCount))
  if (filter === undefined || countOpenLetters(group) === 0) return null
  const members =
    Number(dependentCount) > 0 &&
    h(RetryMembers, { route, name: `Retry members: ${groupTitle(group)}`, of: { filter }, after })
  if (retriedCount === 0) return members
  const label = `Retry ${count(retriedCount)}`
  const subject = groupSubject(group)
  const name = `${label}: ${groupTitle(group)}`
  return [h(BulkButton, { label, name, subject, route, kind: retry, filter, after }), members]
}

const figureTones: Readonly<Record<string, string>> = { retrying: 'warn', settled: '' }

export function GroupCard(props: CardProps): ComponentChildren {
  const { route, group, range } = props
  const { settledCount, retryingCount, expiredCount, firstTime = '', lastTime, lastTaskId } = group
  const href = groupHref(route, group, range)
  const openCount = countOpenLetters(group)
  const figure = (amount: string | undefined, name: string, to: string): ComponentChildren =>
    amount &&
    h(
      'a',
      { class: figureTones[name] ?? 'bad', href: to },
      h('strong', null, count(amount)),
      ` ${name}`,
    )
  const day = formatDay(firstTime) === formatDay(Date.now()) ? '' : `${formatDay(firstTime)} `
  return h(
    'li',
    { class: 'card failure-group' },
    h(
      'div',
      { class: 'amounts' },
      figure(openCount > 0 ? String(openCount) : undefined, 'failed', href),
      figure(settledCount, 'settled', href),
      figure(expiredCount, 'expired', href),
      figure(retryingCount, 'retrying', retryingHref(route, group)),
    ),
    h(
      'div',
      { class: 'about' },
      h('h2', null, h('a', { href }, groupTitle(group))),
      h(
        'p',
        { class: 'note' },
        [`Since ${day}${clockTime(firstTime)}. Last: `, resourceLink(route, 'tasks', lastTaskId)],
        [', ', relativeTime(lastTime), '.'],
      ),
      renderReasons(props),
    ),
    h('div', { class: 'actions' }, renderActions(props)),
  )
}

function renderReasons({ group, down }: CardProps): ComponentChildren {
  const line = (...text: ComponentChildren[]): ComponentChildren => h('div', null, text)
  const isStatus = formatEnum(group.kind, 'FAILURE_KIND') === 'http status'
  const [response, waits] = [formatLastResponse(group), waitText(group, down !== undefined)]
  const nextTry = down?.nextProbeTime && ['; next try ', relativeTime(down.nextProbeTime)]
  return [
    group.expiredCount && line('Never ran: the start deadline passed first.'),
    group.kind === 'FAILURE_KIND_DEPENDENCY' &&
      line('Their own target is not at fault. Retry the tasks they waited for to resume them.'),
    group.otherCauses && line('Their paths or messages differ. The last one:'),
    !isStatus && group.lastError && line(longText(sentence(group.lastError))),
    response && codeBlock(response, 'Last response'),
    waits && line(waits, nextTry, '.'),
  ]
}

function renderActions({ route, session, group, down, after }: CardProps): ComponentChildren {
  const { deadLetterFilter: dead, retryingFilter: retrying } = group
  const may = (kind: typeof run): boolean => session.mayCall(kind.all.method, route.namespace)
  const button = (kind: typeof run, filter: typeof dead, label: string): ComponentChildren => {
    const look = { label, subject: groupSubject(group), isDangerous: kind.isDangerous === true }
    return filter && may(kind) ? h(BulkButton, { ...look, route, kind, filter, after }) : null
  }
  const runnable = runnableCount(group, down !== undefined)
  const more = [
    button(purge, dead, 'Delete the failed'),
    button(cancel, retrying, 'Cancel the retrying'),
  ]
  return [
    may(retry) && h(RetryGroup, { route, group, after }),
    runnable > 0 && button(run, retrying, `Run ${count(runnable)} now`),
    more.some(Boolean) && h(Menu, { label: 'More' }, more),
  ]
}
