// Gets temporary AWS keys from Amazon's SDK, which is loaded at the first use.
//   LOGIN-1. The SDK looks for the machine's own credentials only if the source is 'NODE'.

import type { Clock } from '#base/clock'
import { retryWithServerTime } from './aws-clock.ts'
import type { Expiring } from './renewing-secret.ts'

export interface AwsKeys {
  readonly accessKeyId: string
  readonly secretAccessKey: string
  readonly sessionToken?: string
}

export interface AwsLogin {
  readonly source: AwsKeys | 'NODE'
  /** The role to assume with the source's keys. Without one, they are returned themselves. */
  readonly roleArn?: string | undefined
  readonly externalId?: string | undefined
  /** The name of the assumed role's session, which CloudTrail shows. */
  readonly sessionName: string
  readonly region: string
  readonly stsEndpoint?: string | undefined
}

type Library = typeof import('@aws-sdk/credential-providers')
type DatedKeys = AwsKeys & { readonly expiration?: Date }

const requestTimeoutMs = 10_000
/** The SDK's default of one second is too short for a busy node. */
const metadataTimeoutMs = 5_000
/** Keys without an expiry may come from a file that another program replaces. */
const lifetimeMsDefault = 600_000
/** Keys that seem to have expired are still tried, because our clock may be the one that errs. */
const lifetimeMsMin = 10_000
const sessionNameCharsMax = 64
const reasonCharsMax = 400

export async function fetchAwsKeys(login: AwsLogin, clock: Clock): Promise<Expiring<AwsKeys>> {
  const library = await import('@aws-sdk/credential-providers')
  const source = login.source === 'NODE' ? await fetchNodeKeys(library, login) : login.source
  const keys: DatedKeys = login.roleArn ? await assumeRole(library, login, source) : source
  const { accessKeyId, secretAccessKey, sessionToken = '', expiration } = keys
  const leftMs = Number(expiration) - clock.wallMs()
  const lifetimeMs = Number.isNaN(leftMs) ? lifetimeMsDefault : Math.max(leftMs, lifetimeMsMin)
  return { value: { accessKeyId, secretAccessKey, sessionToken }, lifetimeMs }
}

async function fetchNodeKeys(library: Library, login: AwsLogin): Promise<DatedKeys> {
  try {
    const clientConfig = buildStsOptions(login)
    return await library.fromNodeProviderChain({
      clientConfig,
      ignoreCache: true,
      timeout: metadataTimeoutMs,
    })()
  } catch (error) {
    throw explainFailure("this machine's AWS role is not available", error)
  }
}

async function assumeRole(library: Library, login: AwsLogin, keys: AwsKeys): Promise<DatedKeys> {
  try {
    const assume = library.fromTemporaryCredentials({
      // The SDK writes to the object that it is given.
      masterCredentials: { ...keys },
      params: {
        RoleArn: login.roleArn,
        ExternalId: login.externalId || undefined,
        RoleSessionName: login.sessionName.slice(0, sessionNameCharsMax),
      },
      clientConfig: buildStsOptions(login),
    })
    return await retryWithServerTime(assume)
  } catch (error) {
    throw explainFailure(`the role ${login.roleArn} can not be assumed`, error)
  }
}

function buildStsOptions({ region, stsEndpoint }: AwsLogin) {
  const endpoint = stsEndpoint ?? process.env['AWS_ENDPOINT_URL_STS']
  return {
    region,
    ...(endpoint ? { endpoint } : {}),
    // AWS_ENDPOINT_URL names the server of the backups, which must not receive these requests.
    ignoreConfiguredEndpointUrls: true,
    // The mode `auto`, which the environment could set, would query the metadata service.
    defaultsMode: 'standard',
    maxAttempts: 1,
    requestHandler: {
      requestTimeout: requestTimeoutMs,
      throwOnRequestTimeout: true,
      httpAgent: { keepAlive: false },
      httpsAgent: { keepAlive: false },
    },
  } as const
}

function explainFailure(what: string, cause: unknown): Error {
  // After its first line, an error about a signature quotes the request with its session token.
  const [reason = ''] = String(cause).split('\n')
  return new Error(`${what} (${reason.slice(0, reasonCharsMax)})`, { cause })
}
