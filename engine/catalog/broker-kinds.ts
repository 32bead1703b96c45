// Validates the addresses and connection options of each kind of message broker, without loading
// its driver.

import { X509Certificate } from 'node:crypto'

export type BrokerKind = 'RABBITMQ' | 'NATS' | 'REDIS' | 'KAFKA' | 'SQS'

interface KindRules {
  readonly plain: { readonly scheme: string; readonly port: number }
  readonly secure: { readonly scheme: string; readonly port: number }
  /** A validator for each allowed option. It returns the problem, or '' for a valid value. */
  readonly options: Readonly<Record<string, (value: string) => string>>
}

const anyText = (value: string): string =>
  value === '' || value.length > 255 ? 'must be 1 to 255 characters' : ''
const oneOf =
  (...known: readonly string[]) =>
  (value: string): string =>
    known.includes(value) ? '' : `must be one of ${known.join(', ')}`

/** The maximum length of the option `ca`. */
const caCharsMax = 65_536

/** Validates the option `ca`: certificates that replace the node's trust store for this broker. */
function ca(value: string): string {
  if (value.length > caCharsMax) return `must have at most ${caCharsMax} characters`
  const certificates = value.match(/-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----/g)
  const areRight = certificates?.every((pem) => {
    try {
      return new X509Certificate(pem).raw.length > 0
    } catch {
      return false
    }
  })
  return areRight === true ? '' : 'must be certificates in PEM'
}

const extensionsCharsMax = 1_024

/** Validates Kafka's SASL extensions (RFC 7628, 3.1). The name `auth` is taken by the token. */
function extensions(value: string): string {
  if (value.length > extensionsCharsMax) return `must have at most ${extensionsCharsMax} characters`
  const areRight = value.split(',').every((pair) => /^(?!auth=)[A-Za-z]+=[ -~]+$/.test(pair))
  return areRight ? '' : 'must be name=value pairs with commas between them'
}

export const brokerKinds: Readonly<Record<BrokerKind, KindRules>> = {
  RABBITMQ: {
    plain: { scheme: 'amqp:', port: 5_672 },
    secure: { scheme: 'amqps:', port: 5_671 },
    options: { ca, vhost: anyText },
  },
  NATS: {
    plain: { scheme: 'nats:', port: 4_222 },
    secure: { scheme: 'tls:', port: 4_222 },
    options: { ca, domain: anyText },
  },
  REDIS: {
    plain: { scheme: 'redis:', port: 6_379 },
    secure: { scheme: 'rediss:', port: 6_379 },
    options: {
      ca,
      db: (value) => (/^\d{1,5}$/.test(value) ? '' : 'must be the number of a database'),
    },
  },
  KAFKA: {
    plain: { scheme: 'kafka:', port: 9_092 },
    secure: { scheme: 'kafkas:', port: 9_092 },
    options: {
      ca,
      extensions,
      mechanism: oneOf('PLAIN', 'SCRAM-SHA-256', 'SCRAM-SHA-512', 'AWS_MSK_IAM'),
    },
  },
  SQS: {
    plain: { scheme: 'http:', port: 80 },
    secure: { scheme: 'https:', port: 443 },
    options: { ca },
  },
}

export interface BrokerAddress {
  readonly host: string
  readonly port: number
}

/** Parses `[scheme://]host[:port]`. A string result describes the problem. */
export function parseAddress(kind: BrokerKind, text: string, tls: boolean): BrokerAddress | string {
  const { plain, secure } = brokerKinds[kind]
  const { scheme: expected, port: defaultPort } = tls ? secure : plain
  const match = /^([a-z][a-z0-9+.-]*:)\/\/(.*)$/i.exec(text)
  const scheme = match?.[1]?.toLowerCase() ?? expected
  if (scheme !== expected) {
    const isOther = scheme === plain.scheme || scheme === secure.scheme
    if (isOther) return `begins with ${scheme}//, but tls is ${tls}; change one to match the other`
    return `begins with ${scheme}//; write host:port or ${expected}//host:port`
  }
  const hostAndPort = match?.[2] ?? text
  // Borrow the parser for http: URLs. It drops an explicit port 80, which is restored below.
  const url = URL.parse(`http://${hostAndPort}`)
  if (url === null || url.hostname === '') return 'is not host:port'
  if (url.username !== '' || url.password !== '') {
    return 'must not contain a user name or password; name a credential'
  }
  if (url.search !== '' || url.hash !== '' || url.pathname !== '/') {
    return 'must end after the port; put other settings in options'
  }
  const impliedPort = /:0*80\/?$/.test(hostAndPort) ? 80 : defaultPort
  const host = url.hostname.replace(/^\[(.*)\]$/, '$1')
  return { host, port: url.port === '' ? impliedPort : Number(url.port) }
}
