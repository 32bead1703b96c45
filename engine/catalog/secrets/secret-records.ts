// Encodes the stored records of webhook signing secrets and credentials. Each has a public part,
// which the API may return, and encrypted secret "material".

import { memoized } from '#engine/kernel/caches'
import { keyPrefix } from '#machine'
import { apiCodec, internalCodec, type MessageOutputs } from '#proto'
import type { ResourceReader } from '../resource-store.ts'
import type { ResourceRecord } from '../resource-table.ts'
import type { Encrypted, Keyring } from './keyring.ts'

export type CredentialMessage = MessageOutputs['Credential']
export type WebhookSecretMessage = MessageOutputs['WebhookSecret']

export interface SigningSecret {
  readonly text: string
  readonly requestHash: number
  readonly untilMs: number
}

/** The codec of a stored record. Its field `open` is the public part. */
const recordCodec = internalCodec<Encrypted & { readonly open: Uint8Array }>('SealedRecord')
const signingCodec = internalCodec<{ secrets: readonly SigningSecret[] }>('SigningMaterial')
const credentialCodec = apiCodec('Credential')
const secretCodec = apiCodec('WebhookSecret')

const toResourceName = ({ kind, key }: Pick<ResourceRecord, 'kind' | 'key'>): string =>
  `${kind} ${key}`

export function encodeSecret(
  keyring: Keyring,
  key: string,
  content: { readonly shown: WebhookSecretMessage; readonly secrets: readonly SigningSecret[] },
): Uint8Array {
  const material = signingCodec.encode({ secrets: content.secrets })
  const open = secretCodec.encode(content.shown)
  return encodeEncrypted(keyring, { kind: 'secret', key }, { open, material })
}

export function encodeCredential(
  keyring: Keyring,
  key: string,
  credential: CredentialMessage,
): Uint8Array {
  const material = credentialCodec.encode(credential)
  const open = credentialCodec.encode(withoutMaterial(credential))
  return encodeEncrypted(keyring, { kind: 'credential', key }, { open, material })
}

export function encodeEncrypted(
  keyring: Keyring,
  name: Pick<ResourceRecord, 'kind' | 'key'>,
  { open, material }: { readonly open: Uint8Array; readonly material: Uint8Array },
): Uint8Array {
  return recordCodec.encode({ open, ...keyring.encrypt(toResourceName(name), material) })
}

export function publicPartOf(record: ResourceRecord): Uint8Array {
  return recordCodec.decode(record.value).open
}

export function decodePublicSecret(record: ResourceRecord): WebhookSecretMessage {
  return secretCodec.decode(publicPartOf(record))
}

export function decodePublicCredential(record: ResourceRecord): CredentialMessage {
  return credentialCodec.decode(publicPartOf(record))
}

/** Decrypts a record's signing secrets. Throws a DecryptionError if that fails. */
export function decryptSigningSecrets(
  keyring: Keyring,
  record: ResourceRecord,
): readonly SigningSecret[] {
  return signingCodec.decode(decryptMaterial(keyring, record)).secrets
}

/** Decrypts a credential, including its secret fields. Throws a DecryptionError if that fails. */
export function decryptCredentialRecord(
  keyring: Keyring,
  record: ResourceRecord,
): CredentialMessage {
  return credentialCodec.decode(decryptMaterial(keyring, record))
}

/** Counts a namespace's secrets and credentials, which must be deleted before the namespace. */
export function secretCount(table: ResourceReader, namespace: string): number {
  const prefix = keyPrefix(namespace)
  return table.list('secret', prefix).length + table.list('credential', prefix).length
}

/** Decrypts a record's material. Throws a DecryptionError if that fails. */
export function decryptMaterial(keyring: Keyring, record: ResourceRecord): Uint8Array {
  return keyring.decrypt(toResourceName(record), recordCodec.decode(record.value))
}

/** Returns the id of the key that the material is encrypted with. */
export function encryptionKeyIdOf(record: ResourceRecord): string {
  return recordCodec.decode(record.value).keyId
}

export function listEncryptedRecords(table: ResourceReader): ResourceRecord[] {
  return (['secret', 'credential', 'channel'] as const).flatMap((kind) => table.list(kind))
}

/** Returns the sorted ids of the keys that stored records need and the keyring lacks. */
export function findMissingKeyIds(keyring: Keyring, table: ResourceReader): string[] {
  const ids = new Set(listEncryptedRecords(table).map(keyIdOf))
  return [...ids].filter((id) => !keyring.has(id)).sort()
}

const keyIdOf = memoized(encryptionKeyIdOf)

/** Re-encrypts the record under the current key. Throws a DecryptionError. */
export function reencryptRecord(keyring: Keyring, record: ResourceRecord): Uint8Array {
  const { open } = recordCodec.decode(record.value)
  return recordCodec.encode({
    open,
    ...keyring.encrypt(toResourceName(record), decryptMaterial(keyring, record)),
  })
}

/** Clears the secret fields, which the API marks as INPUT_ONLY. */
export function withoutMaterial(credential: CredentialMessage): CredentialMessage {
  const { bearer, basic, oauth, tls, aws, header, nats, ...rest } = credential
  return {
    ...rest,
    ...(bearer ? { bearer: { ...bearer, token: '' } } : {}),
    ...(basic ? { basic: { ...basic, password: '' } } : {}),
    ...(oauth ? { oauth: { ...oauth, clientSecret: '' } } : {}),
    ...(tls ? { tls: { ...tls, privateKeyPem: '' } } : {}),
    ...(aws ? { aws: { ...aws, secretAccessKey: '', sessionToken: '' } } : {}),
    ...(header ? { header: { ...header, value: '' } } : {}),
    ...(nats ? { nats: { ...nats, credentials: '' } } : {}),
  }
}
