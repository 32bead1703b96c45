// Parses and validates network addresses and CIDR ranges from the configuration.

import { isIP, isIPv4 } from 'node:net'

/** Splits an address such as `a.example:7401` or `[::1]:7401`, and removes IPv6 brackets. */
export function hostAndPort(address: string): { readonly host: string; readonly port: number } {
  const colon = address.lastIndexOf(':')
  const host = address.slice(0, colon).replace(/^\[|\]$/g, '')
  return { host, port: Number(address.slice(colon + 1)) }
}

/** Returns whether the text is a CIDR range: an IP address and a prefix length. */
export function isNetwork(text: string): boolean {
  const [address = '', prefix = '', ...rest] = text.split('/')
  const family = isIP(address)
  if (family === 0 || rest.length > 0) return false
  return /^\d{1,3}$/.test(prefix) && Number(prefix) <= (family === 4 ? 32 : 128)
}

export const networkAdvice =
  'is not a network; write an address and a prefix length, for example "10.0.0.0/8" or "fd00::/8"'

/** Returns whether the text has the form `host:port` with a valid port. */
export function isAddress(text: string): boolean {
  const port = Number(addressForm.exec(text)?.[1] ?? 0)
  return port >= 1 && port <= portMax
}

export const addressAdvice =
  'must be "host:port" with a port of 1 to 65535, for example "10.0.0.1:7400"'

/** Whether the address is reachable only from its own machine. */
export function isLoopback(address: string): boolean {
  const { host } = hostAndPort(address)
  return host === 'localhost' || host === '::1' || (isIPv4(host) && host.startsWith('127.'))
}

const addressForm = /^(?:\[[0-9a-fA-F:]+\]|[^\s:]+):(\d{1,5})$/
const portMax = 65_535

/** Matches an entry of a list of allowed hosts: a host, or `*.` and a domain. */
export const hostPattern =
  /^(\*\.)?[a-z0-9]([a-z0-9-]*[a-z0-9])?(\.[a-z0-9]([a-z0-9-]*[a-z0-9])?)*$/i
