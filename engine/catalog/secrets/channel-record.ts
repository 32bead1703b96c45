// Encodes the stored record of a notification channel. It holds the channel twice: without its
// secrets in plain text, and in full in encrypted form.

import { apiCodec, type MessageOutputs } from '#proto'
import type { ResourceRecord } from '../resource-table.ts'
import type { Keyring } from './keyring.ts'
import { decryptMaterial, encodeEncrypted, publicPartOf } from './secret-records.ts'

export type ChannelMessage = MessageOutputs['NotificationChannel']

const channelCodec = apiCodec('NotificationChannel')

export function encodeChannel(keyring: Keyring, key: string, channel: ChannelMessage): Uint8Array {
  const open = channelCodec.encode(withoutChannelSecrets(channel))
  const material = channelCodec.encode(channel)
  return encodeEncrypted(keyring, { kind: 'channel', key }, { open, material })
}

export function decodePublicChannel(record: ResourceRecord): ChannelMessage {
  return channelCodec.decode(publicPartOf(record))
}

/** Decrypts the channel, including its secrets. Throws a DecryptionError if that fails. */
export function decryptChannel(keyring: Keyring, record: ResourceRecord): ChannelMessage {
  return channelCodec.decode(decryptMaterial(keyring, record))
}

/** Clears the secret fields, which the API marks as INPUT_ONLY. */
export function withoutChannelSecrets(channel: ChannelMessage): ChannelMessage {
  const { webhook, slack, email, pagerduty, ...rest } = channel
  return {
    ...rest,
    ...(webhook ? { webhook: { ...webhook, url: '' } } : {}),
    ...(slack ? { slack: { ...slack, url: '' } } : {}),
    ...(email ? { email: { ...email, password: '' } } : {}),
    ...(pagerduty ? { pagerduty: { ...pagerduty, routingKey: '' } } : {}),
  }
}
