// The frame around every page of the dashboard: the top bar, the navigation, banners and notices.

import { type ComponentChildren, h } from 'preact'
import { useLayoutEffect, useRef, useState } from 'preact/hooks'
import { useStatus } from '../pages/cluster/status.ts'
import { icon, page, pill } from '../controls/controls.ts'
import { useLastNamespace } from '../api/last-namespace.ts'
import { Frozen, isOffline } from '../api/live.ts'
import { Notices } from '../elements/notices.ts'
import { Problems, useProblems } from '../problems/problems.ts'
import { type Verdict, computeVerdict } from '../problems/verdict.ts'
import { setPreference, preference, useAppearance } from '../browser/preferences.ts'
import { linkTo, type Route } from '../browser/route.ts'
import type { PageProps } from '../api/session.ts'
import { plural } from '../text/wording.ts'
import { displayZone, localZoneName } from '../text/zone.ts'
import { banners, health, InNamespace } from './banner.ts'
import { useFreeze } from './freeze.ts'
import { Navigation, type NavigationProps } from './navigation.ts'
import { PageSubject } from '../browser/page-subject.ts'
import { pageNamed } from './pages.ts'
import { Search } from './search.ts'
import { Shortcuts } from './shortcuts.ts'

export function Frame(props: NavigationProps): ComponentChildren {
  const { route, session } = props
  const status = useStatus(session)
  const problems = useProblems(props)
  const verdict = computeVerdict(problems.value ?? {}, route.namespace)
  useLastNamespace(route.namespace, problems)
  useAppearance()
  const freeze = useFreeze(route)
  // On a phone, the navigation is behind a button.
  const [menuOpenAt, setMenuOpenAt] = useState<Route>()
  const isMenuOpen = menuOpenAt === route
  const main = useRef<HTMLElement>(null)
  const setSubject = useAnnouncedPage(main, route, verdict.count)
  const content = h(PageSubject.Provider, { value: setSubject }, renderContent(props))
  const skip = (event: Event): void => {
    // Do not follow the link, because the router would treat `#content` as a page.
    event.preventDefault()
    main.current?.focus()
  }
  return h(
    'div',
    { class: `frame ${isMenuOpen ? 'menu-open' : ''} ${isOffline(status.error) ? 'offline' : ''}` },
    h(
      'header',
      { class: 'top' },
      h('a', { class: 'skip', href: '#content', onClick: skip }, 'Skip to content'),
      menuButton(isMenuOpen, () => setMenuOpenAt(isMenuOpen ? undefined : route)),
      brand(route),
      h(Search, { route, session }),
      h('span', { class: 'spacer' }),
      problemCount(verdict, route),
      health(status, route),
      h(Shortcuts, { route, session }),
      renderDisplaySettings(freeze.button),
    ),
    h(Problems.Provider, { value: problems }, h(Navigation, props)),
    h(
      'main',
      { id: 'content', ref: main, tabIndex: -1 },
      banners(status, problems.value, props, freeze.banner),
      h(
        Frozen.Provider,
        { value: freeze.isFrozen },
        h(Problems.Provider, { value: problems }, content),
      ),
    ),
    h(Notices, {}),
  )
}

function menuButton(isOpen: boolean, onClick: () => void): ComponentChildren {
  const look = { 'aria-label': 'Menu', 'aria-expanded': isOpen, 'aria-controls': 'navigation' }
  return h('button', { class: 'symbol opens-menu', ...look, onClick }, icon('menu'))
}

/**
 * Renders the number of open problems. It is shown next to the cluster's health, which stays "ok"
 * during most incidents.
 */
function problemCount({ count, tone }: Verdict, route: Route): ComponentChildren {
  const href = linkTo(route, { page: 'overview' })
  return (
    count > 0 && h('a', { class: 'health problems', href }, pill(plural(count, 'problem'), tone))
  )
}

function brand({ namespace }: Route): ComponentChildren {
  return h(
    'span',
    { class: 'brand' },
    h('img', { src: 'ui/icon.svg', alt: '' }),
    h('span', { class: 'product' }, 'schedd'),
    h('span', { class: 'where' }, namespace),
  )
}

/**
 * Sets the document's title and moves the focus to a newly opened page, as a real page load would.
 * Changing a filter does not move the focus. Returns a function by which the page can replace its
 * id in the title.
 */
function useAnnouncedPage(
  main: { readonly current: HTMLElement | null },
  route: Route,
  problemCount: number,
): (subject: string | undefined) => void {
  const isFirst = useRef(true)
  const [subject, setSubject] = useState<string>()
  const pageTitle = pageNamed(route.page)?.title ?? 'Not found'
  const title = [route.id && (subject ?? route.id), pageTitle].filter(Boolean).join(' · ')
  useLayoutEffect(() => {
    document.title = `${problemCount === 0 ? '' : `(${problemCount}) `}${title} · schedd`
  }, [title, problemCount])
  useLayoutEffect(() => {
    main.current?.setAttribute('aria-label', pageTitle)
    if (!isFirst.current) main.current?.focus({ preventScroll: true })
    isFirst.current = false
  }, [route.id, pageTitle])
  return setSubject
}

function renderDisplaySettings(freezeButton: ComponentChildren): ComponentChildren {
  const choice = (
    name: 'zone' | 'theme',
    label: string,
    options: Readonly<Record<string, string>>,
  ) =>
    h(
      'select',
      {
        'aria-label': label,
        title: label,
        value: preference(name),
        onChange: ({ currentTarget }) =>
          setPreference(name, (currentTarget as HTMLSelectElement).value),
      },
      Object.entries(options).map(([value, text]) => h('option', { value }, text)),
    )
  const local = localZoneName()
  return h(
    'div',
    { class: 'appearance' },
    freezeButton,
    choice('zone', 'Show times in', { '': local === 'UTC' ? 'Local time' : local, utc: 'UTC' }),
    choice('theme', 'Theme', { '': 'System theme', light: 'Light', dark: 'Dark' }),
  )
}

function renderContent({ route, session }: PageProps): ComponentChildren {
  const { namespace, id } = route
  if (!session.sees(namespace)) {
    const others = session.namespaces.map((name) =>
      h('a', { key: name, class: 'button', href: linkTo(route, { namespace: name }) }, name),
    )
    return page(
      'No access',
      null,
      h('p', { class: 'trouble', role: 'alert' }, `You have no access to "${namespace}".`),
      others.length > 0 && h('p', { class: 'actions' }, 'Available namespaces:', others),
    )
  }
  const entry = pageNamed(route.page)
  if (entry === undefined) {
    const home = h(
      'a',
      { class: 'button', href: linkTo(route, { page: 'overview' }) },
      'Go to the overview',
    )
    return page({ title: 'Not found', lead: `There is no page "${route.page}".` }, home)
  }
  const content = id === '' ? entry.list : (entry.one ?? entry.list)
  // The cluster page must not wait for the namespace, which may be unreadable during an outage.
  const waits = namespace !== 'default' && entry.page !== 'cluster'
  const key = [namespace, entry.page, id, displayZone()].join(' ')
  return h(
    InNamespace,
    { namespace, seesCluster: session.may('VIEWER'), waits },
    h(content, { key, route, session }),
  )
}
