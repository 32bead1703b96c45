// What the drivers do alike.
// Owns: TLS by a connection's option `ca` and its credential, and what is said of a broker that can
// not be reached, and of a message that nobody waits for.

import { isIP } from 'node:net'
import type { ConnectionOptions } from 'node:tls'
import { failureOf } from '../failures.ts'
import { OpenError, type OutgoingMessage, type PublisherOptions, unwanted } from './publisher.ts'

/** The name is checked, though the address is connected to. */
export function tlsOptions({
  endpoint,
  credential,
  options,
}: Pick<PublisherOptions, 'endpoint' | 'credential' | 'options'>): ConnectionOptions {
  const own = credential?.type === 'tls' ? credential : undefined
  const ca = own?.caPem || options['ca']
  return {
    ...(isIP(endpoint.host) === 0 ? { servername: endpoint.host } : {}),
    ...(own === undefined ? {} : { cert: own.certificatePem, key: own.privateKeyPem }),
    // Without one the authorities of the process hold, and NODE_EXTRA_CA_CERTS.
    ...(ca === undefined ? {} : { ca }),
  }
}

/** As a webhook's connection would tell it. */
export function unreachable(error: unknown, place: string): OpenError {
  const cause = error instanceof Error ? error : new Error(String(error))
  const failure = failureOf(rootOf(cause), { place, wasSent: false })
  return new OpenError(failure.kind, failure.error.replace(/^never sent: /, ''), cause)
}

/** Libraries wrap the error that says something. */
function rootOf(error: Error): Error {
  let root = error
  for (let depth = 0; depth < 5 && root.cause instanceof Error; depth += 1) root = root.cause
  return root
}

/** A message that waits in its driver for others. */
export interface Held {
  readonly message: OutgoingMessage
  readonly reject: (error: unknown) => void
}

/** Asked of each message of a batch right before it is sent (BROKER-10); false: it was told so. */
export function mayLeave({ message, reject }: Held): boolean {
  const isLeaving = message.tryLeave()
  if (!isLeaving) reject(unwanted())
  return isLeaving
}

export function codeOf(error: unknown): string {
  const code = error instanceof Error && 'code' in error ? error.code : undefined
  return typeof code === 'string' ? code : ''
}

export function asBuffer(bytes: Uint8Array): Buffer {
  return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength)
}
