// The destinations between which the broker scenarios choose: the lab's webhook receiver, Apache
// Kafka and RabbitMQ. Each run has a name, which also names its topic or queue and begins its ids.

import { Connection } from 'rabbitmq-client'
import type { TaskInput } from '#sdk'
import { type Kafka, startKafka } from '../test-cluster/servers/kafka.ts'
import { startRabbitmq } from '../test-cluster/servers/rabbitmq.ts'
import { type Exactness, IdBitmap } from './id-bitmap.ts'
import type { Lab } from './lab.ts'

export interface Destination {
  /** The process that receives the tasks. */
  readonly pid: number
  /** Prepares an empty place for a run, and returns the fields that send a task there. */
  prepare(run: string): Promise<Partial<TaskInput>>
  /** Reads back what has arrived. The expected ids are the run's name and a number. */
  check(run: string, count: number): Promise<Exactness>
  stop(): Promise<void>
}

export const partitionCount = 12

export async function openWebhooks({ sink }: Lab): Promise<Destination> {
  return {
    pid: sink.pid,
    prepare: () => sink.clear().then(() => ({})),
    check: (run, count) => sink.exactness(run, count, { suffixes: [''], namedMax: 5 }),
    stop: async () => {},
  }
}

/** Creates a connection to these brokers, and returns its id. */
export async function connectKafka({ client }: Lab, kafka: Kafka): Promise<string> {
  const connectionId = `kafka-${kafka.server.port}`
  const addresses = kafka.brokers.map(({ server }) => `127.0.0.1:${server.port}`)
  await client.connections.create({ connectionId, kind: 'KAFKA', addresses })
  return connectionId
}

export async function openKafka(lab: Lab): Promise<Destination> {
  const kafka = await startKafka()
  let connection: string | undefined
  return {
    pid: kafka.server.pid ?? 0,
    async prepare(topic) {
      connection ??= await connectKafka(lab, kafka)
      await kafka.createTopic(topic, { partitions: partitionCount })
      return { message: { connection, kafka: { topic } } }
    },
    async check(topic, count) {
      const ids = new IdBitmap(topic, count)
      for (const { headers } of await kafka.read(topic)) ids.mark(headers['idempotency-key'] ?? '')
      return ids.exactness()
    },
    stop: kafka.stop,
  }
}

const rabbitmqQueues = {
  quorum: { 'x-queue-type': 'quorum' },
  // RabbitMQ 4 stores every classic queue in this format. Older servers must be asked for it.
  classic: { 'x-queue-version': 2 },
} as const

export async function openRabbitmq(
  lab: Lab,
  type: keyof typeof rabbitmqQueues,
): Promise<Destination> {
  const server = await startRabbitmq()
  const url = `amqp://guest:guest@127.0.0.1:${server.port}`
  const admin = new Connection({ url, acquireTimeout: 120_000 }).on('error', () => {})
  let connection: string | undefined
  return {
    pid: server.pid ?? 0,
    async prepare(queue) {
      connection ??= await connectRabbitmq(lab, server.port)
      await admin.queueDeclare({ queue, durable: true, arguments: rabbitmqQueues[type] })
      return { message: { connection, rabbitmq: { routingKey: queue } } }
    },
    async check(queue, count) {
      const ids = new IdBitmap(queue, count)
      const channel = await admin.acquire()
      let { messageCount: unread } = await channel.queueDeclare({ queue, passive: true })
      const emptied = Promise.withResolvers<void>()
      channel.once('close', emptied.resolve)
      await channel.basicConsume({ queue, noAck: true }, ({ headers }) => {
        ids.mark(String(headers?.['idempotency-key']))
        if (--unread === 0) emptied.resolve()
      })
      if (unread > 0) await emptied.promise
      await channel.close()
      return ids.exactness()
    },
    async stop() {
      admin.unsafeDestroy()
      await server.stop()
    },
  }
}

async function connectRabbitmq({ client }: Lab, port: number): Promise<string> {
  const id = `rabbitmq-${port}`
  const basic = { username: 'guest', password: 'guest' }
  await client.credentials.create({ credentialId: id, basic, allowedHosts: ['127.0.0.1'] })
  const addresses = [`127.0.0.1:${port}`]
  await client.connections.create({ connectionId: id, kind: 'RABBITMQ', addresses, credential: id })
  return id
}
