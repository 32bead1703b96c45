// Validates the format of each kind of credential. It does not check that any server accepts it.

import { createPrivateKey, X509Certificate } from 'node:crypto'
import { parseNatsCredentials } from '#engine/catalog/secrets/nats-credentials'
import type { CredentialMessage } from '#engine/catalog/secrets/secret-records'
import { isReservedHeader } from '#engine/delivery/webhook/request-headers'
import { awsForms } from '#engine/kernel/aws-config'
import type { Violations } from '#engine/kernel/violations'
import { apiLimits, namePatterns, snakeCase } from '#proto'
import { checkHosts, checkText, type FieldPath } from '../request/policy-input.ts'

export const credentialKinds = ['bearer', 'basic', 'oauth', 'tls', 'aws', 'header', 'nats'] as const
export type CredentialKind = (typeof credentialKinds)[number]

const allowedHostsMax = 64
/** The maximum length of a token, password or other secret. */
const materialCharsMax = 8 << 10
const nameCharsMax = 1_024
const pemCharsMax = 64 << 10
const scopesMax = 64
const secretHeader = /^[\t\x20-\x7e\x80-\xff]+$/

type Part<Kind extends CredentialKind> = NonNullable<CredentialMessage[Kind]>

/** Helpers for validating the fields of one kind of credential. */
interface FieldChecks {
  readonly at: (name: string) => FieldPath
  /** Adds a violation unless the value has 1 to `max` characters. */
  readonly require: (name: string, value: string, max?: number) => void
}

type Check<Kind extends CredentialKind> = (part: Part<Kind>, fields: FieldChecks) => void

const checks: { readonly [Kind in CredentialKind]: Check<Kind> } = {
  bearer({ token }, { at, require }) {
    require('token', token)
    if (token !== '' && !/^[\x21-\x7e]+$/.test(token))
      refuse(at('token'), 'has characters that are not allowed in an HTTP header')
  },
  basic({ username, password }, { at, require }) {
    require('username', username, nameCharsMax)
    require('password', password)
    if (username.includes(':')) refuse(at('username'), 'must not hold a colon')
  },
  oauth({ tokenUrl, clientId, clientSecret, scopes, audience }, { at, require }) {
    require('token_url', tokenUrl, apiLimits.urlCharsMax)
    require('client_id', clientId, nameCharsMax)
    require('client_secret', clientSecret)
    const url = URL.parse(tokenUrl)
    if (tokenUrl !== '' && (url === null || url.protocol !== 'https:' || url.username !== '')) {
      refuse(at('token_url'), 'must begin with https:// and hold no user name')
    }
    if (scopes.length > scopesMax) refuse(at('scopes'), `has more than ${scopesMax} scopes`)
    for (const [position, scope] of scopes.entries()) {
      if (/^[\x21\x23-\x5b\x5d-\x7e]{1,256}$/.test(scope)) continue
      refuse(at(`scopes[${position}]`), 'must be one word of at most 256 characters')
    }
    checkText(at('audience'), audience, nameCharsMax)
  },
  tls({ certificatePem, privateKeyPem, caPem }, { at, require }) {
    require('certificate_pem', certificatePem, pemCharsMax)
    require('private_key_pem', privateKeyPem, pemCharsMax)
    if (certificatePem === '' || privateKeyPem === '') return
    const certificate = checkCertificate(at('certificate_pem'), certificatePem)
    const key = tryParse(at('private_key_pem'), 'a private key in PEM without a passphrase', () =>
      createPrivateKey(privateKeyPem),
    )
    if (caPem !== '') checkCertificate(at('ca_pem'), caPem)
    if (certificate === undefined || key === undefined || certificate.checkPrivateKey(key)) return
    refuse(at('private_key_pem'), 'does not belong to the certificate')
  },
  aws(aws, fields) {
    fields.require('region', aws.region, nameCharsMax)
    checkAwsKey(aws, fields)
    checkAwsRole(aws, fields)
  },
  nats({ credentials }, { at, require }) {
    require('credentials', credentials, pemCharsMax)
    if (credentials === '' || parseNatsCredentials(credentials) !== undefined) return
    refuse(at('credentials'), "is neither a whole .creds file nor a user's NKey seed (SU...)")
  },
  header({ name, value }, { at, require }) {
    require('value', value)
    if (!namePatterns.headerName.test(name)) refuse(at('name'), 'is not the name of an HTTP header')
    else if (isReservedHeader(name.toLowerCase())) refuse(at('name'), 'is set by schedd itself')
    if (value !== '' && !secretHeader.test(value))
      refuse(at('value'), 'has characters that are not allowed in an HTTP header')
  },
}

function checkAwsKey(aws: Part<'aws'>, { at, require }: FieldChecks): void {
  const { accessKeyId, secretAccessKey, sessionToken } = aws
  if (aws.nodeRole) {
    if (accessKeyId || secretAccessKey || sessionToken) {
      refuse(at('node_role'), 'takes the place of an access key; give only one of them')
    }
    return
  }
  require('access_key_id', accessKeyId, nameCharsMax)
  require('secret_access_key', secretAccessKey)
  checkText(at('session_token'), sessionToken, materialCharsMax)
  if (/[^!-~]/.test(sessionToken)) {
    refuse(at('session_token'), 'has characters that are not allowed in an HTTP header')
  }
}

function checkAwsRole(aws: Part<'aws'>, { at }: FieldChecks): void {
  if (aws.externalId !== '' && aws.roleArn === '') refuse(at('external_id'), 'needs role_arn')
  // A plain key may have any region, because compatible services invent their own.
  if (!aws.nodeRole && aws.roleArn === '') return
  for (const name of ['roleArn', 'externalId', 'region'] as const) {
    const { pattern, advice } = awsForms[name]
    if (aws[name] !== '' && !pattern.test(aws[name])) refuse(at(snakeCase(name)), advice)
  }
}

/** Whether any editor could have the secret sent to their own server, and read it there. */
function goesToAnyHost(credential: CredentialMessage): boolean {
  // A client certificate and an AWS key only sign, so the receiver never gets their secret.
  const sendsSecret = credentialKinds.some(
    (one) => credential[one] && one !== 'tls' && one !== 'aws',
  )
  return sendsSecret && credential.allowedHosts.length === 0
}

/** A `stored` credential that goes to any host may stay so, or it could not be rotated. */
export function checkCredential(
  v: Violations,
  credential: CredentialMessage,
  stored?: CredentialMessage,
): void {
  const at = (field: string): FieldPath => ({ v, field: `credential.${field}` })
  checkText(at('description'), credential.description, apiLimits.descriptionCharsMax)
  checkHosts(at('allowed_hosts'), credential.allowedHosts, allowedHostsMax)
  const kind = credentialKinds.find((each) => credential[each])
  if (kind === undefined) {
    return refuse(at('kind'), `is required: give one of ${credentialKinds.join(', ')}`)
  }
  checks[kind](credential[kind] as never, {
    at: (name) => at(`${kind}.${name}`),
    require: (name, value, max = materialCharsMax) => {
      if (value === '') refuse(at(`${kind}.${name}`), 'is required')
      else checkText(at(`${kind}.${name}`), value, max)
    },
  })
  if (goesToAnyHost(credential) && !(stored && goesToAnyHost(stored))) {
    refuse(
      at('allowed_hosts'),
      `is required for the kind ${kind}, because any editor could otherwise have it sent to ` +
        'their own server: name its receivers, as in --allow-host api.example.com',
    )
  }
}

/** Returns when a TLS client certificate expires, or 0 for other kinds of credential. */
export function expiryMsOf({ tls }: CredentialMessage): number {
  return tls ? new X509Certificate(tls.certificatePem).validToDate.getTime() : 0
}

function checkCertificate(path: FieldPath, pem: string): X509Certificate | undefined {
  return tryParse(path, 'a certificate in PEM', () => new X509Certificate(pem))
}

function refuse({ v, field }: FieldPath, why: string): void {
  v.add(field, why)
}

function tryParse<T>(path: FieldPath, what: string, parse: () => T): T | undefined {
  try {
    return parse()
  } catch {
    // Do not pass on the parser's message, which may quote part of the secret.
    refuse(path, `is not ${what}`)
    return undefined
  }
}
