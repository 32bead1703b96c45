// Reads and writes the two parts of a dashboard session in HTTP. The encrypted session is a cookie.
// The page secret, which is needed to decrypt it, is a header that the dashboard's script sets.

import { createHash } from 'node:crypto'
import type { IncomingHttpHeaders } from 'node:http'

/**
 * A page from another origin cannot set this header without a CORS preflight, which the node
 * refuses (HTTP-1).
 */
export const pageSecretHeader = 'schedd-session'
/**
 * Browsers allow 4,096 bytes for a cookie, and nginx allows the same for all of a response's
 * headers together.
 */
export const cookieValueCharsMax = 3_500

const pageSecretForm = /^[0-9a-f]{64}$/

/** Returns the page secret, or undefined if it is missing or is not 32 bytes in hexadecimal. */
export function readPageSecret(headers: IncomingHttpHeaders): string | undefined {
  const secret = headers[pageSecretHeader]
  return typeof secret === 'string' && pageSecretForm.test(secret) ? secret : undefined
}

/** Returns the value of the session cookie, or '' if there is none. */
export function readSessionCookie(headers: IncomingHttpHeaders, pageSecret: string): string {
  const start = `${deriveCookieName(pageSecret)}=`
  const cookies = (headers.cookie ?? '').split(';').map((one) => one.trim())
  return cookies.find((one) => one.startsWith(start))?.slice(start.length) ?? ''
}

export interface Cookie {
  readonly value: string
  /** The cookie's lifetime. A lifetime of 0 deletes the cookie. */
  readonly lifeMs: number
  readonly isSecure: boolean
  /** The dashboard's path. The browser does not send the cookie to other paths of the host. */
  readonly path: string
}

/** Formats the value of a Set-Cookie header. */
export function formatSetCookie(pageSecret: string, cookie: Cookie): string {
  const { value, lifeMs, isSecure, path } = cookie
  const attributes = [
    `Max-Age=${Math.ceil(lifeMs / 1_000)}`,
    `Path=${path}`,
    'HttpOnly',
    'SameSite=Strict',
  ]
  return [
    `${deriveCookieName(pageSecret)}=${value}`,
    ...attributes,
    ...(isSecure ? ['Secure'] : []),
  ].join('; ')
}

/**
 * Derives the cookie's name from the page secret. All ports of a host share their cookies, so with
 * a fixed name, signing in to one cluster would sign the user out of another on that host.
 */
function deriveCookieName(pageSecret: string): string {
  return `schedd-${createHash('sha256').update(pageSecret).digest('hex').slice(0, 8)}`
}
