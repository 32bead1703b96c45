// `schedctl key create --app`: prepares a namespace for an application, and describes how to reach
// it in the environment variables that the clients of all languages read.

import { resolve } from 'node:path'
import type { Session } from '../session/session.ts'

/** A worker creates its jobs' queues, which needs `admin`. That role does not include `worker`. */
export const listApplicationGrants = (namespace: string): string[] => [
  `${namespace}=admin`,
  `${namespace}=worker`,
]

/** Creates the namespace if it is missing. Returns all variables except the key. */
export async function prepareApplication(
  { call, out, settings }: Session,
  namespace: string,
): Promise<Record<string, string>> {
  const { nodes } = await call('ListNodes', {})
  try {
    await call('CreateNamespace', { namespace: { namespace } })
    out.note(`namespace/${namespace} created`)
  } catch (error) {
    if ((error as { code?: unknown }).code !== 'RESOURCE_EXISTS') throw error
  }
  const { authority, certificate } = settings.origins
  const hasTls =
    authority.value !== '' ||
    certificate.value !== '' ||
    settings.endpoints.some((one) => one.startsWith('https://'))
  const addresses = nodes.map(({ adminAddress }) => adminAddress).filter((one) => one !== '')
  const hasOwnAuthority = authority.value !== '' && authority.value !== 'system'
  if (hasOwnAuthority) out.note(`copy ${authority.value} to the machines of the application`)
  return {
    SCHEDD_ENDPOINTS: addresses.map((one) => `${hasTls ? 'https' : 'http'}://${one}`).join(),
    ...(hasOwnAuthority && { SCHEDD_AUTHORITY: resolve(authority.value) }),
    SCHEDD_NAMESPACE: namespace,
  }
}

/** Quotes only a value that needs it, because `docker run --env-file` would keep the quotes. */
export function formatEnvironment(variables: Readonly<Record<string, string>>): string {
  const quote = (value: string): string =>
    /^[\w.,:/@+[\]-]*$/.test(value) ? value : `'${value.replaceAll("'", `'\\''`)}'`
  return Object.entries(variables)
    .map(([name, value]) => `${name}=${quote(value)}`)
    .join('\n')
}
