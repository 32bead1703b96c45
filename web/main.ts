// The dashboard: what every node serves on its admin port for people who run tasks or the cluster.
// Owns: the frame of the page, and signing in.  Does not: draw what is in it (pages/).

import { h, render } from 'preact'
import { useCallback, useEffect, useState } from 'preact/hooks'
import { apiKey, keepKey, keyChanges, leave, shareKey } from './api-key.ts'
import { ApiError, get, strangers } from './api.ts'
import { clusterBanner, health, InNamespace, useStatus } from './banner.ts'
import { trouble, waiting } from './controls.ts'
import type { Drawn } from './drawn.ts'
import { forgetDrafts } from './form.ts'
import { forgetAnswers, useLive } from './live.ts'
import { Notices } from './notices.ts'
import { Cluster } from './pages/cluster.ts'
import { DeadLetters } from './pages/dead-letters.ts'
import { Events } from './pages/events.ts'
import { Overview } from './pages/overview.ts'
import { QueuePage, Queues } from './pages/queues.ts'
import { SchedulePage } from './pages/schedule.ts'
import { Schedules } from './pages/schedules.ts'
import { TaskPage } from './pages/task.ts'
import { Tasks } from './pages/tasks.ts'
import { go, linkTo, parseRoute, type Route, useRoute } from './route.ts'
import { openSession, type PageProps, type Session } from './session.ts'

interface Page {
  readonly title: string
  readonly list: (props: PageProps) => Drawn
  readonly one?: (props: PageProps) => Drawn
}

const home: Page = { title: 'Overview', list: Overview }

const pages: Readonly<Record<string, Page>> = {
  overview: home,
  tasks: { title: 'Tasks', list: Tasks, one: TaskPage },
  schedules: { title: 'Schedules', list: Schedules, one: SchedulePage },
  queues: { title: 'Queues', list: Queues, one: QueuePage },
  'dead-letters': { title: 'Dead letters', list: DeadLetters },
  events: { title: 'Events', list: Events },
  cluster: { title: 'Cluster', list: Cluster },
}

function App(): Drawn {
  const route = useRoute()
  const [session, setSession] = useState<Session>()
  const [error, setError] = useState<ApiError>()
  const open = useCallback(() => {
    const key = apiKey()
    openSession().then(
      (opened) => {
        // Another tab may have told a key meanwhile; that one is asked about next.
        if (key !== apiKey()) return
        forgetAnswers()
        forgetDrafts()
        shareKey()
        setError(undefined)
        setSession(opened)
        const [only] = opened.namespaces
        const isAtHome = location.hash.length <= '#/'.length
        if (isAtHome && only !== undefined && !opened.sees(parseRoute('').namespace)) {
          location.replace(linkTo(parseRoute(''), { namespace: only }))
        }
      },
      (reason: unknown) => {
        if (key !== apiKey()) return
        const isKnown = reason instanceof ApiError
        setError(isKnown ? reason : new ApiError('UNAVAILABLE', 'this node does not answer'))
      },
    )
  }, [])
  useEffect(open, [open])
  useEffect(() => {
    keyChanges.addEventListener('change', open)
    return () => keyChanges.removeEventListener('change', open)
  }, [open])
  useEffect(() => {
    const text = 'The cluster does not know this key any more.'
    const refuse = (): void => setError(new ApiError('UNAUTHENTICATED', text))
    strangers.addEventListener('unknown', refuse)
    return () => strangers.removeEventListener('unknown', refuse)
  }, [])
  useEffect(() => {
    document.title = `${route.id || (pages[route.page] ?? home).title} · schedd`
  }, [route])
  if (error?.status === 'UNAUTHENTICATED') return h(SignIn, { open, error })
  if (error !== undefined) {
    return h(
      'main',
      { class: 'alone' },
      trouble(error),
      h('button', { onClick: open }, 'Try again'),
    )
  }
  if (session === undefined) return h('main', { class: 'alone' }, waiting())
  const signOut = (): void => {
    leave()
    setSession(undefined)
    open()
  }
  return h(Frame, { route, session, signOut })
}

function Frame(props: PageProps & { readonly signOut: () => void }): Drawn {
  const { route, session } = props
  const status = useStatus(session)
  return h(
    'div',
    { class: 'frame' },
    h(Side, { ...props, health: health(status, route) }),
    h('main', null, clusterBanner(status, route), contentOf(route, session)),
    h(Notices, {}),
  )
}

function contentOf(route: Route, session: Session): Drawn {
  const { namespace } = route
  if (!session.sees(namespace)) {
    const others = session.namespaces.map((name) =>
      h('a', { key: name, class: 'button', href: linkTo(route, { namespace: name }) }, name),
    )
    return h(
      'div',
      { class: 'page' },
      h('p', { class: 'trouble', role: 'alert' }, `This key shows nothing of "${namespace}".`),
      others.length === 0 ? null : h('p', { class: 'actions' }, 'It is for:', others),
    )
  }
  const page = pages[route.page] ?? home
  const content = route.id === '' ? page.list : (page.one ?? page.list)
  return h(
    InNamespace,
    { namespace },
    h(content, { key: `${route.page} ${route.id}`, route, session }),
  )
}

function Side(props: PageProps & { readonly signOut: () => void; readonly health: Drawn }): Drawn {
  const { route, session, signOut } = props
  const links = Object.entries(pages).map(([page, { title }]) => {
    const isHere = page === route.page
    const look = isHere ? { 'aria-current': 'page' as const } : {}
    return h('a', { key: page, href: linkTo(route, { page }), ...look }, title)
  })
  return h(
    'nav',
    null,
    h('img', { src: '/ui/icon.svg', alt: '' }),
    h('strong', null, 'schedd'),
    props.health,
    h(NamespaceChoice, { route, session }),
    links,
    h('span', { class: 'who' }, session.actor === 'anonymous' ? '' : session.actor),
    apiKey() === '' ? null : h('button', { class: 'quiet', onClick: signOut }, 'Sign out'),
  )
}

function NamespaceChoice({ route, session }: PageProps): Drawn {
  const seesAll = session.may('VIEWER')
  const { value } = useLive('namespaces', 30_000, async (signal) => {
    if (!seesAll) return session.namespaces
    const query = { pageSize: '1000' }
    const { namespaces = [] } = await get<'ListNamespacesResponse'>('/v1/namespaces', query, signal)
    return namespaces.flatMap(({ namespace }) => namespace ?? [])
  })
  const names = [...new Set([route.namespace, ...(value ?? [])])].sort()
  const choose = (event: Event): void => {
    const namespace = (event.currentTarget as HTMLSelectElement).value
    go(route, { namespace })
  }
  const options = names.map((name) => h('option', { key: name, value: name }, name))
  const look = { 'aria-label': 'Namespace', value: route.namespace }
  return h('select', { ...look, onChange: choose }, options)
}

function SignIn(props: { readonly open: () => void; readonly error: ApiError }): Drawn {
  const { open, error } = props
  const [key, setKey] = useState('')
  const submit = (event: Event): void => {
    event.preventDefault()
    keepKey(key.trim())
    open()
  }
  return h(
    'main',
    { class: 'alone' },
    h('img', { src: '/ui/icon.svg', alt: '' }),
    h('h1', null, 'schedd'),
    h(
      'form',
      { onSubmit: submit },
      h(
        'label',
        null,
        h('span', null, 'API key'),
        h('input', {
          type: 'password',
          autoComplete: 'current-password',
          value: key,
          onInput: (event) => setKey(event.currentTarget.value),
        }),
      ),
      h('button', { class: 'main' }, 'Sign in'),
      apiKey() === '' ? null : trouble(error),
    ),
    h(
      'p',
      { class: 'note' },
      'The key is kept in the tabs of this page, until the last one is closed.',
    ),
  )
}

render(h(App, {}), document.body)
