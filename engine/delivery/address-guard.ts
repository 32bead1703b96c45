// Protects against server-side request forgery (SSRF): a user's URL must not reach addresses that
// only this machine can reach. This file lists the refused networks and ports, and applies the
// operator's exceptions.
//   EGRESS-3. Addresses are compared as numbers; how they were written does not matter.

import { BlockList, isIP } from 'node:net'
import { isNetwork, networkAdvice } from '#engine/kernel/addresses'

// These are the ranges in IANA's special-purpose registries, plus multicast.
const refusedV4 = [
  '0.0.0.0/8', // this host
  '10.0.0.0/8', // private
  '100.64.0.0/10', // carrier-grade translation; some clouds have their metadata here
  '127.0.0.0/8', // loopback
  '168.63.129.16/32', // Azure's internal endpoint, although the address is public
  '169.254.0.0/16', // link-local; metadata of most clouds
  '172.16.0.0/12', // private
  '192.0.0.0/24', // protocol assignments
  '192.0.2.0/24', // documentation
  '192.31.196.0/24', // AS112
  '192.52.193.0/24', // AMT
  '192.88.99.0/24', // 6to4 relays
  '192.168.0.0/16', // private
  '192.175.48.0/24', // AS112
  '198.18.0.0/15', // benchmarks
  '198.51.100.0/24', // documentation
  '203.0.113.0/24', // documentation
  '224.0.0.0/4', // multicast
  '240.0.0.0/4', // reserved, and broadcast
]

// Only 2000::/3 is public. Everything outside it is refused, and so are the special-purpose ranges
// inside it.
const refusedV6 = [
  '::/3', // unspecified, loopback, compatible, mapped, translated (64:ff9b::/96), discard
  '4000::/2', // not assigned
  '8000::/1', // not assigned, unique local, link-local, site-local, multicast
  '2001::/23', // protocol assignments, Teredo, ORCHID
  '2001:db8::/32', // documentation
  '2002::/16', // 6to4: holds any IPv4 address
  '2620:4f:8000::/48', // AS112
  '3fff::/20', // documentation
]

/**
 * The ports of protocols that could mistake an HTTP request for commands or mail. The list is based
 * on the "bad ports" of the Fetch standard. Allowed networks are exempt.
 */
const refusedPorts: readonly number[] = [
  21, // FTP
  22, // SSH
  23, // Telnet
  25, // SMTP
  110, // POP
  119, // NNTP
  143, // IMAP
  465, // SMTP
  587, // SMTP
  6379, // Redis
  6667, // IRC
  11_211, // Memcached
]

export const refusedNetworks: readonly string[] = [...refusedV4, ...refusedV6]

/** The error for a host whose addresses are all refused by this node's current configuration. */
export class AddressRefused extends Error {
  override readonly name = 'AddressRefused'
  readonly code = 'ERR_ADDRESS_REFUSED'

  constructor(host: string, addresses: readonly string[], port = 0) {
    const is = addresses.length === 1 && addresses[0] === host ? '' : `${host} is `
    const why = refusedPorts.includes(port)
      ? `not a public address, or port ${port}, which webhooks may not use`
      : 'not a public address'
    super(
      `${is}${addresses.join(', ')}: ${why}; ` +
        'an operator can allow its network by webhook.allowNetworks',
    )
  }
}

export interface AddressGuard {
  /** True for a forbidden destination, and for any text that is not an IP address. */
  refuses(address: string, port?: number): boolean
}

/** Throws if one of the networks is not valid CIDR. */
export function createAddressGuard(allowNetworks: readonly string[]): AddressGuard {
  const refused = new Networks(refusedNetworks)
  const allowed = new Networks(allowNetworks)
  return {
    refuses(address, port = 0) {
      // Strip an IPv6 zone, as in fe80::1%eth0. It only names a local interface.
      const plain = unwrapMappedIpv4(address.split('%', 1)[0] ?? '')
      if (isIP(plain) === 0) return true
      return (refused.has(plain) || refusedPorts.includes(port)) && !allowed.has(plain)
    },
  }
}

/**
 * Creates a guard that rebuilds itself whenever a configuration reload replaces the list of allowed
 * networks.
 */
export function createReloadingGuard(allowNetworks: () => readonly string[]): AddressGuard {
  let networks = allowNetworks()
  let guard = createAddressGuard(networks)
  return {
    refuses(address, port) {
      if (networks !== allowNetworks()) {
        networks = allowNetworks()
        guard = createAddressGuard(networks)
      }
      return guard.refuses(address, port)
    },
  }
}

/**
 * A set of networks, with a separate list for IPv4 and IPv6. A shared list would treat 8.8.8.8 as
 * ::ffff:8.8.8.8 and find it in ::/3.
 */
class Networks {
  private readonly v4 = new BlockList()
  private readonly v6 = new BlockList()

  constructor(networks: readonly string[]) {
    for (const network of networks) this.add(network)
  }

  has(address: string): boolean {
    return isIP(address) === 4 ? this.v4.check(address, 'ipv4') : this.v6.check(address, 'ipv6')
  }

  private add(network: string): void {
    if (!isNetwork(network)) throw new Error(`webhook.allowNetworks: "${network}" ${networkAdvice}`)
    const [address = '', prefix = ''] = network.split('/')
    if (isIP(address) === 4) this.v4.addSubnet(address, Number(prefix), 'ipv4')
    else this.v6.addSubnet(address, Number(prefix), 'ipv6')
  }
}

/** Unwraps an IPv4-mapped address (::ffff:127.0.0.1, ::ffff:7f00:1); returns others as is. */
function unwrapMappedIpv4(address: string): string {
  if (isIP(address) !== 6) return address
  // The URL parser normalizes the address, so every spelling of it gives the same result
  // (EGRESS-3).
  const canonical = new URL(`http://[${address}]`).hostname
  const match = /^\[::ffff:([0-9a-f]{1,4}):([0-9a-f]{1,4})\]$/.exec(canonical)
  if (match === null) return address
  const high = Number.parseInt(match[1] ?? '', 16)
  const low = Number.parseInt(match[2] ?? '', 16)
  return `${high >> 8}.${high & 255}.${low >> 8}.${low & 255}`
}
