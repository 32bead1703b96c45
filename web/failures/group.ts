// A group of failures: its name, its address, what can be done about it, and its card.

import { type ComponentChildren, h } from 'preact'
import { get, path } from '../api.ts'
import { codeBlock, longText, Menu, resourceLink, when } from '../controls.ts'
import { count, payload, word } from '../format.ts'
import { useLive } from '../live.ts'
import type { Message } from '../messages.ts'
import { BulkButton } from '../operations/bulk-all.ts'
import { cancel, purge, retry, run } from '../operations/bulk-kinds.ts'
import { firstPage } from '../paged.ts'
import { linkTo, type Route } from '../route.ts'
import type { PageProps } from '../session.ts'
import { causeText, sentence } from '../tasks/words.ts'
import { clockTime, dayOf } from '../zone.ts'

export type Group = Message<'FailureGroup'>

interface GroupProps {
  readonly route: Route
  readonly group: Group
  readonly after?: (() => unknown) | undefined
}

export const groupKey = ({ targetKind, target, kind, httpStatus }: Group): string =>
  [targetKind, target, kind, httpStatus].join(' ')

/** Such as `HTTP 500 from billing.example.com/render`. */
export function groupTitle({ kind, httpStatus = 0, url, target = '', targetKind }: Group): string {
  const prefix = { worker: 'handler ', queue: 'connection ' }[targetKind ?? ''] ?? ''
  const place = url?.replace(/^https?:\/\/|\/$/g, '') ?? prefix + target
  return `${causeText(kind, httpStatus)} ${httpStatus > 0 ? 'from' : 'at'} ${place}`
}

function causeOf({ target = '', targetKind = '', kind, httpStatus = 0 }: Group) {
  const failure = kind?.replace('FAILURE_KIND_', '') ?? ''
  return { target, kind: targetKind, failure, status: String(httpStatus) }
}

/** The list of the group's dead letters, or of its retrying tasks if it has none. */
export function groupHref(route: Route, group: Group, range: string): string {
  if (group.deadLetterCount === undefined) return retryingHref(route, group)
  const query = { ...searchesOf(route), ...causeOf(group), view: 'list', range }
  return linkTo(route, { page: 'failures', query })
}

function retryingHref(route: Route, group: Group): string {
  const query = { ...searchesOf(route), ...causeOf(group), states: 'RETRYING,READY' }
  return linkTo(route, { page: 'tasks', query })
}

const searchesOf = ({ query }: Route) => ({ ...query, ...firstPage, range: '', view: '' })

export function RetryGroup({ route, group, after }: GroupProps): ComponentChildren {
  const { deadLetterFilter: filter, deadLetterCount } = group
  if (filter === undefined) return null
  const label = `Retry ${count(deadLetterCount)}`
  const subject = groupTitle(group)
  const name = `${label}: ${subject}`
  return h(BulkButton, { label, name, subject, route, kind: retry, filter, after })
}

export function GroupCard(
  props: GroupProps & PageProps & { readonly range: string; readonly showsResponse: boolean },
): ComponentChildren {
  const { route, group, range } = props
  const { deadLetterCount, retryingCount, firstTime = '', lastTime, lastTaskId } = group
  const href = groupHref(route, group, range)
  const figure = (amount: string | undefined, name: string, to: string): ComponentChildren =>
    amount &&
    h(
      'a',
      { class: name === 'failed' ? 'bad' : 'warn', href: to },
      h('strong', null, count(amount)),
      ` ${name}`,
    )
  const day = dayOf(firstTime) === dayOf(Date.now()) ? '' : `${dayOf(firstTime)} `
  return h(
    'li',
    { class: 'card failure-group' },
    h(
      'div',
      { class: 'amounts' },
      figure(deadLetterCount, 'failed', href),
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
        [', ', when(lastTime), '.'],
      ),
      word(group.kind, 'FAILURE_KIND') !== 'http status' &&
        h('div', null, longText(sentence(group.lastError))),
      props.showsResponse && h(LastResponse, { route, group }),
    ),
    h('div', { class: 'actions' }, actionsOf(props)),
  )
}

function actionsOf({ route, session, group, after }: GroupProps & PageProps): ComponentChildren {
  const { deadLetterFilter: dead, retryingFilter: retrying } = group
  const may = (kind: typeof run): boolean => session.mayCall(kind.all.method, route.namespace)
  const button = (kind: typeof run, filter: typeof dead, label: string): ComponentChildren => {
    const look = { label, subject: groupTitle(group), isDangerous: kind.isDangerous === true }
    return filter && may(kind) ? h(BulkButton, { ...look, route, kind, filter, after }) : null
  }
  const more = [
    button(purge, dead, 'Delete the failed'),
    button(cancel, retrying, 'Cancel the retrying'),
  ]
  return [
    may(retry) && h(RetryGroup, { route, group, after }),
    button(run, retrying, `Run ${count(group.retryingCount)} now`),
    more.some(Boolean) && h(Menu, { label: 'More' }, more),
  ]
}

const responseCharsMax = 400

/** The receiver's own words usually say more than its status. */
function LastResponse({ route, group }: GroupProps): ComponentChildren {
  const { namespace } = route
  const { value } = useLive(`response ${namespace} ${groupKey(group)}`, 15_000, async (signal) => {
    const at = path`/v1/namespaces/${namespace}/tasks/${group.lastTaskId ?? ''}/attempts`
    const query = { view: 'VIEW_FULL', pageSize: '1' }
    const [last] = (await get<'ListAttemptsResponse'>(at, query, signal)).attempts ?? []
    // The task may have succeeded since it was counted.
    return last?.error === undefined ? '' : payload(last.result?.data).replaceAll(/\s+/g, ' ')
  })
  if (!value) return null
  const text = value.length > responseCharsMax ? `${value.slice(0, responseCharsMax)} …` : value
  return codeBlock(text, 'Last response')
}
