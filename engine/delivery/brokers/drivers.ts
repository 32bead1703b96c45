// Loads a broker's driver at its first use. The client libraries are optional packages, which a
// node may not have (docs/internals/design/delivery.md).

import type { BrokerKind } from '#engine/catalog/broker-kinds'
import { codeOf } from './driver-support.ts'
import { createKafkaDriver } from './kafka.ts'
import { createNatsDriver } from './nats.ts'
import { type Driver, messageOf, OpenError } from './publisher.ts'
import { createRabbitmqDriver } from './rabbitmq.ts'
import { createRedisDriver } from './redis.ts'
import { createSqsDriver } from './sqs.ts'

interface DriverLoader {
  readonly packages: readonly string[]
  readonly load: () => Promise<Driver>
}

const driverLoaders: Readonly<Record<BrokerKind, DriverLoader>> = {
  RABBITMQ: {
    packages: ['rabbitmq-client'],
    load: async () => createRabbitmqDriver(await import('rabbitmq-client')),
  },
  NATS: {
    packages: ['@nats-io/transport-node', '@nats-io/jetstream'],
    load: async () =>
      createNatsDriver({
        transport: await import('@nats-io/transport-node'),
        jetstream: await import('@nats-io/jetstream'),
      }),
  },
  REDIS: { packages: ['ioredis'], load: async () => createRedisDriver(await import('ioredis')) },
  KAFKA: {
    packages: ['@platformatic/kafka'],
    load: async () =>
      createKafkaDriver({
        ...(await import('@platformatic/kafka')),
        ...(await import('@platformatic/kafka/apis')),
      }),
  },
  SQS: {
    packages: ['@aws-sdk/client-sqs'],
    load: async () => createSqsDriver(await import('@aws-sdk/client-sqs')),
  },
}

export async function loadDriver(kind: BrokerKind): Promise<Driver> {
  const { packages, load: loadPackages } = driverLoaders[kind]
  try {
    return await loadPackages()
  } catch (error) {
    const names = packages.join(' ')
    const isMissing = ['ERR_MODULE_NOT_FOUND', 'MODULE_NOT_FOUND'].includes(codeOf(error))
    const why = isMissing
      ? `messages for ${kind} need packages that this node does not have: npm install ${names}`
      : `${names} can not be loaded: ${messageOf(error)}`
    throw new OpenError('CONFIGURATION', why, error)
  }
}
