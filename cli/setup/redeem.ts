// Exchanges a join token for the cluster's keys, by calling a node's `/join` endpoint
// (engine/api/cluster/join-route.ts). The token contains a hash of the cluster's CA, called the
// pin.
//   SETUP-2. The token is sent, and keys are accepted, only over a connection that is verified
//       against the one CA that the token pins.

import { once } from 'node:events'
import type { IncomingMessage } from 'node:http'
import { request, type RequestOptions } from 'node:https'
import { setTimeout as sleep } from 'node:timers/promises'
import { connect } from 'node:tls'
import { setupTools } from '#engine'
import { errorMessage, UsageError } from '../process/failure.ts'

const { parseCertificates, claimHeader, hostAndPort, joinPath, computeCertificatePin } = setupTools

const timeoutMs = 30_000
/** Retry long enough for an election, or for a node that has just joined to report its version. */
const retryForMs = 10_000
/** How long a machine that has already joined waits for the node that its token names. */
const lookMs = 5_000
const retryEveryMs = 500
const unauthorized = 401
/**
 * Responses are limited in size, because the first comes from a server that is not verified yet.
 */
const answerCharsMax = 1 << 20

export interface PinnedNode {
  /** The local address of this machine's connection to the node. */
  readonly localAddress: string
  redeem(token: string, claim: string): Promise<setupTools.JoinBundle>
}

export function findPinnedCertificate(
  pem: string,
  { pin }: setupTools.JoinToken,
): string | undefined {
  return parseCertificates(pem)
    .find((certificate) => computeCertificatePin(certificate) === pin)
    ?.toString()
}

export async function findPinnedNode(token: setupTools.JoinToken): Promise<PinnedNode> {
  const { address } = token
  // This request only fetches the CA. The connection is not verified, so it carries no secret, and
  // the CA is trusted only if it matches the token's pin.
  const { body, localAddress } = await requestWithRetries(address, { rejectUnauthorized: false })
  const ca = findPinnedCertificate(String((body as { authority?: unknown }).authority), token)
  if (ca === undefined) {
    throw new UsageError(
      `${address} is not the cluster that the token is for`,
      'it has another CA, so the token was not sent',
      'check the network, or make a new token with "schedd join-token"',
    )
  }
  return {
    localAddress,
    async redeem(text, claim) {
      const headers = { authorization: `Bearer ${text}`, [claimHeader]: claim }
      // Set `rejectUnauthorized` explicitly, so that NODE_TLS_REJECT_UNAUTHORIZED cannot turn it
      // off.
      const options = { method: 'POST', headers, ca, rejectUnauthorized: true }
      return (await requestWithRetries(address, options)).body as setupTools.JoinBundle
    },
  }
}

/**
 * Returns whether the node at the token's address has the certificate of another cluster than the
 * named one. A node that does not answer gives false, since an old token may name a lost machine.
 */
export async function isOfOtherCluster(
  { address }: setupTools.JoinToken,
  cluster: string,
): Promise<boolean> {
  // Nothing is sent, and the answer can only stop the command, so it need not be verified.
  const socket = connect({ ...hostAndPort(address), rejectUnauthorized: false })
  try {
    await once(socket, 'secureConnect', { signal: AbortSignal.timeout(lookMs) })
    const { subjectaltname } = socket.getPeerCertificate()
    return setupTools.parseCertificateNode(subjectaltname, cluster) === undefined
  } catch {
    return false
  } finally {
    socket.destroy()
  }
}

async function requestWithRetries(
  address: string,
  options: RequestOptions,
  untilMs: number = performance.now() + retryForMs,
): Promise<{ readonly body: object; readonly localAddress: string }> {
  const { status, ...answer } = await exchange(address, options).catch((error: unknown) => {
    const remedy = 'check that its node runs and that the firewall lets this machine in'
    throw new UsageError(`${address} does not answer`, errorMessage(error), remedy)
  })
  if (status === 200) return answer
  if (status !== unauthorized && performance.now() < untilMs) {
    await sleep(retryEveryMs)
    return await requestWithRetries(address, options, untilMs)
  }
  const { error } = answer.body as { error?: { message: string } }
  const message = error?.message ?? `it answers with ${status}`
  throw new UsageError(
    `${address} does not let this machine join`,
    message,
    'fix that and run this again',
  )
}

async function exchange(address: string, options: RequestOptions) {
  const signal = AbortSignal.timeout(timeoutMs)
  const sent = request({
    ...hostAndPort(address),
    path: joinPath,
    agent: false,
    signal,
    ...options,
  })
  const [response] = (await once(sent.end(), 'response')) as [IncomingMessage]
  const localAddress = response.socket.localAddress ?? ''
  let text = ''
  for await (const chunk of response.setEncoding('utf8')) {
    text += String(chunk)
    if (text.length > answerCharsMax) throw new Error('its answer is too long')
  }
  const isJson = response.headers['content-type']?.startsWith('application/json') === true
  const body = (isJson ? JSON.parse(text) : {}) as object
  return { status: response.statusCode, body, localAddress }
}
