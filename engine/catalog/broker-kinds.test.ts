// Tests parsing broker addresses. A failure means that an unusable connection is accepted, or that
// one leads to the wrong address.

import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import test from 'node:test'
import { createAddressGuard } from '#engine/delivery/address-guard'
import { createEndpoints } from '#engine/delivery/brokers/endpoints'
import { OpenError } from '#engine/delivery/brokers/publisher'
import type { Resolve } from '#engine/delivery/names/resolver'
import { type BrokerKind, brokerKinds, parseAddress } from './broker-kinds.ts'

test('addresses are host and port, with the ports of their kind', () => {
  const good: readonly (readonly [BrokerKind, string, boolean, string, number])[] = [
    ['RABBITMQ', 'mq.internal', false, 'mq.internal', 5_672],
    ['RABBITMQ', 'amqps://mq.internal', true, 'mq.internal', 5_671],
    ['NATS', 'nats://10.0.0.1:80', false, '10.0.0.1', 80],
    ['REDIS', '[fd00::1]:6380', false, 'fd00::1', 6_380],
    ['SQS', 'https://sqs.eu-west-1.amazonaws.com', true, 'sqs.eu-west-1.amazonaws.com', 443],
  ]
  for (const [kind, text, tls, host, port] of good) {
    assert.deepEqual(parseAddress(kind, text, tls), { host, port }, text)
  }
})

test('an invalid address is explained', () => {
  const bad: readonly (readonly [BrokerKind, string, boolean, RegExp])[] = [
    ['RABBITMQ', 'amqps://mq', false, /tls is false/],
    ['RABBITMQ', 'redis://mq', false, /write host:port or amqp:/],
    ['RABBITMQ', 'amqp://guest:guest@mq', false, /name a credential/],
    ['RABBITMQ', 'amqp://mq/vhost', false, /put other settings in options/],
    ['REDIS', 'a b', false, /is not host:port/],
    ['REDIS', '', false, /is not host:port/],
  ]
  for (const [kind, text, tls, words] of bad) {
    const parsed = parseAddress(kind, text, tls)
    assert.ok(typeof parsed === 'string', text)
    assert.match(parsed, words)
  }
})

test('an authority is one or more certificates', () => {
  const pem = readFileSync(
    join(import.meta.dirname, '../delivery/webhook/testdata/certificate.pem'),
    'utf8',
  )
  const { ca } = brokerKinds.RABBITMQ.options
  assert.equal(ca?.(pem), '')
  assert.equal(ca?.(`${pem}\n# and another\n${pem}`), '')
  const broken = pem.replace(/^MII/m, 'MIA')
  for (const wrong of ['', '/etc/ca.pem', broken, `${pem}${broken}`, pem.repeat(200)]) {
    assert.match(ca?.(wrong) ?? '', /^must /, wrong)
  }
})

test('only allowed addresses are connected to, whatever a name leads to (EGRESS-1)', async () => {
  const names: Readonly<Record<string, readonly string[]>> = {
    'mixed.example': ['10.0.0.1', '192.0.2.7', '8.8.8.8'],
    'inner.example': ['169.254.169.254'],
  }
  const resolve: Resolve = (name, resolved) => {
    const addresses = names[name]?.map((address) => ({ address, family: 4 })) ?? []
    const error = Object.assign(new Error('none'), { code: 'ENOTFOUND' })
    resolved(addresses.length === 0 ? error : null, addresses)
  }
  const guard = createAddressGuard(['10.0.0.0/8'])
  const endpointsOf = (...hosts: string[]) =>
    createEndpoints({ addresses: hosts.map((host) => ({ host, port: 1 })), resolve, guard }).list()
  const found = await endpointsOf('inner.example', 'mixed.example', 'none.example')
  assert.deepEqual(
    found.map(({ address }) => address),
    ['10.0.0.1', '8.8.8.8'],
  )
  const kindOf = async (host: string): Promise<string> =>
    await endpointsOf(host).then(
      () => 'none',
      (error: unknown) => (error instanceof OpenError ? error.kind : String(error)),
    )
  assert.equal(await kindOf('inner.example'), 'BLOCKED')
  assert.equal(await kindOf('127.0.0.1'), 'BLOCKED')
  assert.equal(await kindOf('none.example'), 'DNS')
})
