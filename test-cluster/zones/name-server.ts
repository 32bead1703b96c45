// A DNS server that gives every name the same IPv4 address, and can ignore chosen machines.

import { createSocket } from 'node:dgram'
import { once } from 'node:events'

const headerBytes = 12
const typeA = 1

export class NameServer {
  /** Queries from these addresses get no answer. */
  readonly ignored = new Set<string>()

  /** Listens at `address`, which is also the answer to every query. */
  async listen(address: string): Promise<void> {
    const socket = createSocket('udp4', (query, from) => {
      if (this.ignored.has(from.address)) return
      socket.send(buildAnswer(query, address), from.port, from.address)
    })
    await once(socket.bind(53, address), 'listening')
  }
}

/** See RFC 1035, section 4.1. */
function buildAnswer(query: Buffer, address: string): Buffer {
  const typeAt = query.indexOf(0, headerBytes) + 1
  const isKnown = query.readUInt16BE(typeAt) === typeA
  const flagsAndCounts = [0x81, 0x80, 0, 1, 0, Number(isKnown), 0, 0, 0, 0]
  const record = [0xc0, headerBytes, 0, typeA, 0, 1, 0, 0, 0, 0, 0, 4]
  return Buffer.concat([
    query.subarray(0, 2),
    Buffer.from(flagsAndCounts),
    query.subarray(headerBytes, typeAt + 4),
    Buffer.from(isKnown ? [...record, ...address.split('.').map(Number)] : []),
  ])
}
