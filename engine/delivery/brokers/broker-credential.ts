// A credential of the namespace, for a broker.
// Owns: which of them prove anything to a broker, and to which hosts they may be sent.

import type { SecretSource } from '#engine/catalog/secrets/secret-source'
import { isWithin } from '../webhook/authentication.ts'
import { type BrokerCredential, messageOf } from './publisher.ts'

/** Or, as a string, why it can not be used. */
export function brokerCredential(
  secrets: Pick<SecretSource, 'credential'>,
  { namespace, id }: { readonly namespace: string; readonly id: string },
  hosts: readonly string[],
): BrokerCredential | string {
  let opened: ReturnType<SecretSource['credential']>
  try {
    opened = secrets.credential(namespace, id)
  } catch (error) {
    return `the credential ${id} can not be opened (${messageOf(error)})`
  }
  if (opened === undefined) return `there is no credential ${id} in namespace ${namespace}`
  const { material, allowedHosts } = opened
  const isAllowed = (host: string): boolean =>
    allowedHosts.some((allowed) => isWithin(host.toLowerCase(), allowed))
  const foreign = allowedHosts.length === 0 ? undefined : hosts.find((host) => !isAllowed(host))
  if (foreign !== undefined) return `the credential ${id} must not be sent to ${foreign}`
  if (material.type === 'oauth' || material.type === 'header') {
    return `the credential ${id} is of the kind ${material.type}, which no broker takes`
  }
  return material
}
