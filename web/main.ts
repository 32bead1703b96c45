// The dashboard that every node serves on its admin port: the page frame, navigation and sign-in.

import { type ComponentChildren, h, render } from 'preact'
import { useCallback, useEffect, useState } from 'preact/hooks'
import { apiKey, keyChanges, leave, shareKey, storeKey } from './api-key.ts'
import { ApiError, apiEvents, get } from './api.ts'
import { clusterBanner, health, InNamespace, useStatus } from './banner.ts'
import { errorAlert, loading } from './controls.ts'
import { forgetDrafts } from './form.ts'
import { clearCache, useEvent, useLive } from './live.ts'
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
  readonly list: (props: PageProps) => ComponentChildren
  readonly one?: (props: PageProps) => ComponentChildren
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

function App(): ComponentChildren {
  const route = useRoute()
  const [session, setSession] = useState<Session>()
  const [error, setError] = useState<ApiError>()
  const open = useCallback(() => {
    const key = apiKey()
    openSession().then(
      (opened) => {
        // Another tab may have shared a key meanwhile; that one is checked next.
        if (key !== apiKey()) return
        clearCache()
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
        setError(isKnown ? reason : new ApiError('UNAVAILABLE', 'This node is unreachable.'))
      },
    )
  }, [])
  useEffect(open, [open])
  useEvent(keyChanges, 'change', open)
  useEvent(apiEvents, 'unauthenticated', () =>
    setError(new ApiError('UNAUTHENTICATED', 'This API key is no longer valid.')),
  )
  useEffect(() => {
    document.title = `${route.id || (pages[route.page] ?? home).title} · schedd`
  }, [route])
  if (error?.status === 'UNAUTHENTICATED') return h(SignIn, { open, error })
  if (error !== undefined) {
    return h(
      'main',
      { class: 'alone' },
      errorAlert(error),
      h('button', { onClick: open }, 'Try again'),
    )
  }
  if (session === undefined) return h('main', { class: 'alone' }, loading())
  const signOut = (): void => {
    leave()
    setSession(undefined)
    open()
  }
  return h(Frame, { route, session, signOut })
}

function Frame(props: PageProps & { readonly signOut: () => void }): ComponentChildren {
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

function contentOf(route: Route, session: Session): ComponentChildren {
  const { namespace } = route
  if (!session.sees(namespace)) {
    const others = session.namespaces.map((name) =>
      h('a', { key: name, class: 'button', href: linkTo(route, { namespace: name }) }, name),
    )
    return h(
      'div',
      { class: 'page' },
      h('p', { class: 'trouble', role: 'alert' }, `This key has no access to "${namespace}".`),
      others.length === 0 ? null : h('p', { class: 'actions' }, 'Available namespaces:', others),
    )
  }
  const page = pages[route.page] ?? home
  const content = route.id === '' ? page.list : (page.one ?? page.list)
  return h(
    InNamespace,
    { namespace, seesCluster: session.may('VIEWER') },
    h(content, { key: `${route.page} ${route.id}`, route, session }),
  )
}

function Side(
  props: PageProps & { readonly signOut: () => void; readonly health: ComponentChildren },
): ComponentChildren {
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

function NamespaceChoice({ route, session }: PageProps): ComponentChildren {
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

function SignIn(props: { readonly open: () => void; readonly error: ApiError }): ComponentChildren {
  const { open, error } = props
  const [key, setKey] = useState('')
  const submit = (event: Event): void => {
    event.preventDefault()
    storeKey(key.trim())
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
      apiKey() === '' ? null : errorAlert(error),
    ),
    h('p', { class: 'note' }, 'The key is forgotten when you close the last tab of this page.'),
  )
}

render(h(App, {}), document.body)
