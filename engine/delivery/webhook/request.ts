// Prepares a webhook request in two steps. When the attempt starts, its destination and secrets are
// resolved and checked. Its headers are built and signed only once it has a connection: in a peak,
// most attempts wait for one, and would carry their headers into V8's old generation.

import type { Clock } from '#base/clock'
import type { ReportTokens } from '#engine/catalog/secrets/report-tokens'
import type { CredentialMaterial, SecretSource } from '#engine/catalog/secrets/secret-source'
import type { SigningKey } from '#engine/catalog/secrets/signing-key'
import { memoized } from '#engine/kernel/caches'
import { joinKey } from '#engine/machine/qualified-name'
import type { AttemptReport, ExpectedWebhook, WebhookAttempt } from '../attempt.ts'
import { credentialHeader, resolveRequestAuth, setHeader } from './authentication.ts'
import { createDestinationParser, type Destination, parseDestination } from './destination.ts'
import type { OauthClient } from './oauth-tokens.ts'
import { buildWebhookHeaders, explainInvalidHeader, reportTokenHeader } from './request-headers.ts'

export interface PreparedRequest {
  readonly destination: Destination
  readonly keys: readonly SigningKey[]
  /** The header of a credential other than OAuth or a client certificate. */
  readonly authHeader?: readonly [name: string, value: string] | undefined
  /**
   * Set if the request cannot be sent. It gives the reason, and its outcome says whether to retry.
   */
  readonly refusal?: { readonly outcome: AttemptReport['outcome']; readonly error: string }
  /** The OAuth client whose token the request needs. */
  readonly oauth?: OauthClient
}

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

const authHeaderOf = memoized(credentialHeader)

export class RequestPreparer {
  readonly #options: PreparerOptions
  readonly #destinationOf = createDestinationParser()

  constructor(options: PreparerOptions) {
    this.#options = options
  }

  prepare(attempt: WebhookAttempt): PreparedRequest {
    const destination = this.#destinationOf(attempt.webhook.url)
    if (destination.refusal !== '') return refused(destination, destination.refusal)
    const proof = resolveRequestAuth(this.#options.secrets, attempt, destination)
    // An operator can fix the cause while the task waits for its next attempt.
    if (typeof proof === 'string') return refused(destination, proof, 'FAILED_RETRYABLE')
    const invalid = explainInvalidHeader(attempt.webhook)
    if (invalid !== '') return refused(destination, invalid)
    const { keys, credential } = proof
    if (credential === undefined) return { destination, keys }
    const { material } = credential
    if (material.type === 'oauth') return { destination, keys, oauth: material }
    if (material.type === 'tls') {
      return { destination: { ...destination, certificate: certificateOf(material) }, keys }
    }
    return { destination, keys, authHeader: authHeaderOf(material) }
  }

  /** Returns the headers as alternating names and values. */
  buildHeaders(attempt: WebhookAttempt, { keys, authHeader }: PreparedRequest): string[] {
    const { clock, timestampClock = clock, reportTokens } = this.#options
    const headers = buildWebhookHeaders(attempt, timestampClock.wallMs(), keys)
    const reportToken = reportTokens?.create({
      key: joinKey(attempt.namespace, attempt.taskId),
      token: attempt.token,
    })
    if (reportToken !== undefined) headers.push(reportTokenHeader, reportToken)
    if (authHeader !== undefined) setHeader(headers, authHeader)
    return headers
  }
}

function refused(
  destination: Destination,
  error: string,
  outcome: AttemptReport['outcome'] = 'FAILED_PERMANENT',
): PreparedRequest {
  return { destination, keys: [], refusal: { outcome, error } }
}
