// Reads how this machine resolves names: hosts(5), resolv.conf(5), nsswitch.conf(5) and
// gai.conf(5). Node's DNS client takes only the name servers from them.

import { getDefaultResultOrder, type LookupAddress } from 'node:dns'
import { readFileSync } from 'node:fs'
import { isIP } from 'node:net'
import { hostname, networkInterfaces } from 'node:os'

/** The texts of the files, which are empty if a file is missing, and facts about the machine. */
export interface NameSources {
  readonly hosts: string
  readonly resolvConf: string
  readonly nsswitch: string
  readonly gaiConf: string
  /** The value of Node's option `--dns-result-order`. */
  readonly resultOrder: string
  readonly platform: string
  readonly ownName: string
  readonly ownAddresses: readonly string[]
}

export interface NameSettings {
  readonly hosts: ReadonlyMap<string, readonly LookupAddress[]>
  readonly searchDomains: readonly string[]
  /** A name with fewer dots is tried in the search domains first. */
  readonly ndots: number
  readonly serverCount: number
  /** The system waits this long for each name server, over all its attempts. */
  readonly serverTimeoutMs: number
  /** The system waits this long before it turns to the next name server. */
  readonly tryTimeoutMs: number
  readonly asksForIpv6: boolean
  /** Returns whether this IPv6 address is tried before the host's IPv4 addresses. */
  readonly prefersIpv6: (address: string) => boolean
  /** Returns whether the system might answer differently than the hosts file and DNS. */
  needsSystem(name: string): boolean
}

/** These sources of nsswitch.conf know only the names of this machine and its neighbours. */
const localSource = /^(myhostname|mymachines|libvirt(_guest)?|mdns[46]?_minimal)$/
/** IPv6 is preferred between two addresses of the same kind: loopback, global or private. */
const ipv6Kinds = [/^::1$/, /^[23][\da-f]{3}:/, /^f[cd][\da-f]{2}:/]
const systemdStub = '127.0.0.53'

/** Throws if the process has no free file descriptor. */
export function readNameSources(): NameSources {
  const { LOCALDOMAIN: domains, RES_OPTIONS: options = '' } = process.env
  const overrides = `\noptions ${options}\n${domains === undefined ? '' : `search ${domains}`}`
  return {
    hosts: readIfPresent('/etc/hosts'),
    resolvConf: readIfPresent('/etc/resolv.conf') + overrides,
    nsswitch: readIfPresent('/etc/nsswitch.conf'),
    gaiConf: readIfPresent('/etc/gai.conf'),
    resultOrder: getDefaultResultOrder(),
    platform: process.platform,
    ownName: hostname().toLowerCase(),
    ownAddresses: listOwnAddresses(),
  }
}

export function parseNameSettings(sources: NameSources): NameSettings {
  const { ownName, resultOrder } = sources
  const lines = splitLines(sources.resolvConf)
  const listValues = (keyword: string): string[] =>
    lines.flatMap(([first, ...values]) => (first === keyword ? values : []))
  const options = listValues('options')
  const readOption = (name: string, otherwise: number): number => {
    const pattern = new RegExp(`^${name}:\\d+$`)
    return Number(options.findLast((option) => pattern.test(option))?.split(':')[1] ?? otherwise)
  }
  const search = lines.findLast(([first]) => first === 'search' || first === 'domain')
  const domains = search?.slice(1) ?? [ownName.split('.').slice(1).join('.')]
  const services = listHostServices(sources.nsswitch, listValues('nameserver'))
  const [first, second] = services.filter((service) => !localSource.test(service))
  // Other systems choose name servers by domain, for example for a VPN, and no file says so. The
  // option `use-vc` means that DNS works only over TCP.
  const isPlain =
    sources.platform === 'linux' &&
    first === 'files' &&
    second === 'dns' &&
    !options.includes('use-vc')
  const hasMoreSources = services.some((service) => service !== 'files' && service !== 'dns')
  // Operators turn the preference for IPv6 off with Node's option, or with this line.
  const prefersIpv4 =
    resultOrder === 'ipv4first' ||
    /^[ \t]*precedence\s+::ffff:0:0\/96\s+100\b/m.test(sources.gaiConf)
  const ownKinds = ipv6Kinds.filter((kind) => sources.ownAddresses.some((own) => kind.test(own)))
  const tryTimeoutMs = 1_000 * (readOption('timeout', 5) || 1)
  return {
    hosts: parseHosts(isPlain ? sources.hosts : ''),
    searchDomains: domains.map((domain) => domain.replace(/\.$/, '')).filter(Boolean),
    ndots: readOption('ndots', 1),
    serverCount: listValues('nameserver').length || 1,
    tryTimeoutMs,
    serverTimeoutMs: tryTimeoutMs * (readOption('attempts', 2) || 1),
    asksForIpv6: !options.includes('no-aaaa'),
    prefersIpv6: (address) =>
      resultOrder === 'ipv6first' || (!prefersIpv4 && ownKinds.some((kind) => kind.test(address))),
    needsSystem: (name) =>
      !isPlain ||
      /(^|\.)localhost\.?$/.test(name) ||
      (hasMoreSources && (name === ownName || /^[^.]+(\.local)?\.?$/.test(name))),
  }
}

function listHostServices(nsswitch: string, nameServers: readonly string[]): string[] {
  const line = /^[ \t]*hosts[ \t]*:([^#\n]*)/m.exec(nsswitch)?.[1] ?? 'files dns'
  const services = line.replaceAll(/\[.*?\]/g, ' ').match(/\S+/g) ?? []
  // systemd-resolved gives the same answers through its stub server, except for local names.
  return services.flatMap((service) =>
    service === 'resolve' && nameServers[0] === systemdStub ? ['dns', service] : [service],
  )
}

function parseHosts(text: string): Map<string, LookupAddress[]> {
  const hosts = new Map<string, LookupAddress[]>()
  for (const [address = '', ...names] of splitLines(text)) {
    const family = isIP(address)
    if (family === 0) continue
    for (const name of names) hosts.set(name, [...(hosts.get(name) ?? []), { address, family }])
  }
  return hosts
}

/** Returns the words of each line, in lower case and without comments. */
function splitLines(text: string): string[][] {
  const lines = text.toLowerCase().split('\n')
  return lines.map((line) => line.replace(/[#;].*/, '').match(/\S+/g) ?? [])
}

function readIfPresent(path: string): string {
  try {
    return readFileSync(path, 'utf8')
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException
    if (code === 'ENOENT' || code === 'EACCES') return ''
    throw error
  }
}

function listOwnAddresses(): string[] {
  try {
    return Object.values(networkInterfaces()).flatMap((all = []) => all.map((one) => one.address))
  } catch {
    // A sandbox may refuse the call. IPv4 is then tried first.
    return []
  }
}
