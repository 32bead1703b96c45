// Secrets and credentials as records of the directory: what may be shown, and the material sealed.
// Owns: their encoding, and decoding once per record.  Does not: check what users give
// (secret-input.ts).

import { apiCodec, internalCodec, type MessageOutputs } from '#proto'
import type { ResourceReader } from '../resource-store.ts'
import type { ResourceRecord } from '../resource-table.ts'
import type { Keyring, Sealed } from './keyring.ts'

export type CredentialMessage = MessageOutputs['Credential']
export type WebhookSecretMessage = MessageOutputs['WebhookSecret']

/** Kinds of records that hold material. */
export type SecretKind = 'secret' | 'credential'

export interface SigningSecret {
  readonly text: string
  readonly requestHash: number
  readonly untilMs: number
}

interface SealedRecord extends Sealed {
  readonly open: Uint8Array
}

interface Name {
  readonly kind: SecretKind
  /** `namespace/id`. */
  readonly key: string
}

const recordCodec = internalCodec<SealedRecord>('SealedRecord')
const signingCodec = internalCodec<{ secrets: readonly SigningSecret[] }>('SigningMaterial')
const credentialCodec = apiCodec('Credential')
const secretCodec = apiCodec('WebhookSecret')

const nameOf = ({ kind, key }: Name): string => `${kind} ${key}`

export function encodeSecret(
  keyring: Keyring,
  key: string,
  content: { readonly shown: WebhookSecretMessage; readonly secrets: readonly SigningSecret[] },
): Uint8Array {
  const material = signingCodec.encode({ secrets: content.secrets })
  const sealed = keyring.seal(nameOf({ kind: 'secret', key }), material)
  return recordCodec.encode({ open: secretCodec.encode(content.shown), ...sealed })
}

export function encodeCredential(
  keyring: Keyring,
  key: string,
  credential: CredentialMessage,
): Uint8Array {
  const material = credentialCodec.encode(credential)
  const sealed = keyring.seal(nameOf({ kind: 'credential', key }), material)
  return recordCodec.encode({
    open: credentialCodec.encode(withoutMaterial(credential)),
    ...sealed,
  })
}

/** What may be shown of a secret. */
export function shownSecret(record: ResourceRecord): WebhookSecretMessage {
  return secretCodec.decode(recordCodec.decode(record.value).open)
}

/** What may be shown of a credential. */
export function shownCredential(record: ResourceRecord): CredentialMessage {
  return credentialCodec.decode(recordCodec.decode(record.value).open)
}

/** Throws an DecryptionError. */
export function signingSecretsOf(
  keyring: Keyring,
  record: ResourceRecord,
): readonly SigningSecret[] {
  return signingCodec.decode(opened(keyring, record)).secrets
}

/** With its material. Throws an DecryptionError. */
export function credentialOf(keyring: Keyring, record: ResourceRecord): CredentialMessage {
  return credentialCodec.decode(opened(keyring, record))
}

/** Records of one kind in a namespace, in the order of their ids. */
export function recordsOf(
  table: ResourceReader,
  kind: SecretKind,
  namespace: string,
): ResourceRecord[] {
  return table.list(kind).filter(({ key }) => key.startsWith(`${namespace}/`))
}

/** What has to go before its namespace can. */
export function secretCount(table: ResourceReader, namespace: string): number {
  const count = (kind: SecretKind): number => recordsOf(table, kind, namespace).length
  return count('secret') + count('credential')
}

function opened(keyring: Keyring, { kind, key, value }: ResourceRecord): Uint8Array {
  return keyring.open(nameOf({ kind: kind as SecretKind, key }), recordCodec.decode(value))
}

/** The id of the key that its material is sealed under. */
export function sealedUnder(record: ResourceRecord): string {
  return recordCodec.decode(record.value).keyId
}

/** The same under the present key. Throws an DecryptionError. */
export function resealed(keyring: Keyring, record: ResourceRecord): Uint8Array {
  const { open } = recordCodec.decode(record.value)
  const name = nameOf({ kind: record.kind as SecretKind, key: record.key })
  return recordCodec.encode({ open, ...keyring.seal(name, opened(keyring, record)) })
}

/** Everything marked INPUT_ONLY is gone. */
export function withoutMaterial(credential: CredentialMessage): CredentialMessage {
  const { bearer, basic, oauth, tls, aws, header, ...rest } = credential
  return {
    ...rest,
    ...(bearer ? { bearer: { ...bearer, token: '' } } : {}),
    ...(basic ? { basic: { ...basic, password: '' } } : {}),
    ...(oauth ? { oauth: { ...oauth, clientSecret: '' } } : {}),
    ...(tls ? { tls: { ...tls, privateKeyPem: '' } } : {}),
    ...(aws ? { aws: { ...aws, secretAccessKey: '' } } : {}),
    ...(header ? { header: { ...header, value: '' } } : {}),
  }
}
