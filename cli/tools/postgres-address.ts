// Turns a PostgreSQL connection string and libpq's environment variables into the connections to
// try. The driver `pg` knows only one host, and does not try TLS unless told to, so its own parser
// is not used.

import { existsSync } from 'node:fs'
import { isIP } from 'node:net'
import { homedir } from 'node:os'
import { join } from 'node:path'
import { unescape } from 'node:querystring'
import type { ConnectionOptions, SecureVersion } from 'node:tls'
import type { ClientConfig } from 'pg'
import { readFileBytes } from '../input/values.ts'
import { UsageError } from '../process/failure.ts'

/** Connection parameters by their names in libpq, such as `host` and `sslmode`. */
export type Parameters = Readonly<Partial<Record<string, string>>>

export interface ConnectionAttempt extends ClientConfig {
  /** If true, the login fails unless it is bound to the TLS session, which `pg` only prefers. */
  readonly needsChannelBinding?: boolean
}

/** The ways to connect to one host, in the order in which to try them. */
export type HostAttempts = readonly ConnectionAttempt[]

const urlPattern = new RegExp(
  /^postgres(?:ql)?(?:\+\w+)?:\/\/(?:([^/?#:]*)(?::([^/?#]*))?@)?/.source +
    /([^/?#]*)(?:\/([^?#]*))?(?:\?([^#]*))?$/.source,
)
const hostPattern = /^(?:\[([^\]]*)\]|([^:]*))(?::(\d*))?$/
const pairPattern = /\s*(\w+)\s*=\s*(?:'((?:\\.|[^'\\])*)'|((?:\\.|[^\s'\\])*))\s*/gy

/** Parses a URL, or `host=a dbname=b`. Returns undefined if the text is neither. */
export function parseConnectionString(text: string): Parameters | undefined {
  const [isUrl, user, password, hostList = '', dbname, query] = urlPattern.exec(text) ?? []
  if (isUrl === undefined) return parsePairs(text)
  const hosts = hostList.split(',').map((one) => hostPattern.exec(one))
  if (hosts.includes(null)) return undefined
  const host = hosts.map((one) => one?.[1] ?? one?.[2]).join()
  const port = hosts.map((one) => one?.[3]).join()
  const given = Object.entries({ user, password, host, port, dbname }).flatMap(([name, value]) =>
    value && /[^,]/.test(value) ? [[name, unescape(value)] as const] : [],
  )
  return Object.fromEntries([...given, ...new URLSearchParams(query)])
}

function parsePairs(text: string): Parameters | undefined {
  const pairs = [...text.matchAll(pairPattern)]
  if (pairs.length === 0 || pairs.map(([all]) => all).join('') !== text) return undefined
  return Object.fromEntries(
    pairs.map(([, name = '', quoted, bare = '']) => [
      name,
      (quoted ?? bare).replaceAll(/\\(.)/g, '$1'),
    ]),
  )
}

/** The parameters that `pg` understands as they are. It reads their variables itself. */
const passedOn = [
  ...['user', 'password', 'options', 'application_name', 'client_encoding', 'sslnegotiation'],
  ...['statement_timeout', 'lock_timeout', 'idle_in_transaction_session_timeout', 'query_timeout'],
]
const connectTimeoutSecondsDefault = 10

export function planConnections(given: Parameters, env: Parameters): HostAttempts[] {
  const get = (name: string): string => given[name] || env[toVariableName(name)] || ''
  refuseUnsupported(given, env)
  const [names = [], addresses = [], ports = []] = ['host', 'hostaddr', 'port'].map((name) =>
    get(name).split(','),
  )
  const count = Math.max(names.length, addresses.length)
  if ((ports.length > 1 && ports.length !== count) || /[^\d,]/.test(get('port'))) {
    const why = 'there is one port for all hosts, or one for each'
    throw new UsageError('the ports do not fit the hosts', why, 'write for example a:5432,b:5433')
  }
  const seconds = Number(get('connect_timeout'))
  const common: ConnectionAttempt = {
    ...planChannelBinding(get('channel_binding')),
    ...Object.fromEntries(Object.entries(given).filter(([name]) => passedOn.includes(name))),
    database: given['dbname'],
    connectionTimeoutMillis: 1_000 * (seconds > 0 ? seconds : connectTimeoutSecondsDefault),
  }
  const modes = listTlsModes(chooseSslMode(given, env), get)
  return Array.from({ length: count }, (_, at) => {
    const host = addresses[at] || names[at] || 'localhost'
    const port = Number(ports[ports.length > 1 ? at : 0] || 5432)
    // The certificate is checked against the host's name, also if `hostaddr` says where to connect.
    // Node refuses an IP address as the server name, and checks `host` if it has none.
    const name = addresses[at] && names[at]
    const named = name ? { [isIP(name) === 0 ? 'servername' : 'host']: name } : {}
    if (host.startsWith('/')) return [{ ...common, host, port, ssl: false }]
    return modes.map((ssl) => ({ ...common, host, port, ssl: ssl && { ...ssl, ...named } }))
  })
}

/** libpq's variables have no underscores, with one exception. */
const toVariableName = (name: string): string =>
  `PG${(name === 'connect_timeout' ? name : name.replaceAll('_', '')).toUpperCase()}`

interface Unsupported {
  /** The values that ask for nothing more than the relay does. */
  readonly harmless?: readonly string[]
  readonly why: string
  readonly fix: string
}

const revocationLists: Unsupported = {
  why: 'the relay does not check whether a certificate has been revoked',
  fix: 'remove it, or connect through a proxy on this machine that checks it',
}

/** The parameters that the relay cannot honour. Ignoring one could weaken the connection. */
const unsupported: Readonly<Record<string, Unsupported>> = {
  service: {
    why: 'the relay does not read pg_service.conf',
    fix: 'name the host and the database',
  },
  sslcrl: revocationLists,
  sslcrldir: revocationLists,
  require_auth: {
    why: 'the relay uses the method that the server asks for',
    fix: 'use channel_binding=require or sslmode=verify-full instead',
  },
  requirepeer: { why: "the relay cannot tell who owns a socket's server", fix: 'remove it' },
  requiressl: { harmless: ['0'], why: 'sslmode has replaced it', fix: 'write sslmode=verify-full' },
  gssencmode: {
    harmless: ['disable', 'prefer'],
    why: 'the relay has no GSSAPI',
    fix: 'use sslmode=verify-full instead',
  },
  sslcertmode: {
    harmless: ['allow'],
    why: 'the relay offers its certificate whenever it has one',
    fix: 'remove it',
  },
}

function refuseUnsupported(given: Parameters, env: Parameters): void {
  for (const [name, { harmless = [], why, fix }] of Object.entries(unsupported)) {
    const value = given[name] ?? env[toVariableName(name)]
    if (!value || harmless.includes(value)) continue
    const source = name in given ? `"${name}"` : toVariableName(name)
    throw new UsageError(`${source} is not supported`, why, fix)
  }
}

function planChannelBinding(mode: string): ConnectionAttempt {
  if (mode === '' || mode === 'disable') return {}
  if (mode === 'prefer') return { enableChannelBinding: true }
  if (mode === 'require') return { enableChannelBinding: true, needsChannelBinding: true }
  const why = 'the modes are disable, prefer and require'
  throw new UsageError(`channel_binding: "${mode}" is not a valid value`, why, 'choose one of them')
}

const tlsVersions: readonly SecureVersion[] = ['TLSv1', 'TLSv1.1', 'TLSv1.2', 'TLSv1.3']

function parseTlsVersion(name: string, text: string): SecureVersion | undefined {
  const version = tlsVersions.find((one) => one.toLowerCase() === text.toLowerCase())
  if (version !== undefined || text === '') return version
  const why = `the versions are ${tlsVersions.join(', ')}`
  throw new UsageError(`${name}: "${text}" is not a valid value`, why, 'choose one of them')
}

/** In libpq, these modes demand or prefer TLS, but may accept the certificate of any host. */
const weakModes = ['prefer', 'require', 'verify-ca']

/**
 * Returns the mode by its name in libpq, whose default applies. Whoever asks for TLS gets the full
 * check, as from `pg`. Released relays rely on that to keep their password from an impostor.
 * `uselibpqcompat` is `pg`'s own switch to libpq's meanings.
 */
function chooseSslMode(given: Parameters, env: Parameters): string {
  const { sslmode, ssl, sslrootcert, sslcert, sslkey, sslnegotiation, uselibpqcompat } = given
  const tighten = (mode: string, weak: readonly string[]): string =>
    weak.includes(mode) && uselibpqcompat !== 'true' ? 'verify-full' : mode
  // `pg` takes `allow` for a request of TLS in a URL, but not in the environment.
  if (sslmode) return tighten(sslmode, ['allow', ...weakModes])
  if (ssl === 'no-verify') return ssl
  if (ssl === '0' || ssl === 'false') return 'disable'
  if (ssl || sslrootcert || sslcert || sslkey || sslnegotiation === 'direct') return 'verify-full'
  if (env['PGSSLMODE']) return tighten(env['PGSSLMODE'], weakModes)
  return env['PGSSLROOTCERT'] === 'system' ? 'verify-full' : 'prefer'
}

function listTlsModes(mode: string, get: (name: string) => string): (ConnectionOptions | false)[] {
  if (mode === 'disable') return [false]
  const read = (name: string, usual: string): Buffer | undefined => {
    if (get(name) !== '') return readFileBytes(get(name), name)
    const path = join(homedir(), '.postgresql', usual)
    return existsSync(path) ? readFileBytes(path, name) : undefined
  }
  const isSystem = get('sslrootcert') === 'system'
  const ca = isSystem ? undefined : read('sslrootcert', 'root.crt')
  const cert = read('sslcert', 'postgresql.crt')
  const key = cert && read('sslkey', 'postgresql.key')
  const usualRevocations = join(homedir(), '.postgresql', 'root.crl')
  if (ca && mode !== 'no-verify' && existsSync(usualRevocations)) {
    const { why, fix } = revocationLists
    throw new UsageError(`${usualRevocations} is not supported`, why, fix)
  }
  const [minVersion, maxVersion] = ['ssl_min_protocol_version', 'ssl_max_protocol_version'].map(
    (name) => parseTlsVersion(name, get(name)),
  )
  const passphrase = get('sslpassword') || undefined
  const full = { ca, cert, key, passphrase, minVersion, maxVersion }
  const unchecked = { ...full, rejectUnauthorized: false }
  // Anybody can get a certificate from a public CA, so without a CA of the user's own the name is
  // always checked too.
  const byAuthority = ca ? { ...full, checkServerIdentity: () => undefined } : full
  const usual = ca || isSystem ? byAuthority : unchecked
  const modes: Record<string, (ConnectionOptions | false)[]> = {
    allow: [false, usual],
    prefer: [usual, false],
    require: [usual],
    'verify-ca': [byAuthority],
    'verify-full': [full],
    'no-verify': [unchecked],
  }
  if (Object.hasOwn(modes, mode)) return modes[mode] ?? []
  const why = 'the modes are disable, allow, prefer, require, verify-ca, verify-full and no-verify'
  throw new UsageError(`sslmode: "${mode}" is not a valid value`, why, 'choose one of them')
}
