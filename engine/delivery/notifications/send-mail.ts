// Sends one mail through an SMTP relay. The mail library is given a socket that the address guard
// has checked. It never gets a name, because a second DNS lookup could return a forbidden address
// (EGRESS-1).

import type { Socket } from 'node:net'
import { Duplex } from 'node:stream'
import type { ChannelMessage } from '#engine/catalog/secrets/channel-record'
import { hostAndPort } from '#engine/kernel/addresses'
import { AddressRefused } from '../address-guard.ts'
import { describeConnectFailure } from '../failures.ts'
import type { Connector } from '../webhook/connector.ts'
import {
  formatBody,
  delivered,
  failed,
  type Notification,
  redactSecrets,
  type SendResult,
  formatTitle,
} from './notification.ts'

/** The maximum number of bytes that a relay may send for one mail, including its TLS handshake. */
const relayBytesMax = 64 << 10
/**
 * The value for the library's own timeouts, which must not fire before the caller's signal does.
 */
const neverMs = 2 ** 31 - 1

type EmailChannel = NonNullable<ChannelMessage['email']>

export interface Mail {
  readonly channel: EmailChannel
  readonly notification: Notification
  /** The recipients that already received the mail in an earlier try. */
  readonly reached: readonly string[]
}

/** How the mail library reports a relay's reply. */
interface Refusal {
  readonly responseCode?: number | undefined
  readonly recipient?: string | undefined
  /** Present if every recipient was refused. */
  readonly rejectedErrors?: readonly Refusal[] | undefined
}

/** A 4xx reply is a temporary failure, and a 5xx reply is permanent (RFC 5321, section 4.2.1). */
const isFinal = ({ responseCode = 0 }: Refusal): boolean => responseCode >= 500

/** Sends the mail. It never rejects, and reports errors in the result. */
export async function sendMail(
  connector: Connector,
  mail: Mail,
  signal: AbortSignal,
): Promise<SendResult> {
  const { relay } = mail.channel
  const late = failed(`${relay} did not answer in time`)
  if (signal.aborted) return late
  const { promise, resolve } = Promise.withResolvers<SendResult>()
  const giveUp = (): void => resolve(late)
  signal.addEventListener('abort', giveUp)
  const { host: hostname, port } = hostAndPort(relay)
  // To the connector, `http:` means a plain TCP connection.
  connector.connect({ hostname, port: String(port), protocol: 'http:' }, (error, socket) => {
    if (error !== null) return resolve(failed(explainUnreachable(error, relay)))
    void promise.then(() => socket.destroy())
    if (signal.aborted) return
    const refuse = (cause: unknown): void => resolve(toFailedResult(cause, mail.channel))
    submit(limitIncomingBytes(socket, refuse), mail).then(resolve, refuse)
  })
  return await promise.finally(() => signal.removeEventListener('abort', giveUp))
}

/**
 * Wraps the socket in a stream that limits how much the relay can send. The mail library queues any
 * number of lines, and processes them even after the connection has ended. A listener on the socket
 * would not be enough, because TLS reads bypass it.
 */
function limitIncomingBytes(socket: Socket, onExcess: (error: Error) => void): Socket {
  const stream = new Duplex({
    read: () => {},
    write: (chunk: Buffer, _, done) => socket.write(chunk, done),
    // Close asynchronously, as a real socket does, so that a failed handshake is reported first.
    destroy: (error, done) => setImmediate(done, error),
  })
  socket.on('data', (chunk) => {
    if (socket.bytesRead <= relayBytesMax) stream.push(chunk)
    else onExcess(new Error(`it sent more than ${relayBytesMax} bytes; is it an SMTP server?`))
  })
  socket.on('error', (error) => stream.destroy(error)).on('close', () => stream.push(null))
  // An error may come before the library listens. The caller's signal is the only timeout.
  stream.on('error', () => {})
  return Object.assign(stream, { setTimeout: () => stream }) as unknown as Socket
}

async function submit(connection: Socket, mail: Mail): Promise<SendResult> {
  const { channel, notification, reached } = mail
  const to = channel.to.filter((address) => !reached.includes(address))
  if (to.length === 0) return delivered
  // The library is loaded on first use, because most nodes never send a mail.
  const { createTransport } = await import('nodemailer')
  const { relay, security, username: user, password: pass, caPem, from } = channel
  const isPlain = security === 'SMTP_SECURITY_NONE'
  const secure = security === 'SMTP_SECURITY_TLS'
  const domain = from.slice(from.indexOf('@'))
  const transport = createTransport({
    ...hostAndPort(relay),
    connection,
    secure,
    ignoreTLS: isPlain,
    requireTLS: !isPlain && !secure,
    // Greet with the sender's domain. On a host without a domain the library would greet as
    // [127.0.0.1], and some relays then disconnect.
    name: domain.slice(1),
    connectionTimeout: neverMs,
    greetingTimeout: neverMs,
    ...(user === '' ? {} : { auth: { user, pass } }),
    tls: caPem === '' ? {} : { ca: caPem },
  })
  const thread = `<${notification.alertKey}-${Date.parse(notification.startTime)}${domain}>`
  const sending = transport.sendMail({
    envelope: { from, to },
    from,
    to: [...channel.to],
    subject: formatTitle(notification),
    text: `${formatBody(notification)}\n`,
    messageId: `<${notification.id}${domain}>`,
    references: thread,
    // This header suppresses out-of-office replies (RFC 3834).
    headers: { 'Auto-Submitted': 'auto-generated' },
  })
  const { rejectedErrors: refusals = [] }: Refusal = await sending.catch((error: Refusal) => {
    if (reached.length === 0 || error.rejectedErrors === undefined) throw error
    return error
  })
  return toSendResult(refusals, channel)
}

/** Builds the result for a mail that reached at least one recipient. */
function toSendResult(refusals: readonly Refusal[], { relay, to }: EmailChannel): SendResult {
  if (refusals.length === 0) return delivered
  const left = refusals.map(({ recipient = '' }) => recipient)
  const error = `${relay} refused the recipient ${left.join(', ')}`
  if (refusals.every(isFinal)) return { isDelivered: true, error }
  // The library writes domains in lower case.
  const isLeft = (address: string): boolean =>
    left.some((one) => one.toLowerCase() === address.toLowerCase())
  return { ...failed(`${error} for now`), reached: to.filter((address) => !isLeft(address)) }
}

function explainUnreachable(error: Error, relay: string): string {
  if (!(error instanceof AddressRefused)) return describeConnectFailure(error, relay)
  return (
    `${relay} is a private address or a standard mail port; an operator can allow it by ` +
    'notifications.smtpRelays in the configuration of the nodes'
  )
}

function toFailedResult(cause: unknown, { relay, username, password }: EmailChannel): SendResult {
  const message = cause instanceof Error ? cause.message : String(cause)
  // The forms in which AUTH PLAIN and AUTH LOGIN send the password.
  const encoded = [`\0${username}\0${password}`, password].map((text) =>
    Buffer.from(text).toString('base64'),
  )
  const isLasting = cause instanceof Error && isFinal(cause as Refusal)
  return { ...failed(`${relay}: ${redactSecrets(message, [...encoded, password])}`), isLasting }
}
