// Webhook authentication: selects a request's signing keys and credential.
//   EGRESS-5. A credential with a list of allowed hosts is sent only to those hosts.

import type {
  CredentialMaterial,
  DecryptedCredential,
  SecretSource,
} from '#engine/catalog/secrets/secret-source'
import type { SigningKey } from '#engine/catalog/secrets/signing-key'
import { joinKey } from '#engine/machine/qualified-name'
import type { ExpectedWebhook } from '../attempt.ts'
import type { Destination } from './destination.ts'

/** The signing secret of tasks that name none, if it exists. */
export const defaultSecret = 'default'

export interface RequestAuth {
  readonly keys: readonly SigningKey[]
  readonly credential: DecryptedCredential | undefined
}

const noKeys: readonly SigningKey[] = []
const noAuth: RequestAuth = { keys: noKeys, credential: undefined }

/**
 * Returns the signing keys and credential for a request, or the reason why it cannot be sent. An
 * operator can fix such a cause, so the failure is retryable.
 */
export function resolveRequestAuth(
  secrets: SecretSource | undefined,
  attempt: ExpectedWebhook,
  destination: Destination,
): RequestAuth | string {
  if (secrets === undefined) return noAuth
  const { namespace, webhook } = attempt
  try {
    const keys =
      webhook.unsigned === true
        ? noKeys
        : findSigningKeys(secrets, namespace, webhook.signingSecret)
    if (typeof keys === 'string') return keys
    const name = webhook.credential ?? ''
    if (name === '') return keys.length === 0 ? noAuth : { keys, credential: undefined }
    const credential = secrets.credential(namespace, name)
    if (credential === undefined) return `there is no credential ${joinKey(namespace, name)}`
    const refusal = explainUnusableCredential(credential, destination)
    return refusal === ''
      ? { keys, credential }
      : `credential ${joinKey(namespace, name)} ${refusal}`
  } catch (error) {
    return error instanceof Error ? error.message : String(error)
  }
}

function findSigningKeys(
  secrets: SecretSource,
  namespace: string,
  name = '',
): readonly SigningKey[] | string {
  const keys = secrets.signingKeys(namespace, name === '' ? defaultSecret : name)
  if (keys !== undefined) return keys
  return name === '' ? noKeys : `there is no webhook secret ${joinKey(namespace, name)}`
}

function explainUnusableCredential(
  { allowedHosts, material }: DecryptedCredential,
  { host, origin }: Destination,
): string {
  if (
    allowedHosts.length > 0 &&
    !allowedHosts.some((allowed) => matchesHostPattern(host, allowed))
  ) {
    return `must not be sent to ${host}: its allowed_hosts are ${allowedHosts.join(', ')}`
  }
  if (material.type === 'aws') return 'is an AWS access key or role, which webhooks cannot use'
  if (material.type === 'nats') return 'is a NATS credentials file, which webhooks cannot use'
  const isPlain = !origin.startsWith('https:')
  if (material.type === 'tls' && isPlain) return 'is a client certificate: the URL has to be https:'
  return ''
}

/**
 * Returns whether a host matches an allowed name. `host` must be in lower case. `*.example.com`
 * matches every name under example.com.
 */
export function matchesHostPattern(host: string, allowed: string): boolean {
  const name = allowed.toLowerCase()
  if (name.startsWith('*.')) return host.endsWith(name.slice(1))
  // A broker's IPv6 address comes without its brackets.
  return host === name || (name.startsWith('[') && host === name.slice(1, -1))
}

/**
 * Returns the header that carries the credential. Returns undefined for OAuth, and for kinds that
 * are not sent as a header.
 */
export function credentialHeader(
  material: CredentialMaterial,
): readonly [name: string, value: string] | undefined {
  if (material.type === 'bearer') return ['authorization', `Bearer ${material.token}`]
  if (material.type === 'header') return [material.name, material.value]
  if (material.type !== 'basic') return undefined
  const pair = Buffer.from(`${material.username}:${material.password}`)
  return ['authorization', `Basic ${pair.toString('base64')}`]
}

/** Sets a header, replacing any headers of that name that the user gave. */
export function setHeader(headers: string[], [name, value]: readonly [string, string]): void {
  const wanted = name.toLowerCase()
  for (let i = headers.length - 2; i >= 0; i -= 2) {
    if (headers[i]?.toLowerCase() === wanted) headers.splice(i, 2)
  }
  headers.push(name, value)
}
