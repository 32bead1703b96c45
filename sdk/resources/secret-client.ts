// `client.secrets` (webhook signing secrets) and `client.credentials` (outbound authentication).

import type { MessageOutputs } from '../../proto/index.ts'
import type { Calls } from '../calls/calls.ts'
import type { NamespaceOptions } from '../calls/client-types.ts'
import { answered } from '../base/errors.ts'
import { credentialOf, webhookSecretOf } from '../generated/from-wire.ts'
import {
  credentialPaths,
  credentialToWire,
  secretCreationToWire,
  secretRotationToWire,
} from '../generated/to-wire.ts'
import type {
  CredentialFields,
  CredentialInput,
  SecretRotation,
  WebhookSecret,
  WebhookSecretInput,
} from '../generated/types.ts'
import { ResourceCalls } from './resource-calls.ts'
import { maskOf } from '../base/wire-values.ts'
import { ignoreArrayIndexes } from '../base/array-callbacks.ts'
import { checkOptions, toggle } from '../base/option-names.ts'
import { changeFields, namespaceFields } from '../calls/call-fields.ts'
import { credentialFields, secretCreationFields, secretRotationFields } from '../generated/names.ts'

export interface MadeSecret {
  readonly webhookSecret: WebhookSecret
  /** The receiver's verification key, `whsec_…` or `whpk_…`. It is shown only once. */
  readonly secret: string
}

export interface RotateOptions extends SecretOptions, SecretRotation {}

export interface SecretOptions extends NamespaceOptions {}

export interface DeleteSecretOptions extends SecretOptions {
  /** Makes the call succeed even if the resource does not exist. Defaults to false. */
  readonly allowMissing?: boolean
}

export type CredentialKind = NonNullable<MessageOutputs['Credential']['kind']>

/** The secret part of a credential. Set exactly one of its fields. */
export interface CredentialMaterial extends Pick<CredentialInput, CredentialKind> {}

/** The metadata of a credential, without its secret part. */
export interface Credential extends CredentialFields {
  readonly kind: CredentialKind | undefined
}

export class SecretClient {
  static {
    ignoreArrayIndexes(this)
  }

  private readonly resource: ResourceCalls<'WebhookSecret', WebhookSecret>

  constructor(calls: Calls) {
    this.resource = new ResourceCalls(calls, 'WebhookSecret', webhookSecretOf)
  }

  /**
   * Creates a signing secret and returns its value. Only a retry with the same `requestId` returns
   * the value again.
   */
  async create(input: WebhookSecretInput = {}, options: SecretOptions = {}): Promise<MadeSecret> {
    checkOptions(input, secretCreationFields)
    checkOptions(options, namespaceFields)
    const { calls } = this.resource
    const request = { ...secretCreationToWire(input), ...calls.scope(options) }
    return toMadeSecret(await calls.call('CreateWebhookSecret', request, options), 'Create')
  }

  async get(secretId: string, options: SecretOptions = {}): Promise<WebhookSecret> {
    checkOptions(options, namespaceFields)
    return await this.resource.get(secretId, options)
  }

  /** Iterates in id order, fetching pages on demand. */
  async *all(options: SecretOptions = {}): AsyncGenerator<WebhookSecret, void, undefined> {
    checkOptions(options, namespaceFields)
    yield* this.resource.all(options)
  }

  /**
   * Replaces a secret. Webhooks are signed with both the old and the new one until the old one
   * expires, so that receivers have time to switch.
   */
  async rotate(secretId: string, options: RotateOptions = {}): Promise<MadeSecret> {
    checkOptions(options, { ...secretRotationFields, ...namespaceFields })
    const { calls } = this.resource
    const request = { ...secretRotationToWire(options), ...calls.scope(options), secretId }
    return toMadeSecret(await calls.call('RotateWebhookSecret', request, options), 'Rotate')
  }

  /** Deletes a secret immediately. Webhooks that use it fail until it is created again. */
  async delete(secretId: string, options: DeleteSecretOptions = {}): Promise<void> {
    checkOptions(options, { allowMissing: toggle, ...namespaceFields })
    await this.resource.delete(secretId, options)
  }
}

export class CredentialClient {
  static {
    ignoreArrayIndexes(this)
  }

  private readonly resource: ResourceCalls<'Credential', Credential>

  constructor(calls: Calls) {
    this.resource = new ResourceCalls(calls, 'Credential', readCredential)
  }

  async create(input: CredentialInput, options: SecretOptions = {}): Promise<Credential> {
    checkOptions(input, credentialFields)
    checkOptions(options, namespaceFields)
    return await this.resource.create(credentialToWire(input), options)
  }

  async get(credentialId: string, options: SecretOptions = {}): Promise<Credential> {
    checkOptions(options, namespaceFields)
    return await this.resource.get(credentialId, options)
  }

  /** Iterates in id order, fetching pages on demand. */
  async *all(options: SecretOptions = {}): AsyncGenerator<Credential, void, undefined> {
    checkOptions(options, namespaceFields)
    yield* this.resource.all(options)
  }

  /** Changes only the given fields. New secret material replaces the old as a whole. */
  async update(
    credentialId: string,
    changes: Omit<CredentialInput, 'credentialId'>,
    options: SecretOptions & { readonly etag?: string } = {},
  ): Promise<Credential> {
    checkOptions(changes, credentialFields)
    checkOptions(options, changeFields)
    const paths = maskOf(changes, credentialPaths)
    return await this.resource.update(credentialId, paths, credentialToWire(changes), options)
  }

  /** Deletes a credential immediately. Deliveries that use it fail until it is created again. */
  async delete(
    credentialId: string,
    options: DeleteSecretOptions & { readonly etag?: string } = {},
  ): Promise<void> {
    checkOptions(options, { allowMissing: toggle, ...changeFields })
    await this.resource.delete(credentialId, options)
  }
}

function toMadeSecret(
  answer: MessageOutputs['CreateWebhookSecretResponse'],
  verb: string,
): MadeSecret {
  const webhookSecret = webhookSecretOf(answered(answer.webhookSecret, `${verb}WebhookSecret`))
  return { webhookSecret, secret: answer.secret }
}

function readCredential(wire: MessageOutputs['Credential']): Credential {
  return { ...credentialOf(wire), kind: wire.kind }
}
