// Prepares a webhook request: destination, headers, signatures and credential.

import type { Clock } from '#base/clock'
import type { ReportTokens } from '#engine/catalog/secrets/report-tokens'
import type { CredentialMaterial, SecretSource } from '#engine/catalog/secrets/secret-source'
import { memoized } from '#engine/kernel/caches'
import { joinKey } from '#engine/machine/qualified-name'
import type { AttemptReport, ExpectedWebhook, WebhookAttempt } from '../attempt.ts'
import { credentialHeader, resolveRequestAuth, setHeader } from './authentication.ts'
import { createDestinationParser, type Destination, parseDestination } from './destination.ts'
import type { OauthClient } from './oauth-tokens.ts'
import { reportTokenHeader, buildWebhookHeaders } from './request-headers.ts'

export interface PreparedRequest {
  readonly destination: Destination
  /** The headers as alternating names and values. */
  readonly headers: string[]
  /**
   * Set if the request cannot be sent. It gives the reason, and its outcome says whether to retry.
   */
  readonly refusal?: { readonly outcome: AttemptReport['outcome']; readonly error: string }
  /** The OAuth client whose token the request needs. */
  readonly oauth?: OauthClient
}

export type Prepare = (attempt: WebhookAttempt) => PreparedRequest

export interface PreparerOptions {
  readonly clock: Clock
  /**
   * The clock for `webhook-timestamp`, which receivers compare with their own time. The default is
   * `clock`.
   */
  readonly timestampClock?: Pick<Clock, 'wallMs'>
  /** The source of signing keys and credentials. If it is absent, requests have neither. */
  readonly secrets?: SecretSource
  /** Issues the tokens with which receivers report a result later. If it is absent, they cannot. */
  readonly reportTokens?: Pick<ReportTokens, 'create'>
}

let certificateCount = 0
// Create only one certificate object per version of a credential, because its id selects the
// connection pool.
const certificateOf = memoized((material: Extract<CredentialMaterial, { type: 'tls' }>) => {
  const { certificatePem: cert, privateKeyPem: key, caPem: ca } = material
  return { id: ++certificateCount, cert, key, ca }
})

/** Returns where a webhook would connect to, or undefined if it would be refused. */
export function findDestination(
  expected: ExpectedWebhook,
  secrets: SecretSource | undefined,
): Destination | undefined {
  const destination = parseDestination(expected.webhook.url)
  if (destination.refusal !== '') return undefined
  const proof = resolveRequestAuth(secrets, expected, destination)
  if (typeof proof === 'string') return undefined
  const material = proof.credential?.material
  if (material?.type !== 'tls') return destination
  return { ...destination, certificate: certificateOf(material) }
}

export function createPreparer(parts: PreparerOptions): Prepare {
  const destinationOf = createDestinationParser()
  const { timestampClock = parts.clock } = parts
  return (attempt) => {
    const destination = destinationOf(attempt.webhook.url)
    if (destination.refusal !== '') return refused(destination, destination.refusal)
    const proof = resolveRequestAuth(parts.secrets, attempt, destination)
    // An operator can fix the cause while the task waits for its next attempt.
    if (typeof proof === 'string') return refused(destination, proof, 'FAILED_RETRYABLE')
    const headers = buildWebhookHeaders(attempt, timestampClock.wallMs(), proof.keys)
    if (typeof headers === 'string') return refused(destination, headers)
    const reportToken = parts.reportTokens?.create({
      key: joinKey(attempt.namespace, attempt.taskId),
      token: attempt.token,
    })
    if (reportToken !== undefined) headers.push(reportTokenHeader, reportToken)
    const { credential } = proof
    if (credential === undefined) return { destination, headers }
    const { material } = credential
    if (material.type === 'oauth') return { destination, headers, oauth: material }
    if (material.type === 'tls') {
      return { destination: { ...destination, certificate: certificateOf(material) }, headers }
    }
    const header = credentialHeader(material)
    if (header !== undefined) setHeader(headers, header)
    return { destination, headers }
  }
}

function refused(
  destination: Destination,
  error: string,
  outcome: AttemptReport['outcome'] = 'FAILED_PERMANENT',
): PreparedRequest {
  return { destination, headers: [], refusal: { outcome, error } }
}
