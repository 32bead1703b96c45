// `client.secrets` (webhook signing secrets) and `client.credentials` (outbound authentication).

import { type MessageOutputs, snakeCase } from '../proto/index.ts'
import type { Calls } from './calls.ts'
import type { NamespaceOptions } from './client-types.ts'
import { answered } from './errors.ts'
import {
  dateOf,
  definedKeys,
  pick,
  type ResourceFields,
  resourceOf,
  shortName,
  wireDuration,
  wireEnum,
} from './wire-values.ts'

export type SigningAlgorithm = 'HMAC_SHA256' | 'ED25519'

export interface WebhookSecretInput {
  /** Default `default`: it signs all webhooks of the namespace that name no other. */
  readonly secretId?: string
  /** Default HMAC_SHA256. */
  readonly algorithm?: SigningAlgorithm
  /** `whsec_…` or `whsk_…`. Default: the server makes one. */
  readonly secret?: string
}

/** The metadata of a secret, without the secret itself. */
export interface WebhookSecret {
  readonly namespace: string
  readonly secretId: string
  readonly algorithm: SigningAlgorithm
  readonly createTime: Date | undefined
  /** The first 8 hexadecimal digits of the SHA-256 of the receiver's key. */
  readonly fingerprint: string
  /** `whpk_…`; only for ED25519. */
  readonly publicKey: string | undefined
  /** Set while the previous secret still signs. */
  readonly previousFingerprint: string | undefined
  readonly previousExpireTime: Date | undefined
}

export interface MadeSecret {
  readonly webhookSecret: WebhookSecret
  /** The receiver's verification key, `whsec_…` or `whpk_…`. It is shown only once. */
  readonly secret: string
}

export interface RotateOptions extends SecretOptions {
  /** The new secret. Default: the server makes one. */
  readonly secret?: string
  /** How long the old secret keeps signing. Default: a day; 0 ends it at once. */
  readonly overlapMs?: number
}

export interface SecretOptions extends NamespaceOptions {}

export interface DeleteSecretOptions extends SecretOptions {
  /** Succeeds even if it does not exist. */
  readonly allowMissing?: boolean
}

/** Set exactly one of these. */
export interface CredentialMaterial {
  readonly bearer?: { readonly token: string }
  readonly basic?: { readonly username: string; readonly password: string }
  readonly oauth?: {
    readonly tokenUrl: string
    readonly clientId: string
    readonly clientSecret: string
    readonly scopes?: string[]
    readonly audience?: string
  }
  readonly tls?: {
    readonly certificatePem: string
    readonly privateKeyPem: string
    readonly caPem?: string
  }
  readonly aws?: {
    readonly accessKeyId: string
    readonly secretAccessKey: string
    readonly region: string
  }
  readonly header?: { readonly name: string; readonly value: string }
}

export type CredentialKind = keyof CredentialMaterial

export interface CredentialInput extends CredentialMaterial {
  readonly credentialId: string
  readonly description?: string
  /** Hosts it may be sent to; `*.example.com` is allowed. Default: any. */
  readonly allowedHosts?: string[]
}

/** The metadata of a credential, without its secret part. */
export interface Credential extends ResourceFields {
  readonly credentialId: string
  readonly kind: CredentialKind | undefined
  readonly allowedHosts: readonly string[]
  /** When a client certificate expires. */
  readonly expireTime: Date | undefined
}

export class SecretClient {
  private readonly calls: Calls

  constructor(calls: Calls) {
    this.calls = calls
  }

  /** Returns the secret. A retry with the same `requestId` returns it again. */
  async create(input: WebhookSecretInput = {}, options: SecretOptions = {}): Promise<MadeSecret> {
    const { secretId = '', secret = '' } = input
    const algorithm = wireEnum('SIGNING_ALGORITHM_', input.algorithm)
    const request = { ...this.calls.scope(options), secretId, secret, algorithm }
    return madeOf(await this.calls.call('CreateWebhookSecret', request, options), 'Create')
  }

  async get(secretId: string, options: SecretOptions = {}): Promise<WebhookSecret> {
    const request = { ...this.calls.scope(options), secretId }
    return secretOf(await this.calls.fetch('GetWebhookSecret', 'webhookSecret', request, options))
  }

  /** Iterates in id order, fetching pages on demand. */
  async *all(options: SecretOptions = {}): AsyncGenerator<WebhookSecret, void, undefined> {
    yield* this.calls.list('ListWebhookSecrets', this.calls.scope(options), options, (page) =>
      page.webhookSecrets.map(secretOf),
    )
  }

  /** The old and the new secret both sign until the old one expires, so receivers can switch. */
  async rotate(secretId: string, options: RotateOptions = {}): Promise<MadeSecret> {
    const namespace = options.namespace ?? this.calls.namespace
    const overlap = wireDuration(options.overlapMs, 'overlapMs')
    const request = { namespace, secretId, secret: options.secret ?? '', overlap }
    return madeOf(await this.calls.call('RotateWebhookSecret', request, options), 'Rotate')
  }

  /** Takes effect at once: webhooks that use the secret fail until it is recreated. */
  async delete(secretId: string, options: DeleteSecretOptions = {}): Promise<void> {
    const { namespace = this.calls.namespace, allowMissing = false } = options
    await this.calls.call('DeleteWebhookSecret', { namespace, secretId, allowMissing }, options)
  }
}

export class CredentialClient {
  private readonly calls: Calls

  constructor(calls: Calls) {
    this.calls = calls
  }

  async create(input: CredentialInput, options: SecretOptions = {}): Promise<Credential> {
    const request = { credential: { ...input, ...this.calls.scope(options) } }
    return credentialOf(await this.calls.fetch('CreateCredential', 'credential', request, options))
  }

  async get(credentialId: string, options: SecretOptions = {}): Promise<Credential> {
    const request = { ...this.calls.scope(options), credentialId }
    return credentialOf(await this.calls.fetch('GetCredential', 'credential', request, options))
  }

  /** Iterates in id order, fetching pages on demand. */
  async *all(options: SecretOptions = {}): AsyncGenerator<Credential, void, undefined> {
    yield* this.calls.list('ListCredentials', this.calls.scope(options), options, (page) =>
      page.credentials.map(credentialOf),
    )
  }

  /** Changes only the given fields. New secret material replaces the old as a whole. */
  async update(
    credentialId: string,
    changes: Omit<CredentialInput, 'credentialId'>,
    options: SecretOptions & { readonly etag?: string } = {},
  ): Promise<Credential> {
    const { namespace = this.calls.namespace, etag = '' } = options
    const credential = { ...changes, namespace, credentialId, etag }
    const request = { credential, updateMask: { paths: definedKeys(changes).map(snakeCase) } }
    return credentialOf(await this.calls.fetch('UpdateCredential', 'credential', request, options))
  }

  /** Takes effect at once: deliveries that use the credential fail until it is recreated. */
  async delete(
    credentialId: string,
    options: DeleteSecretOptions & { readonly etag?: string } = {},
  ): Promise<void> {
    const { namespace = this.calls.namespace, allowMissing = false, etag = '' } = options
    const request = { namespace, credentialId, allowMissing, etag }
    await this.calls.call('DeleteCredential', request, options)
  }
}

function madeOf(answer: MessageOutputs['CreateWebhookSecretResponse'], verb: string): MadeSecret {
  const webhookSecret = secretOf(answered(answer.webhookSecret, `${verb}WebhookSecret`))
  return { webhookSecret, secret: answer.secret }
}

function secretOf(wire: MessageOutputs['WebhookSecret']): WebhookSecret {
  return {
    ...pick(wire, 'namespace', 'secretId', 'fingerprint'),
    algorithm: shortName('SIGNING_ALGORITHM_', wire.algorithm),
    createTime: dateOf(wire.createTime),
    publicKey: wire.publicKey || undefined,
    previousFingerprint: wire.previousFingerprint || undefined,
    previousExpireTime: dateOf(wire.previousExpireTime),
  }
}

function credentialOf(wire: MessageOutputs['Credential']): Credential {
  const { credentialId, kind, allowedHosts, expireTime } = wire
  return { ...resourceOf(wire), credentialId, kind, allowedHosts, expireTime: dateOf(expireTime) }
}
