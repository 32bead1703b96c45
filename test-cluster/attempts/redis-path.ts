// The path of brokers: a real Redis behind a relay that holds each message until it is let go.

import { once } from 'node:events'
import { type AddressInfo, connect, createServer, type Socket } from 'node:net'
import { Redis } from 'ioredis'
import type { Outcome, Path, Place } from './path.ts'

export function redisPath(port: number): Path {
  return {
    name: 'Redis',
    kind: 'broker',
    async open(place) {
      const { admin, queue } = place
      const redis = new Redis(port, '127.0.0.1')
      const sockets: Socket[] = []
      const relay = createServer((node) => {
        const broker = connect(port, '127.0.0.1')
        sockets.push(node, broker)
        for (const socket of [node, broker]) socket.on('error', () => {})
        broker.pipe(node)
        node.on('data', (chunk: Buffer) => hold(chunk, { broker, redis }, place))
      })
      await once(relay.listen(0, '127.0.0.1'), 'listening')
      const addresses = [`127.0.0.1:${(relay.address() as AddressInfo).port}`]
      await admin.connections.create({ connectionId: queue, kind: 'REDIS', addresses })
      const kill = (): void => {
        for (const socket of sockets) socket.destroy()
      }
      return {
        address: { message: { connection: queue, redisStream: { key: queue } } },
        kill,
        close() {
          kill()
          relay.close()
          redis.disconnect()
        },
      }
    },
  }
}

/** No row sends two messages at once, so each is one chunk. */
function hold(chunk: Buffer, to: { broker: Socket; redis: Redis }, { seen, queue }: Place): void {
  const words = chunk.toString().split('\r\n')
  if (!words.some((word) => word.toLowerCase() === 'xadd')) {
    to.broker.write(chunk)
    return
  }
  // Between a field's name and its value stands the value's length.
  const field = (name: string): string => words[words.indexOf(name) + 2] ?? ''
  seen.runs.add({
    taskId: field('idempotency-key'),
    attempt: Number(field('task-attempt')),
    isLast: undefined,
    async finish({ type }: Outcome) {
      // Redis refuses to add to a key that is no stream.
      await (type === 'return' ? to.redis.del(queue) : to.redis.set(queue, 'text'))
      to.broker.write(chunk)
    },
  })
}
