// Configures the connections of a peer's worker for thousands of HTTPS hosts, as a careful
// application would. They share one TLS context and stay open for a minute, and lookups are cached
// and hold no thread.

import { Resolver } from 'node:dns/promises'
import { readFileSync } from 'node:fs'
import type { LookupFunction } from 'node:net'
import { createSecureContext } from 'node:tls'
import { buildConnector, type Pool } from 'undici'
import { findCertificates } from '../realistic/certificates.ts'
import { customerConcurrency } from '../realistic/customers.ts'

const keepMs = 60_000
/** At a peak's start hundreds of handshakes wait for the CPU, and a timeout would repeat them. */
const connectTimeoutMs = 60_000
/** A dead name holds a worker's slot until its lookup fails. */
const resolver = new Resolver({ timeout: 2_000, tries: 2 })

/** The peers have no limit by key, so each worker's pool gets a share of a customer's limit. */
export function configureCustomerPools(workerCount: number): Pool.Options {
  const { certificateFile, keyFile } = findCertificates()
  const [cert, key] = [readFileSync(certificateFile), readFileSync(keyFile)]
  const answers = new Map<string, Promise<string[]>>()
  const lookup: LookupFunction = (name, _options, done) => {
    if (!answers.has(name)) setTimeout(() => answers.delete(name), keepMs)
    const answer = answers.get(name) ?? resolver.resolve4(name)
    answers.set(name, answer)
    answer.then(
      ([address = '']) => done(null, [{ address, family: 4 }]),
      (error: Error) => done(error, []),
    )
  }
  return {
    connections: Math.ceil(customerConcurrency / workerCount),
    keepAliveTimeout: keepMs,
    connect: buildConnector({
      secureContext: createSecureContext({ cert, key }),
      lookup,
      timeout: connectTimeoutMs,
    }),
  }
}
