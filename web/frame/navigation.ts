// The side bar: the namespace, the pages with their counts, and who is signed in.

import { type ComponentChildren, h } from 'preact'
import { useContext } from 'preact/hooks'
import { apiEvents, get, path } from '../api/api.ts'
import { icon } from '../controls/controls.ts'
import { count, shortCount } from '../text/format.ts'
import { useEvent, useLive } from '../api/live.ts'
import { useNamespaces } from '../api/namespaces.ts'
import { Problems } from '../problems/problems.ts'
import { severityToTone, computeVerdict } from '../problems/verdict.ts'
import type { PageEntry } from '../routes/page-entry.ts'
import { go, linkTo, type Route } from '../browser/route.ts'
import type { PageProps } from '../api/session.ts'
import { plural } from '../text/wording.ts'
import { listedPages, pageNamed } from './pages.ts'
import { SavedViews } from './saved-views.ts'

const groups = { work: '', monitor: 'Monitor', manage: 'Manage' } as const

export interface NavigationProps extends PageProps {
  /** Undefined if there is nothing to sign out of. */
  readonly signOut: (() => void) | undefined
}

export function Navigation(props: NavigationProps): ComponentChildren {
  const { route, session, signOut } = props
  const badges = useBadges(props)
  const listed = listedPages(props)
  const lists = Object.entries(groups).map(([group, title]) => {
    const items = listed
      .filter((entry) => entry.group === group)
      .map((entry) => h('li', { key: entry.page }, pageLink(entry, route, badges[entry.page])))
    if (items.length === 0) return null
    return [title && h('p', { class: 'group' }, title), h('ul', null, items)]
  })
  return h(
    'nav',
    { id: 'navigation', class: 'side', 'aria-label': 'Main' },
    h(NamespaceChoice, { route, session }),
    lists,
    h(SavedViews, { route }),
    h(
      'div',
      { class: 'who' },
      h(
        'span',
        null,
        session.actor !== 'anonymous' && [
          h('span', { class: 'role' }, session.roleIn(route.namespace)),
          h('span', null, session.actor),
        ],
      ),
      signOut && h('button', { class: 'quiet', onClick: signOut }, 'Sign out'),
    ),
  )
}

interface Badge {
  readonly amount: number
  readonly unit: string
  readonly tone: string
}

function pageLink(entry: PageEntry, route: Route, badge: Badge | undefined): ComponentChildren {
  const { amount = 0, unit = '', tone = '' } = badge ?? {}
  const look = {
    href: linkTo(route, { page: entry.page }),
    'aria-current':
      entry.page === (pageNamed(route.page)?.listedAs ?? route.page)
        ? ('page' as const)
        : undefined,
    // The count goes into the tooltip, so that the link's accessible name does not keep changing.
    title: amount === 0 ? undefined : `${count(amount)} ${unit}`,
  }
  const number = h('span', { class: `count ${tone}`, 'aria-hidden': true }, shortCount(amount))
  return h('a', look, icon(entry.icon), entry.title, amount > 0 && number)
}

/** Polls the counts that are shown next to the navigation links, keyed by page. */
function useBadges({ route, session }: PageProps): Readonly<Record<string, Badge>> {
  const { namespace } = route
  const at = path`/v1/namespaces/${namespace}`
  const { value, reload } = useLive(`badges ${at}`, 10_000, async (signal) => {
    if (!session.sees(namespace)) return undefined
    const { byState } = await get<'CountTasksResponse'>(`${at}/tasks:count`, {}, signal)
    const { receivers } = await get<'ListReceiversResponse'>(`${at}/receivers`, {}, signal)
    return { byState, receivers }
  })
  useEvent(apiEvents, 'changed', reload)
  const { byState = [], receivers = [] } = value ?? {}
  const sum = (states: RegExp): number =>
    byState
      .filter(({ state = '' }) => states.test(state))
      .reduce((total, each) => total + Number(each.count ?? 0), 0)
  const listing = useContext(Problems).value ?? {}
  const { openAlertCount = 0 } = listing.summaries?.find((one) => one.namespace === namespace) ?? {}
  const troubled = receivers.filter(({ state = '' }) => !/_(?:OK|IDLE)$/.test(state))
  const tone = severityToTone(listing.problems?.[0]?.severity)
  return {
    overview: { amount: computeVerdict(listing, namespace).ownCount, unit: 'to look at', tone },
    alerts: { amount: openAlertCount, unit: 'firing', tone: 'bad' },
    tasks: { amount: sum(/PENDING|READY|CLAIMED|RUNNING|RETRYING/), unit: 'unfinished', tone: '' },
    failures: { amount: sum(/FAILED/), unit: 'dead letters', tone: 'bad' },
    receivers: { amount: troubled.length, unit: 'in trouble', tone: 'warn' },
  }
}

function NamespaceChoice({ route, session }: PageProps): ComponentChildren {
  const names = [...new Set([route.namespace, ...useNamespaces(session)])].sort()
  const choose = (event: Event): void => {
    const namespace = (event.currentTarget as HTMLSelectElement).value
    go(route, { namespace })
  }
  const { summaries = [] } = useContext(Problems).value ?? {}
  const counts = new Map(summaries.map(({ namespace, problemCount }) => [namespace, problemCount]))
  const options = names.map((name) => {
    // The current namespace's count is already shown next to Overview, and would not fit here.
    const amount = name === route.namespace ? 0 : (counts.get(name) ?? 0)
    const label = amount === 0 ? name : `${name} (${plural(amount, 'problem')})`
    return h('option', { key: name, value: name }, label)
  })
  return h(
    'div',
    { class: 'namespace' },
    h('label', { for: 'namespace-choice' }, 'Namespace'),
    h(
      'select',
      { id: 'namespace-choice', title: route.namespace, value: route.namespace, onChange: choose },
      options,
    ),
  )
}
