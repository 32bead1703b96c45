// Turns a connection's credential into the NATS library's login options.

import type { ConnectionOptions } from '@nats-io/transport-node'
import { parseNatsCredentials } from '#engine/catalog/secrets/nats-credentials'
import { OpenError, type PublisherOptions } from './publisher.ts'

export function buildNatsLogin(
  library: typeof import('@nats-io/transport-node'),
  { credential }: PublisherOptions,
): Pick<ConnectionOptions, 'user' | 'pass' | 'token' | 'authenticator'> {
  if (credential?.type === 'basic') return { user: credential.username, pass: credential.password }
  if (credential?.type === 'bearer') return { token: credential.token }
  if (credential?.type !== 'nats') return {}
  const user = parseNatsCredentials(credential.credentials)
  const seed = Buffer.from(user?.seed ?? '')
  try {
    library.nkeys.fromSeed(seed)
  } catch {
    throw new OpenError('CONFIGURATION', 'the seed in the NATS credentials file is damaged')
  }
  if (user?.jwt === undefined) return { authenticator: library.nkeyAuthenticator(seed) }
  return { authenticator: library.jwtAuthenticator(user.jwt, seed) }
}
