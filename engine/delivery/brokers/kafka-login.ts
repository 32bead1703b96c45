// Turns a connection's credential into the Kafka library's SASL options.

import type { SASLOptions } from '@platformatic/kafka'
import type { PublisherOptions } from './publisher.ts'

/** Returns undefined if the connection does not use SASL. */
export function buildSaslOptions({
  credential,
  options,
}: PublisherOptions): SASLOptions | undefined {
  if (credential?.type === 'bearer') {
    const pairs = (options['extensions']?.split(',') ?? []).map((pair) => pair.split(/=(.*)/, 2))
    const oauthBearerExtensions = Object.fromEntries(pairs) as Record<string, string>
    return { mechanism: 'OAUTHBEARER', token: credential.token, oauthBearerExtensions }
  }
  if (credential?.type !== 'basic') return undefined
  const mechanism = (options['mechanism'] ?? 'PLAIN') as SASLOptions['mechanism']
  return { mechanism, username: credential.username, password: credential.password }
}
