// Turns a connection's credential into the NATS library's login options.

import type { ConnectionOptions } from '@nats-io/transport-node'
import type { PublisherOptions } from './publisher.ts'

export function buildNatsLogin(
  _library: typeof import('@nats-io/transport-node'),
  { credential }: PublisherOptions,
): Pick<ConnectionOptions, 'user' | 'pass' | 'token' | 'authenticator'> {
  if (credential?.type === 'basic') return { user: credential.username, pass: credential.password }
  if (credential?.type === 'bearer') return { token: credential.token }
  return {}
}
