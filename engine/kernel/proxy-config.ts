// The setting that names an HTTP proxy for outgoing requests.

import { z } from 'zod'

/** The setting is marked as a secret, since the URL may hold the proxy's password. */
export const proxySchema = z
  .string()
  .refine(isProxy, 'must be http:// or https://, a host and a port, such as http://proxy:3128')
  .optional()
  .meta({ isSecret: true })

function isProxy(text: string): boolean {
  const url = URL.parse(text)
  if (url === null || !/^https?:$/.test(url.protocol)) return false
  return url.pathname === '/' && url.search === '' && url.hash === ''
}
