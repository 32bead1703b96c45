// Runs the attempt tests (the rows of table.ts) against a message broker. A relay in front of a
// real Redis holds each message until the test decides the outcome of the attempt.

import { once } from 'node:events'
import { type AddressInfo, connect, createServer, type Socket } from 'node:net'
import { Redis } from 'ioredis'
import type { Outcome, Path, RowContext } from './path.ts'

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

/**
 * Holds back an XADD and forwards everything else. No row sends two messages at once, so each
 * message is one chunk.
 */
function hold(
  chunk: Buffer,
  to: { broker: Socket; redis: Redis },
  { seen, queue }: RowContext,
): void {
  const words = chunk.toString().split('\r\n')
  if (!words.some((word) => word.toLowerCase() === 'xadd')) {
    to.broker.write(chunk)
    return
  }
  // In the Redis protocol, the value's length comes between a field's name and its value.
  const field = (name: string): string => words[words.indexOf(name) + 2] ?? ''
  seen.runs.add({
    taskId: field('idempotency-key'),
    attempt: Number(field('task-attempt')),
    isLast: undefined,
    async finish({ type }: Outcome) {
      // To make the attempt fail, store a string under the key. Redis then refuses the XADD.
      await (type === 'return' ? to.redis.del(queue) : to.redis.set(queue, 'text'))
      to.broker.write(chunk)
    },
  })
}
