// A stand-in on loopback for the two services that issue AWS keys: EC2's metadata service and STS.

import { text } from 'node:stream/consumers'
import type { TestContext } from 'node:test'
import { httpServer } from '#engine/delivery/testing/test-servers'
import { checkSigningTime } from './aws-clock.ts'

export const keyLifetimeMs = 3_600_000

export interface AwsIdentity {
  /**
   * The variables that point every source of the SDK's default chain at this server, or at nothing.
   * Each process that may use a role must have them, or it would ask the real metadata address.
   */
  readonly env: Readonly<Record<string, string>>
  /** The parameters of each call to STS, with the id of the key that signed it as `signer`. */
  readonly stsCalls: Record<string, string>[]
  readonly connectionCount: () => number
  /** While this is set, STS refuses every call with it. */
  refusal: string | undefined
  clockAheadMs: number
}

/** STS issues the key `role-N` with the session token `token-N` in its Nth call. */
export async function startAwsIdentity(
  t: TestContext,
  nodeKey = { id: 'node', secret: 'secret', token: 'node-token' },
): Promise<AwsIdentity> {
  const server = await httpServer(t, (request, response) => {
    const { url = '', headers } = request
    const Expiration = new Date(Date.now() + identity.clockAheadMs + keyLifetimeMs).toISOString()
    const { id: AccessKeyId, secret: SecretAccessKey, token: Token } = nodeKey
    void text(request).then(
      (body) => {
        if (url.endsWith('/machine')) {
          return response.end(JSON.stringify({ AccessKeyId, SecretAccessKey, Token, Expiration }))
        }
        if (url.startsWith('/latest/')) return response.end('machine')
        const call = Object.fromEntries(new URLSearchParams(body))
        const [, signer = ''] = /Credential=([^/]+)/.exec(headers.authorization ?? '') ?? []
        const count = identity.stsCalls.push({ ...call, signer })
        if (!checkSigningTime(request, response, identity.clockAheadMs)) {
          const error = { Code: 'SignatureDoesNotMatch', Message: 'Signature expired' }
          return response.writeHead(403).end(toXml({ ErrorResponse: { Error: error } }))
        }
        if (identity.refusal !== undefined) {
          const error = { Code: 'AccessDenied', Message: identity.refusal }
          return response.writeHead(403).end(toXml({ ErrorResponse: { Error: error } }))
        }
        const issued = { AccessKeyId: `role-${count}`, SessionToken: `token-${count}` }
        const result = { Credentials: { ...issued, SecretAccessKey: 'secret', Expiration } }
        const action = call['Action']
        return response.end(toXml({ [`${action}Response`]: { [`${action}Result`]: result } }))
      },
      () => {},
    )
  })
  const inherited = Object.keys(process.env).filter((name) => name.startsWith('AWS_'))
  const env = {
    ...Object.fromEntries(inherited.map((name) => [name, ''])),
    AWS_CONFIG_FILE: '/dev/null',
    AWS_SHARED_CREDENTIALS_FILE: '/dev/null',
    AWS_EC2_METADATA_SERVICE_ENDPOINT: server.url,
    AWS_ENDPOINT_URL_STS: server.url,
  }
  const connectionCount = server.accepted
  const identity: AwsIdentity = {
    env,
    stsCalls: [],
    connectionCount,
    refusal: undefined,
    clockAheadMs: 0,
  }
  return identity
}

function toXml(content: object | string): string {
  if (typeof content === 'string') return content
  return Object.entries(content)
    .map(([name, inner]: [string, object | string]) => `<${name}>${toXml(inner)}</${name}>`)
    .join('')
}
