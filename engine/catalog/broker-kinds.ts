// The kinds of brokers: what their connections look like. Known without any of their packages.
// Owns: addresses, options and credentials of each kind.  Does not: speak to them (the drivers).

import { X509Certificate } from 'node:crypto'

export type BrokerKind = 'RABBITMQ' | 'NATS' | 'REDIS' | 'KAFKA' | 'SQS'

interface KindRules {
  readonly plainScheme: string
  readonly secureScheme: string
  readonly plainPort: number
  readonly securePort: number
  /** Options that a connection may have, and what is wrong with a value; '' : nothing. */
  readonly options: Readonly<Record<string, (value: string) => string>>
}

const anyText = (value: string): string =>
  value === '' || value.length > 255 ? 'must be 1 to 255 characters' : ''
const oneOf =
  (...known: readonly string[]) =>
  (value: string): string =>
    known.includes(value) ? '' : `must be one of ${known.join(', ')}`

/** Of the option `ca`. */
const caCharsMax = 65_536

/** Who may have signed the broker's certificate, instead of those whom the node trusts. */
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

export const brokerKinds: Readonly<Record<BrokerKind, KindRules>> = {
  RABBITMQ: {
    plainScheme: 'amqp:',
    secureScheme: 'amqps:',
    plainPort: 5_672,
    securePort: 5_671,
    options: { ca, vhost: anyText },
  },
  NATS: {
    plainScheme: 'nats:',
    secureScheme: 'tls:',
    plainPort: 4_222,
    securePort: 4_222,
    options: { ca, domain: anyText },
  },
  REDIS: {
    plainScheme: 'redis:',
    secureScheme: 'rediss:',
    plainPort: 6_379,
    securePort: 6_379,
    options: {
      ca,
      db: (value) => (/^\d{1,5}$/.test(value) ? '' : 'must be the number of a database'),
    },
  },
  KAFKA: {
    plainScheme: 'kafka:',
    secureScheme: 'kafkas:',
    plainPort: 9_092,
    securePort: 9_092,
    options: { ca, mechanism: oneOf('PLAIN', 'SCRAM-SHA-256', 'SCRAM-SHA-512') },
  },
  SQS: {
    plainScheme: 'http:',
    secureScheme: 'https:',
    plainPort: 80,
    securePort: 443,
    options: { ca },
  },
}

export interface BrokerAddress {
  readonly host: string
  readonly port: number
}

/** `host:port`, or with a scheme; or, as a string, what is wrong with it. */
export function parseAddress(kind: BrokerKind, text: string, tls: boolean): BrokerAddress | string {
  const { plainScheme, secureScheme, plainPort, securePort } = brokerKinds[kind]
  const expected = tls ? secureScheme : plainScheme
  const match = /^([a-z][a-z0-9+.-]*:)\/\/(.*)$/i.exec(text)
  const scheme = match?.[1]?.toLowerCase() ?? expected
  if (scheme !== expected) {
    const isOther = scheme === plainScheme || scheme === secureScheme
    if (isOther) return `begins with ${scheme}//, but tls is ${tls}; let both say the same`
    return `begins with ${scheme}//; write host:port or ${expected}//host:port`
  }
  const place = match?.[2] ?? text
  // The rules of http: are those of any host and port, but for the port that it leaves out.
  const url = URL.parse(`http://${place}`)
  if (url === null || url.hostname === '') return 'is not host:port'
  if (url.username !== '' || url.password !== '') {
    return 'must not contain a user name or password; name a credential'
  }
  if (url.search !== '' || url.hash !== '' || url.pathname !== '/') {
    return 'must end after the port; what else there is to say belongs into options'
  }
  const isPort80 = /:0*80\/?$/.test(place)
  const unsaid = isPort80 ? 80 : tls ? securePort : plainPort
  const host = url.hostname.replace(/^\[(.*)\]$/, '$1')
  return { host, port: url.port === '' ? unsaid : Number(url.port) }
}
