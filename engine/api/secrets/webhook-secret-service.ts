// Implements the methods of SecretService that manage the secrets which sign webhooks. A secret is
// returned only by the request that creates it. After a rotation, the old secret keeps signing for
// an overlap period, so that receivers have time to switch.

import type { ResourceChange, ResourceRecord } from '#engine/catalog/resource-table'
import {
  encodeSecret,
  decodePublicSecret,
  type SigningSecret,
  decryptSigningSecrets,
  type WebhookSecretMessage,
} from '#engine/catalog/secrets/secret-records'
import {
  computeFingerprint,
  makeSigningSecret,
  parseSigningKey,
  deriveVerificationKey,
  type SigningAlgorithm,
  SigningKeyError,
} from '#engine/catalog/secrets/signing-key'
import { defaultSecret } from '#engine/delivery/webhook/authentication'
import { SchedulerError } from '#engine/kernel/errors'
import { Violations } from '#engine/kernel/violations'
import { timestampMs, toTimestamp } from '#engine/kernel/wire-time'
import type { Output } from '#engine/kernel/wire-types'
import { wholeMessage } from '#proto'
import type { CallContext } from '../request/context.ts'
import type { Methods } from '../request/methods.ts'
import {
  commitChanges,
  notFound,
  hashWriteCall,
  type WriteCall,
} from '../request/resource-calls.ts'
import { checkNewId, checkRequestId, checkSpan } from '../request/validate.ts'
import {
  assertNamespace,
  checkName,
  deleteResource,
  findRecord,
  getResource,
  listMethod,
  readResource,
  type ResourceName,
  type ResourceType,
} from '../service/crud.ts'
import { busyError } from '../service/errors.ts'
import { reencryptAll, type SecretContext } from './reencrypt.ts'
import { createChannelUseCheck } from './secret-users.ts'

/** The maximum number of active versions of a secret. Each adds a signature to every request. */
const signingAtOnceMax = 4
const dayMs = 86_400_000
const overlapLimits = { unset: dayMs, min: 0, max: 90 * dayMs }

const algorithms: Readonly<Record<string, SigningAlgorithm>> = {
  SIGNING_ALGORITHM_HMAC_SHA256: 'HMAC_SHA256',
  SIGNING_ALGORITHM_ED25519: 'ED25519',
}

const webhookSecrets: ResourceType<WebhookSecretMessage> = {
  kind: 'secret',
  message: 'WebhookSecret',
  find: findRecord('secret', decodePublicSecret),
  assertUnused: createChannelUseCheck('secret'),
  toWire({ message }, { clock }) {
    if ((timestampMs(message.previousExpireTime) ?? Infinity) > clock.wallMs()) return message
    return { ...message, previousFingerprint: '', previousExpireTime: null }
  },
}

export const webhookSecretMethods: Methods<'SecretService', SecretContext> = {
  GetWebhookSecret: async (...args) => ({
    webhookSecret: await getResource(webhookSecrets, ...args),
  }),
  ListWebhookSecrets: listMethod(webhookSecrets, 'webhookSecrets'),
  DeleteWebhookSecret: (...args) => deleteResource(webhookSecrets, ...args),
  ResealSecrets: reencryptSecrets, // released name

  async CreateWebhookSecret(context, request, call) {
    const v = new Violations()
    const name = checkName(v, 'secret', { ...request, secretId: request.secretId || defaultSecret })
    checkNewId(v, 'secret_id', name.id)
    const requestId = checkRequestId(v, request.requestId)
    const algorithm = algorithms[request.algorithm]
    const isNamed = request.algorithm !== 'SIGNING_ALGORITHM_UNSPECIFIED'
    if (isNamed && algorithm === undefined) v.add('algorithm', 'use HMAC_SHA256 or ED25519')
    checkGivenSecret(v, request.secret, algorithm)
    v.check()
    const write = { call, requestId, method: 'CreateWebhookSecret' }
    return await addSecret(context, { ...name, given: request.secret }, write, () => {
      assertNamespace(context, name.namespace)
      return { algorithm, previous: [], expected: 'absent' }
    })
  },

  async RotateWebhookSecret(context, request, call) {
    const v = new Violations()
    const name = checkName(v, 'secret', request)
    const requestId = checkRequestId(v, request.requestId)
    const overlapMs = checkSpan(v, { field: 'overlap', value: request.overlap }, overlapLimits)
    checkGivenSecret(v, request.secret)
    v.check()
    const write = { call, requestId, method: 'RotateWebhookSecret' }
    return await addSecret(context, { ...name, given: request.secret }, write, () => {
      const record = recordOf(context, name)
      const algorithm = algorithms[decodePublicSecret(record).algorithm]
      const previous = keepOverlappingSecrets(context, record, overlapMs)
      return { algorithm, previous, expected: record.version }
    })
  },
}

async function reencryptSecrets(context: SecretContext, _: object, call: CallContext) {
  return { resealedCount: await reencryptAll(context, call) } // released name
}

interface Addition {
  readonly algorithm: SigningAlgorithm | undefined
  readonly previous: readonly SigningSecret[]
  readonly expected: ResourceChange['expected']
}

/** Stores the given secret, or a random one. Only this request and its retries return it. */
async function addSecret(
  context: SecretContext,
  { given, ...name }: ResourceName & { readonly given: string },
  write: WriteCall,
  plan: () => Addition,
): Promise<Output<'CreateWebhookSecretResponse'>> {
  const requestHash = hashWriteCall(write)
  let added: SigningSecret | undefined
  const { repeated } = await commitChanges(context, write, () => {
    const { algorithm = 'HMAC_SHA256', previous, expected } = plan()
    added = { text: given || makeSigningSecret(algorithm, context.random), requestHash, untilMs: 0 }
    const value = encode(context, name, [added, ...previous])
    return [{ kind: 'secret', key: name.key, expected, value }]
  })
  if (repeated) {
    const secrets = decryptSigningSecrets(context.keyring, recordOf(context, name))
    added = secrets.find((secret) => secret.requestHash === requestHash)
  }
  if (added === undefined) {
    const problem = `it was used before, and what it made is not secret ${name.key} any more`
    throw new SchedulerError('REQUEST_REUSED', `request_id: ${problem}; rotate under another one`)
  }
  const webhookSecret = readResource(webhookSecrets, context, name)
  return { webhookSecret, secret: deriveVerificationKey(added.text) }
}

/** Returns the old secrets that stay active after a rotation, at most until the overlap ends. */
function keepOverlappingSecrets(context: SecretContext, record: ResourceRecord, overlapMs: number) {
  const nowMs = context.clock.wallMs()
  const endMs = nowMs + overlapMs
  const still = decryptSigningSecrets(context.keyring, record)
    .map((secret) => ({ ...secret, untilMs: Math.min(secret.untilMs || endMs, endMs) }))
    .filter(({ untilMs }) => untilMs > nowMs)
  if (still.length < signingAtOnceMax) return still
  const message =
    `secret ${record.key}: ${still.length} secrets sign already, no more than ` +
    `${signingAtOnceMax} do at once; wait for one to end, or rotate with overlap 0`
  throw busyError('secret', record.key, message)
}

function encode(context: SecretContext, name: ResourceName, secrets: SigningSecret[]): Uint8Array {
  const [newest, before] = secrets
  const { text } = newest as SigningSecret
  const { algorithm } = parseSigningKey(text)
  const shown: WebhookSecretMessage = {
    ...wholeMessage('WebhookSecret'),
    namespace: name.namespace,
    secretId: name.id,
    algorithm: `SIGNING_ALGORITHM_${algorithm}`,
    createTime: toTimestamp(context.clock.wallMs()),
    fingerprint: computeFingerprint(text),
    publicKey: algorithm === 'ED25519' ? deriveVerificationKey(text) : '',
    previousFingerprint: before === undefined ? '' : computeFingerprint(before.text),
    previousExpireTime: toTimestamp(before?.untilMs ?? 0),
  }
  return encodeSecret(context.keyring, name.key, { shown, secrets })
}

function recordOf({ store }: SecretContext, { key }: ResourceName): ResourceRecord {
  const record = store.table.get('secret', key)
  if (record === undefined) throw notFound('secret', key)
  return record
}

function checkGivenSecret(v: Violations, secret: string, algorithm?: SigningAlgorithm): void {
  if (secret === '') return
  try {
    const given = parseSigningKey(secret).algorithm
    if (algorithm === undefined || given === algorithm) return
    v.add('secret', `is a key of ${given}, not of ${algorithm}: correct one of them`)
  } catch (error) {
    if (!(error instanceof SigningKeyError)) throw error
    v.add('secret', error.message)
  }
}
