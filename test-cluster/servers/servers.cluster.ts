// Checks that the real brokers and databases that other tests need can be started.

import assert from 'node:assert/strict'
import { connect } from 'node:net'
import { test } from 'node:test'
import { Client } from 'pg'
import { startNats } from './nats.ts'
import { startPostgres } from './postgresql.ts'
import { startRabbitmq } from './rabbitmq.ts'
import { startRedis } from './redis.ts'
import { serverFor } from './server-for.ts'

/** Sends `greeting` and returns the server's first bytes. */
function firstWords(port: number, greeting: string): Promise<string> {
  return new Promise((resolve, reject) => {
    const socket = connect({ port, host: '127.0.0.1' })
    socket.once('error', reject)
    socket.once('data', (bytes) => {
      socket.destroy()
      resolve(bytes.toString('latin1'))
    })
    socket.write(greeting, 'latin1')
  })
}

test('Redis answers, and keeps what it confirmed over a crash', async (t) => {
  const redis = await serverFor(t, startRedis)
  if (redis === undefined) return
  assert.equal(await firstWords(redis.port, 'SET kept yes\r\n'), '+OK\r\n')
  await redis.end('SIGKILL')
  await redis.start()
  assert.equal(await firstWords(redis.port, 'GET kept\r\n'), '$3\r\nyes\r\n')
})

test('NATS answers, with JetStream', async (t) => {
  const nats = await serverFor(t, startNats)
  if (nats === undefined) return
  assert.match(await firstWords(nats.port, ''), /^INFO .*"jetstream":true/)
})

test('RabbitMQ answers', async (t) => {
  const rabbitmq = await serverFor(t, startRabbitmq)
  if (rabbitmq === undefined) return
  // The server's first frame is the method connection.start on channel 0 (AMQP 0-9-1, 1.4.2.1).
  const words = await firstWords(rabbitmq.port, 'AMQP\0\0\x09\x01')
  assert.equal(words.slice(0, 3), '\x01\0\0')
})

test('PostgreSQL answers', async (t) => {
  const postgres = await serverFor(t, startPostgres)
  if (postgres === undefined) return
  const client = new Client({ host: '127.0.0.1', port: postgres.port, user: 'postgres' })
  await client.connect()
  const { rows } = await client.query<{ sum: number }>('SELECT 1 + 1 AS sum')
  await client.end()
  assert.deepEqual(rows, [{ sum: 2 }])
})
