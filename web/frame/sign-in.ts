// Shows the dashboard to authenticated users, and the sign-in page to everyone else.

import { type ComponentChildren, h } from 'preact'
import { useCallback, useEffect, useRef, useState } from 'preact/hooks'
import { ApiError, apiEvents } from '../api/api.ts'
import {
  hasSession,
  leaveForProvider,
  returnFromProvider,
  sessionEvents,
  signInWithKey,
  signOut,
} from '../api/browser-session.ts'
import { commandLine, loading } from '../controls/controls.ts'
import { forgetKeptInput } from '../browser/kept-input.ts'
import { forgetDrafts } from '../controls/form.ts'
import { lastNamespace } from '../api/last-namespace.ts'
import { clearCache, useEvent } from '../api/live.ts'
import { linkTo, parseRoute } from '../browser/route.ts'
import { schedctl } from '../text/schedctl.ts'
import { openSession, type Session, signInOptions } from '../api/session.ts'
import { capitalized } from '../text/wording.ts'

/** The polling interval while the node is unreachable or the user has no role. */
const askEveryMs = 2_000
/** The polling interval that picks up changes to a signed-in user's roles. */
const rolesEveryMs = 30_000

type State =
  | { readonly type: 'unknown' }
  | { readonly type: 'unreachable'; readonly problem: string }
  | { readonly type: 'out'; readonly provider: string | undefined }
  | { readonly type: 'in'; readonly session: Session }

export function SignedIn(props: {
  /** Renders the dashboard. `leave` signs the user out, and is undefined if there is no session. */
  readonly frame: (session: Session, leave: (() => void) | undefined) => ComponentChildren
}): ComponentChildren {
  const { state, problem, setProblem, reopen } = useSessionState()
  const leave = (): void => {
    signOut()
    reopen()
  }
  if (state.type === 'unknown') return h('main', { class: 'alone' }, loading())
  if (state.type === 'unreachable')
    return renderStandalonePage('No connection', alert(state.problem))
  if (state.type === 'out') {
    return h(SignInPage, { provider: state.provider, problem, setProblem, done: reopen })
  }
  if (!state.session.seesAnything) return renderNoRolePage(state.session, leave)
  return props.frame(state.session, hasSession() ? leave : undefined)
}

function useSessionState() {
  const [state, setState] = useState<State>({ type: 'unknown' })
  const [problem, setProblem] = useState('')
  const newest = useRef<Promise<State>>(undefined)
  const ask = useCallback(async (): Promise<void> => {
    const own = (newest.current = fetchSessionState())
    const next = await own
    // Discard this response if a newer request has started, for example after a sign-in or
    // sign-out.
    if (own !== newest.current) return
    newest.current = undefined
    if (next.type === 'in') enterOwnNamespace(next.session)
    // Stay signed in during an outage. The pages keep their data and report the outage themselves.
    setState((before) => (next.type === 'unreachable' && before.type === 'in' ? before : next))
  }, [])
  const reopen = useCallback((): void => {
    setProblem('')
    setState({ type: 'unknown' })
    void ask()
  }, [ask])
  useEffect(() => {
    void returnFromProvider()
      .catch((error: unknown) => setProblem(formatError(error)))
      .then(ask)
  }, [ask])
  const isIn = state.type === 'in'
  useEffect(() => {
    // Discard cached data and drafts, because the next user may have different roles.
    if (!isIn) for (const forget of [clearCache, forgetDrafts, forgetKeptInput]) forget()
  }, [isIn])
  useEffect(() => {
    if (state.type === 'unknown' || state.type === 'out') return
    const isWaiting = state.type === 'unreachable' || !state.session.seesAnything
    const timer = setInterval(() => void ask(), isWaiting ? askEveryMs : rolesEveryMs)
    return () => clearInterval(timer)
  }, [state, ask])
  useEvent(sessionEvents, 'change', reopen)
  useEvent(sessionEvents, 'end', (event?: Event) => {
    const reason = (event as CustomEvent<string>).detail
    setProblem(`You were signed out: ${reason}.`)
  })
  // Check the session after a 401, unless a check is running. Its own 401 would cause a loop.
  useEvent(apiEvents, 'unauthenticated', () => isIn && newest.current === undefined && ask())
  return { state, problem, setProblem, reopen }
}

async function fetchSessionState(): Promise<State> {
  try {
    const options = await signInOptions()
    return await openSession(options).then(
      (session): State => ({ type: 'in', session }),
      (error: unknown): State => {
        if (!(error instanceof ApiError) || error.status !== 'UNAUTHENTICATED') throw error
        return { type: 'out', provider: options.provider }
      },
    )
  } catch (error) {
    return { type: 'unreachable', problem: `${formatError(error)} Trying again …` }
  }
}

/** Redirects to a namespace that the user can see, unless the URL already names a namespace. */
function enterOwnNamespace(session: Session): void {
  const home = parseRoute('')
  const choices = [lastNamespace ?? home.namespace, home.namespace, ...session.namespaces]
  const own = choices.find((name) => session.sees(name)) ?? home.namespace
  if (location.hash.length > '#/'.length || own === home.namespace) return
  location.replace(linkTo(home, { namespace: own }))
}

function formatError(error: unknown): string {
  // `fetch` reports a network failure as a TypeError.
  if (error instanceof TypeError) return 'This node is unreachable.'
  const { message } = error as Error
  return `${capitalized(message)}.`
}

const alert = (text: string): ComponentChildren =>
  text !== '' && h('p', { class: 'trouble', role: 'alert' }, text)

function renderStandalonePage(title: string, ...content: ComponentChildren[]): ComponentChildren {
  const logo = h('img', { src: 'ui/icon.svg', alt: '' })
  return h('main', { class: 'alone sign-in' }, logo, h('h1', null, title), ...content)
}

function renderNoRolePage({ actor }: Session, leave: () => void): ComponentChildren {
  const [, kind, name = ''] = /^(\w+)\/(.*)$/s.exec(actor) ?? []
  const grant = { grant: 'default=viewer' }
  return renderStandalonePage(
    'No role yet',
    h('p', null, 'You are signed in as ', h('strong', null, name), ', who may not view anything.'),
    h('p', null, 'An admin can give you a role in Settings, or with this command:'),
    commandLine(schedctl(kind === 'key' ? 'key update' : 'subject set', [name], grant)),
    hasSession() && h('button', { onClick: leave }, 'Sign out'),
  )
}

function SignInPage(props: {
  readonly provider: string | undefined
  readonly problem: string
  readonly setProblem: (problem: string) => void
  readonly done: () => void
}): ComponentChildren {
  const { provider, problem, setProblem, done } = props
  const [key, setKey] = useState('')
  useEffect(() => void (document.title = 'Sign in · schedd'), [])
  const fail = (error: unknown): void => setProblem(formatError(error))
  const onSubmit = (event: Event): void => {
    event.preventDefault()
    if (key.trim() === '') setProblem('Enter an API key.')
    else signInWithKey(key.trim()).then(done, fail)
  }
  const toProvider = (): void => void leaveForProvider().catch(fail)
  const field = h('input', {
    type: 'password',
    autoComplete: 'current-password',
    placeholder: 'schedd_…',
    value: key,
    autofocus: provider === undefined,
    onInput: ({ currentTarget }) => setKey(currentTarget.value),
  })
  return renderStandalonePage(
    'Sign in to schedd',
    alert(problem),
    provider !== undefined && [
      h('button', { class: 'main', onClick: toProvider }, `Sign in with ${provider}`),
      h('p', { class: 'or' }, 'or'),
    ],
    h(
      'form',
      { onSubmit },
      h('label', null, h('span', null, 'API key'), field),
      h('button', { class: provider === undefined ? 'main' : '' }, 'Sign in'),
    ),
    h('p', { class: 'note' }, 'An admin creates keys in Settings, or with "schedctl key create".'),
  )
}
