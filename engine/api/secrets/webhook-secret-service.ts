// Secrets that sign webhooks: made, shown once, rotated with an overlap, deleted.
// Owns: their checks, and which of them sign how long.  Does not: sign (signing-key.ts), seal
// (keyring.ts).

import type { ResourceChange, ResourceRecord } from '#engine/catalog/resource-table'
import {
  encodeSecret,
  recordsOf,
  shownSecret,
  type SigningSecret,
  signingSecretsOf,
  type WebhookSecretMessage,
} from '#engine/catalog/secrets/secret-records'
import {
  fingerprintOf,
  makeSigningSecret,
  parseSigningKey,
  receiverKeyOf,
  type SigningAlgorithm,
  SigningKeyError,
} from '#engine/catalog/secrets/signing-key'
import { SchedulerError } from '#engine/kernel/errors'
import { Violations } from '#engine/kernel/violations'
import { timestampMs, toTimestamp } from '#engine/kernel/wire-time'
import { apiCodec, type MessageOutputs } from '#proto'
import { checkPaging } from '../request/paging.ts'
import {
  change,
  notFound,
  pageOf,
  refresh,
  requestHashOf,
  type WriteCall,
} from '../request/resource-calls.ts'
import type { CallContext } from '../request/status.ts'
import { checkNamespace, checkRequestId, checkSpan } from '../request/validate.ts'
import {
  checkName,
  checkNamespaceExists,
  type SecretContext,
  type SecretName,
} from './secret-name.ts'

/** Of the namespace's webhooks that name no other. */
export const defaultSecret = 'default'

/** Secrets of one name that sign at the same time: each is a signature in every request. */
const signingAtOnceMax = 4
const dayMs = 86_400_000
const overlapLimits = { unset: dayMs, min: 0, max: 90 * dayMs }

type Timestamp = WebhookSecretMessage['createTime']

const algorithms: Readonly<Record<string, SigningAlgorithm>> = {
  SIGNING_ALGORITHM_HMAC_SHA256: 'HMAC_SHA256',
  SIGNING_ALGORITHM_ED25519: 'ED25519',
}

export class WebhookSecretService {
  private readonly context: SecretContext

  constructor(context: SecretContext) {
    this.context = context
  }

  async create(
    request: MessageOutputs['CreateWebhookSecretRequest'],
    call: CallContext,
  ): Promise<object> {
    const v = new Violations()
    const name = nameOf(v, request, defaultSecret)
    const requestId = checkRequestId(v, request.requestId)
    const algorithm = algorithms[request.algorithm]
    const isNamed = request.algorithm !== 'SIGNING_ALGORITHM_UNSPECIFIED'
    if (isNamed && algorithm === undefined) v.add('algorithm', 'use HMAC_SHA256 or ED25519')
    checkGiven(v, request.secret, algorithm)
    v.check()
    await refresh(this.context, call)
    checkNamespaceExists(this.context, name.namespace)
    const write = { call, requestId, method: 'CreateWebhookSecret' }
    const secret = this.newSecret(write, request.secret, algorithm)
    const value = this.encode(name, [secret])
    const { repeated } = await change(this.context, write, () => [
      { kind: 'secret', key: name.key, expected: 'absent', value },
    ])
    return this.madeBy(name, repeated ? undefined : secret, requestHashOf(write))
  }

  async get(
    request: MessageOutputs['GetWebhookSecretRequest'],
    call: CallContext,
  ): Promise<object> {
    const v = new Violations()
    const name = nameOf(v, request)
    v.check()
    await refresh(this.context, call)
    return { webhookSecret: this.shown(this.read(name)) }
  }

  async list(
    request: MessageOutputs['ListWebhookSecretsRequest'],
    call: CallContext,
  ): Promise<object> {
    const v = new Violations()
    const namespace = checkNamespace(v, 'namespace', request.namespace)
    const paging = checkPaging(v, request)
    v.check()
    await refresh(this.context, call)
    const records = recordsOf(this.context.door.table, 'secret', namespace)
    const page = pageOf(records, paging, ({ key }) => key.slice(namespace.length + 1))
    const webhookSecrets = page.items.map((record) => this.shown(record))
    return { webhookSecrets, nextPageToken: page.nextPageToken }
  }

  async rotate(
    request: MessageOutputs['RotateWebhookSecretRequest'],
    call: CallContext,
  ): Promise<object> {
    const v = new Violations()
    const name = nameOf(v, request)
    const requestId = checkRequestId(v, request.requestId)
    const overlap = { field: 'overlap', value: request.overlap }
    const overlapMs = checkSpan(v, overlap, overlapLimits)
    checkGiven(v, request.secret)
    v.check()
    const write = { call, requestId, method: 'RotateWebhookSecret' }
    let made: SigningSecret | undefined
    const plan = (): ResourceChange[] => {
      const record = this.read(name)
      const algorithm = algorithms[shownSecret(record).algorithm]
      made = this.newSecret(write, request.secret, algorithm)
      const value = this.encode(name, [made, ...this.stillSigning(record, overlapMs)])
      return [{ kind: 'secret', key: name.key, expected: record.version, value }]
    }
    const { repeated } = await change(this.context, write, plan)
    return this.madeBy(name, repeated ? undefined : made, requestHashOf(write))
  }

  async delete(
    request: MessageOutputs['DeleteWebhookSecretRequest'],
    call: CallContext,
  ): Promise<object> {
    const v = new Violations()
    const name = nameOf(v, request)
    const requestId = checkRequestId(v, request.requestId)
    v.check()
    await refresh(this.context, call)
    const isMissing = this.context.door.table.get('secret', name.key) === undefined
    if (isMissing && request.allowMissing) return {}
    await change(this.context, { call, requestId, method: 'DeleteWebhookSecret' }, () => [
      { kind: 'secret', key: name.key, expected: 'any', value: undefined },
    ])
    return {}
  }

  private newSecret(
    write: WriteCall,
    given: string,
    algorithm: SigningAlgorithm = 'HMAC_SHA256',
  ): SigningSecret {
    const text = given === '' ? makeSigningSecret(algorithm, this.context.random) : given
    return { text, requestHash: requestHashOf(write), untilMs: 0 }
  }

  /** Those from before, each at most as long as the overlap allows. */
  private stillSigning(record: ResourceRecord, overlapMs: number): SigningSecret[] {
    const nowMs = this.context.clock.wallMs()
    const endMs = nowMs + overlapMs
    const still = signingSecretsOf(this.context.keyring, record)
      .map((secret) => ({ ...secret, untilMs: Math.min(secret.untilMs || endMs, endMs) }))
      .filter(({ untilMs }) => untilMs > nowMs)
    if (still.length < signingAtOnceMax) return still
    throw new SchedulerError(
      'RESOURCE_BUSY',
      `secret ${record.key}: ${still.length} secrets sign already, no more than ` +
        `${signingAtOnceMax} do at once; wait for one to end, or rotate with overlap 0`,
      { metadata: { kind: 'secret', id: record.key } },
    )
  }

  private encode(name: SecretName, secrets: readonly SigningSecret[]): Uint8Array {
    const [newest, before] = secrets
    const { text } = newest as SigningSecret
    const { algorithm } = parseSigningKey(text)
    const shown: WebhookSecretMessage = {
      ...apiCodec('WebhookSecret').decode(new Uint8Array(0)),
      namespace: name.namespace,
      secretId: name.id,
      algorithm: `SIGNING_ALGORITHM_${algorithm}`,
      createTime: toTimestamp(this.context.clock.wallMs()) as Timestamp,
      fingerprint: fingerprintOf(text),
      publicKey: algorithm === 'ED25519' ? receiverKeyOf(text) : '',
      previousFingerprint: before === undefined ? '' : fingerprintOf(before.text),
      previousExpireTime: toTimestamp(before?.untilMs ?? 0) as Timestamp,
    }
    return encodeSecret(this.context.keyring, name.key, { shown, secrets })
  }

  /** The only answers that show material: to whom made it, however often it asks. */
  private madeBy(name: SecretName, made: SigningSecret | undefined, requestHash: number): object {
    const record = this.read(name)
    const secret = made ?? this.madeBefore(record, requestHash)
    return { webhookSecret: this.shown(record), secret: receiverKeyOf(secret.text) }
  }

  private madeBefore(record: ResourceRecord, requestHash: number): SigningSecret {
    const secrets = signingSecretsOf(this.context.keyring, record)
    const found = secrets.find((secret) => secret.requestHash === requestHash)
    if (found !== undefined) return found
    throw new SchedulerError(
      'REQUEST_REUSED',
      `request_id: it was used before, and what it made is not secret ${record.key} any more; ` +
        'rotate it under another one',
    )
  }

  private read(name: SecretName): ResourceRecord {
    const record = this.context.door.table.get('secret', name.key)
    if (record === undefined) throw notFound('secret', name.key)
    return record
  }

  private shown(record: ResourceRecord): WebhookSecretMessage {
    const shown = shownSecret(record)
    const untilMs = timestampMs(shown.previousExpireTime) ?? Number.POSITIVE_INFINITY
    if (untilMs > this.context.clock.wallMs()) return shown
    return { ...shown, previousFingerprint: '', previousExpireTime: null }
  }
}

function nameOf(
  v: Violations,
  { namespace, secretId: id }: { readonly namespace: string; readonly secretId: string },
  fallback = '',
): SecretName {
  return checkName(v, { namespace, id }, { field: 'secret_id', fallback })
}

function checkGiven(v: Violations, secret: string, algorithm?: SigningAlgorithm): void {
  if (secret === '') return
  try {
    const given = parseSigningKey(secret).algorithm
    if (algorithm === undefined || given === algorithm) return
    v.add('secret', `is a key of ${given}, not of ${algorithm}: mend one of them`)
  } catch (error) {
    if (!(error instanceof SigningKeyError)) throw error
    v.add('secret', error.message)
  }
}
