// Validates notification channels. The error messages never quote a value that may be secret.

import { X509Certificate } from 'node:crypto'
import type { ChannelMessage } from '#engine/catalog/secrets/channel-record'
import { pagerDutyUrl } from '#engine/delivery/notifications/http-formats'
import { createDestinationParser } from '#engine/delivery/webhook/destination'
import { isAddress } from '#engine/kernel/addresses'
import type { Violations } from '#engine/kernel/violations'
import { apiLimits } from '#proto'
import type { MaskedChange } from '../request/field-mask.ts'
import { checkText, type FieldPath, subfield } from '../request/policy-input.ts'
import { checkResourceId } from '../service/checks.ts'

const channelKinds = ['webhook', 'slack', 'email', 'pagerduty'] as const

/** The maximum number of recipients of an email channel. */
const recipientsMax = 20
/** The maximum length of an email address that SMTP allows. */
const addressCharsMax = 254
/** The maximum length of a user name, a password or a routing key. */
const loginCharsMax = 1_024
/** The maximum length of an SMTP relay's CA certificates. */
const caCharsMax = 16 << 10

/**
 * Matches one bare address, without any character that could start another recipient, a display
 * name or a header.
 */
const mailAddress = /^[\w!#$%&'*+/=?^`{|}~-]+(\.[\w!#$%&'*+/=?^`{|}~-]+)*@[a-z\d-]+(\.[a-z\d-]+)*$/i
const relayForm = /^(?:\[[\da-f:]+\]|[\w.-]{1,253}):\d+$/i

const kindOf = (channel: ChannelMessage) => channelKinds.find((kind) => channel[kind])
/** Parses a URL with a throwaway cache, so that no secret URL stays in memory. */
const parseUrl = (url: string) => createDestinationParser()(url)

/** Returns the full URL of an HTTP-based channel. The URL may contain secrets. */
export function urlOf({ webhook, slack, pagerduty }: ChannelMessage): string {
  return pagerduty ? pagerduty.url || pagerDutyUrl : (webhook?.url ?? slack?.url ?? '')
}

export function destinationOf(channel: ChannelMessage): string {
  return channel.email?.relay ?? parseUrl(urlOf(channel)).place
}

/**
 * Fills in the channel's destination, and drops its stored secret if an update points it at another
 * server. Otherwise anyone who may edit a channel could have the secret sent to their own server.
 * `checkChannel` then requires the caller to supply the secret again.
 */
export function completeChannel(
  merged: ChannelMessage,
  update?: MaskedChange<ChannelMessage>,
): ChannelMessage {
  const { current, changes = merged } = update ?? { current: merged }
  const given = changes as ChannelMessage
  const { email, pagerduty } = merged
  const next = { ...merged }
  if (email && (email.relay !== current.email?.relay || email.caPem !== current.email.caPem)) {
    next.email = { ...email, password: given.email?.password ?? '' }
  }
  if (pagerduty && pagerduty.url !== current.pagerduty?.url) {
    next.pagerduty = { ...pagerduty, routingKey: given.pagerduty?.routingKey ?? '' }
  }
  return { ...next, destination: destinationOf(next) }
}

export function checkChannel(v: Violations, next: ChannelMessage, current?: ChannelMessage): void {
  const at = (field: string): FieldPath => ({ v, field: `channel.${field}` })
  checkText(at('description'), next.description, apiLimits.descriptionCharsMax)
  const kinds = channelKinds.filter((kind) => next[kind])
  const before = current && kindOf(current)
  if (before !== undefined && kinds.join() !== before) {
    return v.add('channel.kind', `is ${before} and can not be changed; create another channel`)
  }
  if (kinds.length !== 1) {
    return v.add('channel.kind', `is required: give one of ${channelKinds.join(', ')}`)
  }
  const { webhook, slack, email, pagerduty } = next
  if (slack) checkUrl(at('slack.url'), slack.url)
  if (email) checkEmail(at('email'), email)
  if (webhook) {
    const { url, signingSecret, credential } = webhook
    checkUrl(at('webhook.url'), url)
    if (signingSecret !== '') checkResourceId(v, 'channel.webhook.signing_secret', signingSecret)
    if (credential !== '') checkResourceId(v, 'channel.webhook.credential', credential)
  }
  if (pagerduty) {
    const { url, routingKey } = pagerduty
    const key = at('pagerduty.routing_key')
    if (url !== '') checkUrl(at('pagerduty.url'), url)
    if (routingKey === '') v.add(key.field, 'is required, and again whenever the URL changes')
    else if (!/^[\w-]+$/.test(routingKey)) v.add(key.field, 'must be of letters and digits only')
    checkText(key, routingKey, loginCharsMax)
  }
}

function checkUrl(path: FieldPath, text: string): void {
  const { v, field } = path
  checkText(path, text, apiLimits.urlCharsMax)
  const url = URL.parse(text)
  if (text === '') v.add(field, 'is required')
  else if (url === null || !/^https?:$/.test(url.protocol) || /\s/.test(text)) {
    v.add(field, 'must be one URL that begins with https:// or http://')
  } else if (url.username !== '' || url.password !== '') {
    v.add(field, 'must not hold a user name or password; a webhook can name a credential')
  }
}

function checkEmail(path: FieldPath, email: NonNullable<ChannelMessage['email']>): void {
  const { relay, security, from, to, username, password, caPem } = email
  const refuse = (field: string, why: string): void => path.v.add(`${path.field}.${field}`, why)
  if (!isAddress(relay) || !relayForm.test(relay)) {
    refuse('relay', 'must be host:port, for example smtp.example.com:587')
  }
  if (typeof security !== 'string') refuse('security', 'must be STARTTLS, TLS or NONE')
  const checkAddress = (field: string, address: string): void => {
    if (address.length <= addressCharsMax && mailAddress.test(address)) return
    refuse(field, 'must be one address without a display name, for example ops@example.com')
  }
  checkAddress('from', from)
  if (to.length === 0 || to.length > recipientsMax) {
    refuse('to', `must have 1 to ${recipientsMax} addresses`)
  }
  for (const [position, address] of to.entries()) checkAddress(`to[${position}]`, address)
  checkText(subfield(path, 'username'), username, loginCharsMax)
  checkText(subfield(path, 'password'), password, loginCharsMax)
  if (username === '' && password !== '') refuse('username', 'is required with a password')
  if (username !== '' && password === '') {
    refuse('password', 'is required with a user name, and again whenever the relay or CA changes')
  }
  if (username !== '' && security === 'SMTP_SECURITY_NONE') {
    refuse('security', 'must be STARTTLS or TLS: a password is never sent unencrypted')
  }
  checkText(subfield(path, 'ca_pem'), caPem, caCharsMax)
  if (caPem !== '' && !isCertificate(caPem)) refuse('ca_pem', 'is not a certificate in PEM')
}

function isCertificate(pem: string): boolean {
  try {
    return new X509Certificate(pem).raw.length > 0
  } catch {
    return false
  }
}
