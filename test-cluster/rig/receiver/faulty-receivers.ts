// Webhook receivers that misbehave like real servers do. The URL's path selects an HTTP fault, and
// the port selects a TLS certificate.

import { readFileSync } from 'node:fs'
import { createServer as createHttpsServer } from 'node:https'
import { type AddressInfo, createServer, type Server, type Socket } from 'node:net'
import { join } from 'node:path'

const folder = join(import.meta.dirname, '../testdata')

/** The CA certificates of these servers, for use in NODE_EXTRA_CA_CERTS. */
export const authoritiesPath: string = join(folder, 'authorities.pem')

const ok = 'HTTP/1.1 200 OK\r\ncontent-length: 2\r\n\r\nok'
const endless = 'HTTP/1.1 200 OK\r\ntransfer-encoding: chunked\r\n\r\n'
const megabyte = `100000\r\n${'x'.repeat(1 << 20)}\r\n`

type Behaviour = (socket: Socket, before: number) => void

const answering =
  (text: string): Behaviour =>
  (socket) =>
    socket.write(text)

const ending =
  (text: string): Behaviour =>
  (socket) =>
    socket.end(text)

/** Writes `first`, and then repeats `text` until the client closes the connection. */
const repeating =
  (first: string, text: string, everyMs: number): Behaviour =>
  (socket) => {
    const next = (): void => {
      if (socket.destroyed) return
      socket.write(text, () => setTimeout(next, everyMs))
    }
    socket.write(first, next)
  }

/** The behaviour for each path. `before` is the number of earlier requests to that path. */
const behaviours: Readonly<Record<string, Behaviour>> = {
  '/well': answering(ok),
  '/hangs': () => {},
  '/hangs-in-head': answering('HTTP/1.1 200 OK\r\nconte'),
  '/hangs-in-body': answering('HTTP/1.1 200 OK\r\ncontent-length: 10\r\n\r\nhalf'),
  '/hangs-in-hints': repeating('', 'HTTP/1.1 103 Early Hints\r\n\r\n', 20),
  '/slow-loris': repeating('HTTP/1.1 200 OK\r\nx: ', 'y', 50),
  '/resets-after-the-effect': (socket) => socket.resetAndDestroy(),
  '/resets-in-body': (socket) => {
    socket.write('HTTP/1.1 200 OK\r\ncontent-length: 10\r\n\r\nhalf', () => {
      socket.resetAndDestroy()
    })
  },
  '/half-closed': ending(''),
  '/shorter-than-told': ending('HTTP/1.1 200 OK\r\ncontent-length: 10\r\n\r\nhalf'),
  '/endless-body': repeating(endless, megabyte, 0),
  '/endless-headers': repeating('HTTP/1.1 200 OK\r\n', `x: ${'y'.repeat(4_000)}\r\n`, 0),
  '/not-http': answering('220 mail.example ESMTP ready\r\n'),
  '/two-lengths': answering(
    'HTTP/1.1 200 OK\r\ncontent-length: 2\r\ncontent-length: 3\r\n\r\nokay',
  ),
  '/500-then-200': (socket, before) => {
    socket.write(before === 0 ? 'HTTP/1.1 500 No\r\ncontent-length: 0\r\n\r\n' : ok)
  },
  '/429-then-200': (socket, before) => {
    const less = 'HTTP/1.1 429 Less\r\nretry-after: 2\r\ncontent-length: 0\r\n\r\n'
    socket.write(before === 0 ? less : ok)
  },
  '/redirect-loop': answering(
    'HTTP/1.1 302 Found\r\nlocation: /redirect-loop\r\ncontent-length: 0\r\n\r\n',
  ),
}

export interface FaultyReceivers {
  readonly http: string
  /** The HTTPS URLs, with a valid certificate, an expired one, and one for another host name. */
  readonly secure: string
  readonly expired: string
  readonly otherName: string
  /** Returns the number of requests to a path. */
  readonly cameTo: (path: string) => number
  readonly close: () => void
}

export async function startFaultyReceivers(): Promise<FaultyReceivers> {
  const came = new Map<string, number>()
  const plain = createServer((socket) => {
    socket.on('error', () => socket.destroy())
    socket.on('data', (chunk) => {
      const [method = '', path = ''] = chunk.toString('latin1', 0, 200).split(' ')
      if (method !== 'POST') return
      const before = came.get(path) ?? 0
      came.set(path, before + 1)
      behaviours[path]?.(socket, before)
    })
  })
  const read = (name: string): string => readFileSync(join(folder, name), 'utf8')
  const key = read('key.pem')
  const createTlsReceiver = (name: string): Server =>
    createHttpsServer({ key, cert: read(name) }, (request, response) => {
      request.resume().on('end', () => response.end('ok'))
    })
  const servers = [
    plain,
    createTlsReceiver('localhost.pem'),
    createTlsReceiver('localhost-expired.pem'),
    createTlsReceiver('other-name.pem'),
  ] as const
  const sockets = new Set<Socket>()
  for (const server of servers) {
    server.on('connection', (socket: Socket) => sockets.add(socket))
    await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve))
  }
  const place = (server: Server): string => `localhost:${(server.address() as AddressInfo).port}`
  return {
    http: `http://${place(plain)}`,
    secure: `https://${place(servers[1])}`,
    expired: `https://${place(servers[2])}`,
    otherName: `https://${place(servers[3])}`,
    cameTo: (path) => came.get(path) ?? 0,
    close: () => {
      for (const socket of sockets) socket.destroy()
      for (const server of servers) server.close()
    },
  }
}
