// Code that the broker drivers share: TLS options, connection errors and batching.

import { isIP } from 'node:net'
import type { ConnectionOptions } from 'node:tls'
import { classifyNetworkError } from '../failures.ts'
import { startAnswerTimeout } from './answer-timeout.ts'
import {
  OpenError,
  type OutgoingMessage,
  type PublisherOptions,
  type Receipt,
  alreadyReportedError,
} from './publisher.ts'

/**
 * Builds the TLS options. The certificate is checked against the host name, although the driver
 * connects to an IP address.
 */
export function buildTlsOptions({
  endpoint,
  credential,
  options,
}: PublisherOptions): ConnectionOptions {
  const own = credential?.type === 'tls' ? credential : undefined
  const ca = own?.caPem || options['ca']
  return {
    ...(isIP(endpoint.host) === 0 ? { servername: endpoint.host } : {}),
    ...(own === undefined ? {} : { cert: own.certificatePem, key: own.privateKeyPem }),
    // Without an explicit CA, the CAs of the process apply, including NODE_EXTRA_CA_CERTS.
    ...(ca === undefined ? {} : { ca }),
  }
}

/** Builds the error for a broker that rejected the credential or denied it permission. */
export function toAccessDeniedError(place: string, why: string, cause: unknown): OpenError {
  return new OpenError('CONFIGURATION', `${place} denied access (${why})`, cause)
}

/** Builds the error for a broker that is starting, overloaded or otherwise unable to store. */
export function toNotReadyError(place: string, why: string, cause: unknown): OpenError {
  return new OpenError('CONNECT', `${place} is not ready (${why})`, cause)
}

/**
 * Settles like `opening`, or rejects when the time has passed. A library's own timeout often covers
 * only the TCP handshake, which the kernel completes even if the server hangs.
 */
export function limitOpening<T>(opening: Promise<T>, timeoutMs: number): Promise<T> {
  return new Promise((resolve, reject) => {
    const cancelTimeout = startAnswerTimeout(timeoutMs, () => {
      reject(Object.assign(new Error(`no answer within ${timeoutMs} ms`), { code: 'ETIMEDOUT' }))
    })
    opening.finally(cancelTimeout).then(resolve, reject)
  })
}

/** Builds the error for a failed connection, classified and worded as for a webhook. */
export function toConnectError(error: unknown, place: string): OpenError {
  const cause = error instanceof Error ? error : new Error(String(error))
  const failure = classifyNetworkError(findRootCause(cause), { place, wasSent: false })
  return new OpenError(failure.kind, failure.error.replace(/^never sent: /, ''), cause)
}

/** Returns the innermost cause, because client libraries wrap the informative error. */
function findRootCause(error: Error): Error {
  let root = error
  for (let depth = 0; depth < 5 && root.cause instanceof Error; depth += 1) root = root.cause
  return root
}

/** A message that waits in its driver to be batched. */
export interface BufferedMessage {
  readonly message: OutgoingMessage
  readonly bytes: number
  readonly resolve: (receipt: Receipt) => void
  readonly reject: (error: unknown) => void
}

/**
 * Removes and returns the next batch. A message larger than `bytesMax` forms a batch by itself,
 * because the broker may still accept it.
 */
export function takeBatch<T extends BufferedMessage>(
  waiting: T[],
  countMax: number,
  bytesMax: number,
): T[] {
  let bytes = 0
  const end = waiting.findIndex((entry, i) => {
    bytes += entry.bytes
    return i === countMax || bytes > bytesMax
  })
  return waiting.splice(0, end === -1 ? waiting.length : Math.max(end, 1))
}

export function ignore(): void {}

/**
 * Marks a message as sent, and must be called right before its batch is sent (BROKER-10). If the
 * message may no longer be sent, it rejects the message's promise and returns false.
 */
export function markSentOrReject({ message, reject }: BufferedMessage): boolean {
  const isLeaving = message.tryLeave()
  if (!isLeaving) reject(alreadyReportedError())
  return isLeaving
}

export function codeOf(error: unknown): string {
  const code = error instanceof Error && 'code' in error ? error.code : undefined
  return typeof code === 'string' ? code : ''
}

export function asBuffer(bytes: Uint8Array): Buffer {
  return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength)
}
