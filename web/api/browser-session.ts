// Manages this browser's sign-in session. A request needs both an HttpOnly cookie and a random
// secret from localStorage, which all tabs share, so neither is of use alone (ACCESS-7). The API
// key itself is never stored. "The provider" is the identity provider for single sign-on.

import { basePath, toBrowserPath, toStorageKey } from '../browser/base-path.ts'

const secretHeader = 'schedd-session'
const secretItem = toStorageKey('session')
const visitItem = toStorageKey('visit')

/** Fires `change` when another tab signs in or out, and `end` when the cluster ends the session. */
export const sessionEvents = new EventTarget()

export const hasSession = (): boolean => localStorage.getItem(secretItem) !== null

/**
 * Calls `fetch` with the session's secret. If the session has expired, this renews it and repeats
 * the request.
 */
export async function fetchSignedIn(nodePath: string, init: RequestInit): Promise<Response> {
  const at = toBrowserPath(nodePath)
  const secret = localStorage.getItem(secretItem)
  if (secret === null) return await fetch(at, init)
  const headers = new Headers(init.headers)
  headers.set(secretHeader, secret)
  const response = await fetch(at, { ...init, headers })
  if (response.status !== 401) return response
  // A refused call has changed nothing, so it is safe to repeat.
  const renewal = await renew(secret)
  return renewal.ok ? await fetch(at, { ...init, headers }) : renewal.clone()
}

export async function signInWithKey(key: string): Promise<void> {
  const secret = newSecret()
  await parseAuthResponse(await postAuthStep('key', secret, { key }))
  replaceSessionSecret(secret)
}

/** The state that a tab saves while it is redirected to the identity provider. */
interface PendingSignIn {
  readonly secret: string
  readonly ticket: string
  /** The URL fragment of the page to return to after the sign-in. */
  readonly hash: string
}

export async function leaveForProvider(): Promise<void> {
  const secret = newSecret()
  const { url = '', ticket = '' } = await parseAuthResponse(await postAuthStep('leave', secret))
  const visit: PendingSignIn = { secret, ticket, hash: location.hash }
  sessionStorage.setItem(visitItem, JSON.stringify(visit))
  location.assign(url)
}

/** Completes the sign-in if the provider has just sent the browser back. */
export async function returnFromProvider(): Promise<void> {
  const query = location.search
  if (!new URLSearchParams(query).has('state')) return
  const visit = JSON.parse(sessionStorage.getItem(visitItem) ?? 'null') as PendingSignIn | null
  sessionStorage.removeItem(visitItem)
  // Remove the authorization code from the URL and the browser's history.
  history.replaceState(null, '', location.pathname)
  if (visit === null) throw new Error('this sign-in was not begun in this tab')
  if (visit.hash !== '') location.replace(visit.hash)
  await parseAuthResponse(
    await postAuthStep('return', visit.secret, { ticket: visit.ticket, query }),
  )
  replaceSessionSecret(visit.secret)
}

/**
 * Signs out. This works even if the node is down, because the cookie is useless once the secret is
 * deleted.
 */
export function signOut(): void {
  const secret = localStorage.getItem(secretItem)
  localStorage.removeItem(secretItem)
  if (secret !== null) postAuthStep('sign-out', secret).catch(() => {})
}

function replaceSessionSecret(secret: string): void {
  const before = localStorage.getItem(secretItem)
  localStorage.setItem(secretItem, secret)
  if (before !== null) postAuthStep('sign-out', before).catch(() => {})
}

let renewing: Promise<Response> | undefined

/**
 * Renews the session. Only one renewal runs at a time, because a provider that sees the same
 * refresh token twice may conclude that it was stolen.
 */
function renew(secret: string): Promise<Response> {
  const once = async (): Promise<Response> => {
    const response = await postAuthStep('renew', secret)
    if (response.status === 401 && localStorage.getItem(secretItem) === secret) {
      signOut()
      sessionEvents.dispatchEvent(
        new CustomEvent('end', { detail: await readErrorMessage(response) }),
      )
    }
    return response
  }
  // Locks span all tabs, but browsers have them only over TLS and on localhost.
  const locked = () => ('locks' in navigator ? navigator.locks.request(secretItem, once) : once())
  renewing ??= locked().finally(() => (renewing = undefined))
  return renewing
}

function postAuthStep(name: string, secret: string, fields: object = {}): Promise<Response> {
  const headers = { 'content-type': 'application/json', [secretHeader]: secret }
  const body = JSON.stringify({ ...fields, origin: location.origin, basePath })
  return fetch(toBrowserPath(`/auth/${name}`), { method: 'POST', headers, body })
}

async function parseAuthResponse(response: Response): Promise<Readonly<Record<string, string>>> {
  if (!response.ok) throw new Error(await readErrorMessage(response))
  return (await response.json()) as Record<string, string>
}

async function readErrorMessage(response: Response): Promise<string> {
  const body = (await response
    .clone()
    .json()
    .catch(() => ({}))) as { readonly error?: { readonly message?: string } }
  return body.error?.message ?? `the node answered ${response.status}`
}

function newSecret(): string {
  const bytes = crypto.getRandomValues(new Uint8Array(32))
  return [...bytes].map((byte) => byte.toString(16).padStart(2, '0')).join('')
}

addEventListener('storage', ({ key }) => {
  // A null key means that the whole storage was cleared.
  if (key === secretItem || key === null) sessionEvents.dispatchEvent(new Event('change'))
})
