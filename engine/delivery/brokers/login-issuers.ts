// Exchanges an OAuth client or an AWS role for the token or keys that a broker takes. This runs in
// the driver's thread, which loads each library only when a connection needs it.

import type { Clock } from '#base/clock'
import { type AwsLogin, fetchAwsKeys } from '#engine/kernel/aws-keys'
import type { Expiring } from '#engine/kernel/renewing-secret'
import { createAddressGuard } from '../address-guard.ts'
import { resolveName } from '../names/resolver.ts'
import type { OauthClient } from '../webhook/oauth-tokens.ts'
import type { BrokerCredential } from './broker-login.ts'
import { toConnectError } from './driver-support.ts'

type Exchanged = Extract<BrokerCredential, { readonly type: 'oauth' | 'awsRole' | 'msk' }>
type Issued = Expiring<BrokerCredential>

export function needsIssuer(credential: BrokerCredential | undefined): credential is Exchanged {
  const type = credential?.type
  return type === 'oauth' || type === 'awsRole' || type === 'msk'
}

export async function issueLogin(
  credential: Exchanged,
  allowNetworks: readonly string[],
  clock: Clock,
): Promise<Issued> {
  if (credential.type === 'oauth') return await fetchBearerToken(credential, allowNetworks)
  if (credential.type === 'msk') return await signMskToken(credential, clock)
  const { value, lifetimeMs } = await fetchAwsKeys(credential, clock)
  return { value: { type: 'aws', region: credential.region, ...value }, lifetimeMs }
}

/** A tenant chooses the token's URL, so it passes the same guard as a webhook's (EGRESS-1). */
async function fetchBearerToken(client: OauthClient, networks: readonly string[]): Promise<Issued> {
  const { createConnector } = await import('../webhook/connector.ts')
  const { fetchToken } = await import('../webhook/oauth-tokens.ts')
  const guard = createAddressGuard(networks)
  const { connect } = createConnector({ guard, resolve: resolveName })
  const answer = await fetchToken(client, connect).catch((error: unknown) => {
    throw toConnectError(error, `the token server ${new URL(client.tokenUrl).host}`)
  })
  if ('error' in answer) throw new Error(answer.error)
  return { value: { type: 'bearer', token: answer.token }, lifetimeMs: answer.lifetimeMs }
}

/** MSK takes a signed URL as the token of SASL/OAUTHBEARER. */
async function signMskToken(login: AwsLogin, clock: Clock): Promise<Issued> {
  const { default: signer } = await import('aws-msk-iam-sasl-signer-js')
  const keys = await fetchAwsKeys(login, clock)
  // The signer is not told when the keys expire, because it would write a fraction of a second
  // into X-Amz-Expires, which has to be an integer.
  const { token, expiryTime } = await signer.generateAuthTokenFromCredentialsProvider({
    region: login.region,
    awsCredentialsProvider: async () => keys.value,
  })
  const lifetimeMs = Math.min(keys.lifetimeMs, expiryTime - clock.wallMs())
  return { value: { type: 'bearer', token }, lifetimeMs }
}
