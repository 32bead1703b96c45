// A small DNS server for tests and benchmarks. It answers A and AAAA queries, and a function
// decides whether a name exists, fails, is slow or gets no answer at all. Like a real server, it
// truncates an answer that is too large for UDP.

import { createSocket } from 'node:dgram'
import { once } from 'node:events'
import { createServer, isIP, type Server } from 'node:net'

export type NameReply =
  | { readonly addresses: readonly string[]; readonly ttl?: number; readonly delayMs?: number }
  | 'NXDOMAIN'
  | 'SERVFAIL'
  | 'REFUSED'
  | 'SILENCE'

/** `name` is in lower case. Only the reply's addresses of the asked family are sent. */
export type Zone = (name: string, family: number) => NameReply

const headerBytes = 12
const familyByType = new Map([
  [1, 4],
  [28, 6],
])
const errorCodes = { SERVFAIL: 2, NXDOMAIN: 3, REFUSED: 5 }

export class NameServer {
  /** Queries from these addresses get no answer. */
  readonly ignored = new Set<string>()
  queryCount = 0
  readonly #zone: Zone
  // A burst of thousands of queries would overflow the default buffer.
  readonly #socket = createSocket({ type: 'udp4', recvBufferSize: 4 << 20 })
  #tcp: Server | undefined
  #isClosed = false

  constructor(zone: Zone) {
    this.#zone = zone
    this.#socket.on('message', (query, from) => {
      const hasEdns = query.readUInt16BE(10) > 0
      this.#answer(query, hasEdns ? 1_200 : 512, (packet) => {
        if (!this.ignored.has(from.address)) this.#socket.send(packet, from.port, from.address)
      })
    })
  }

  /** Returns the server's `address:port`. Port 0 selects a free one. */
  async listen(address: string, port = 53): Promise<string> {
    await once(this.#socket.bind(port, address), 'listening')
    return `${address}:${this.#socket.address().port}`
  }

  /** Accepts TCP on the same port. A silent server stands for a firewall that passes only UDP. */
  async listenOnTcp({ isSilent }: { readonly isSilent: boolean }): Promise<void> {
    const { port, address } = this.#socket.address()
    this.#tcp = createServer((socket) => {
      const send = (packet: Buffer): void =>
        void socket.write(Buffer.from([packet.length >> 8, packet.length & 255, ...packet]))
      let unread = Buffer.alloc(0)
      socket.on('error', () => socket.destroy())
      socket.on('data', (data: Buffer) => {
        unread = Buffer.concat([unread, data])
        while (unread.length >= 2 && unread.length >= 2 + unread.readUInt16BE()) {
          const end = 2 + unread.readUInt16BE()
          if (!isSilent) this.#answer(unread.subarray(2, end), Infinity, send)
          unread = unread.subarray(end)
        }
      })
    })
    await once(this.#tcp.listen(port, address), 'listening')
  }

  close(): void {
    this.#tcp?.close()
    this.#isClosed = true
    this.#socket.close()
  }

  /** The format is that of RFC 1035, section 4.1. */
  #answer(query: Buffer, bytesMax: number, respond: (packet: Buffer) => void): void {
    this.queryCount += 1
    const labels: string[] = []
    let at = headerBytes
    for (let length = query[at++]; length; length = query[at++]) {
      labels.push(query.toString('latin1', at, (at += length)))
    }
    const type = query.readUInt16BE(at)
    const family = familyByType.get(type) ?? 0
    const reply = this.#zone(labels.join('.').toLowerCase(), family)
    if (reply === 'SILENCE') return
    const { addresses = [], ttl = 0, delayMs = 0 } = typeof reply === 'string' ? {} : reply
    const code = typeof reply === 'string' ? errorCodes[reply] : 0
    const matching = addresses.filter((address) => isIP(address) === family)
    const all = matching.map((address) => encodeRecord(type, ttl, address))
    const isTruncated = at + 4 + Buffer.concat(all).length > bytesMax
    const records = isTruncated ? [] : all
    const packet = Buffer.concat([
      query.subarray(0, 2),
      Buffer.from([isTruncated ? 0x83 : 0x81, 0x80 | code, 0, 1, 0, records.length, 0, 0, 0, 0]),
      query.subarray(headerBytes, at + 4),
      ...records,
    ])
    const send = (): void => {
      if (!this.#isClosed) respond(packet)
    }
    if (delayMs === 0) send()
    else setTimeout(send, delayMs).unref()
  }
}

function encodeRecord(type: number, ttl: number, address: string): Buffer {
  const bytes = isIP(address) === 4 ? address.split('.').map(Number) : encodeIpv6(address)
  const record = Buffer.from([0xc0, headerBytes, 0, type, 0, 1, 0, 0, 0, 0, 0, bytes.length])
  record.writeUInt32BE(ttl, 6)
  return Buffer.concat([record, Buffer.from(bytes)])
}

function encodeIpv6(address: string): Buffer {
  const [head = '', tail = ''] = address
    .split('::')
    .map((half) => half.replaceAll(/(\w+):?/g, (_, group: string) => group.padStart(4, '0')))
  return Buffer.from(head.padEnd(32 - tail.length, '0') + tail, 'hex')
}
