// A proxy that terminates TLS in front of a plaintext server. The `answers` option can rewrite the
// server's responses.

import { connect, type Socket } from 'node:net'
import { createServer, type TlsOptions } from 'node:tls'
import { freePorts } from '#engine/kernel/free-ports'

export interface TlsGateway {
  readonly port: number
  readonly close: () => Promise<void>
}

export async function startTlsGateway(options: {
  readonly tls: TlsOptions
  readonly toPort: number
  readonly answers?: (bytes: Buffer) => Buffer
}): Promise<TlsGateway> {
  const { tls, toPort, answers = (bytes) => bytes } = options
  const [port = 0] = await freePorts(1)
  const sockets = new Set<Socket>()
  const server = createServer(tls, (client) => {
    const behind = connect(toPort, '127.0.0.1')
    client.pipe(behind)
    behind.on('data', (bytes: Buffer) => client.write(answers(bytes)))
    for (const [one, other] of [[client, behind] as const, [behind, client] as const]) {
      sockets.add(one)
      one.on('error', () => one.destroy())
      one.on('close', () => {
        sockets.delete(one)
        other.destroy()
      })
    }
  })
  await new Promise<void>((resolve) => server.listen(port, '127.0.0.1', resolve))
  return {
    port,
    close: () =>
      new Promise((resolve) => {
        server.close(() => resolve())
        for (const socket of sockets) socket.destroy()
      }),
  }
}
