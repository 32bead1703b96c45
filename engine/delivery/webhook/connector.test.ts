// Tests how webhooks resolve names and open connections. A failure means that a connection goes to
// an address that was not checked.

import assert from 'node:assert/strict'
import { createServer } from 'node:net'
import test from 'node:test'
import { type AddressGuard, createAddressGuard } from '../address-guard.ts'
import type { Resolve } from '../names/resolver.ts'
import { buildAttempt, httpServer, listen, report, testExecutor } from '../testing/test-servers.ts'
import { createConnector } from './connector.ts'

/** Answers each question with the next of these lists. */
function answers(...lists: readonly string[][]): { resolve: Resolve; asked: () => number } {
  let asked = 0
  return {
    asked: () => asked,
    resolve: (_hostname, resolved) => {
      const list = lists[Math.min(asked, lists.length - 1)] ?? []
      asked += 1
      const addresses = list.map((address) => ({ address, family: address.includes(':') ? 6 : 4 }))
      process.nextTick(resolved, null, addresses)
    },
  }
}

function connect(options: {
  readonly guard: AddressGuard
  readonly resolve: Resolve
  readonly hostname: string
  readonly port: number
}): Promise<string> {
  const connector = createConnector(options)
  const target = { hostname: options.hostname, protocol: 'http:', port: `${options.port}` }
  return new Promise((resolve) => {
    connector.connect(target, (error, socket) => {
      resolve(error === null ? `connected to ${socket.remoteAddress}` : error.message)
      socket?.destroy()
    })
  })
}

// If this broke, a name that first has a good address and then a private one would be a way in
// (EGRESS-1).
test('each connection goes to a checked address of its own answer', async (t) => {
  const server = await listen(t, createServer(), { host: '127.0.0.1' })
  // Only the allowed address has to exist, since macOS has no 127.0.0.2.
  const guard = createAddressGuard(['127.0.0.1/32'])
  const { resolve } = answers(['127.0.0.1'], ['127.0.0.2'], ['127.0.0.2', '127.0.0.1'])
  const target = { guard, resolve, hostname: 'rebinding.example', port: server.port }
  assert.equal(await connect(target), 'connected to 127.0.0.1')
  assert.match(await connect(target), /rebinding\.example is 127\.0\.0\.2: not a public address/)
  assert.equal(await connect(target), 'connected to 127.0.0.1', 'the bad one of two is left out')
  assert.equal(server.accepted(), 2)
})

// If this broke, a way around the lookup would reach private addresses: the last line of defence
// (EGRESS-2).
test('a connection whose remote address is refused is closed without a byte', async (t) => {
  const server = await listen(t, createServer())
  let asked = 0
  const guard: AddressGuard = { refuses: () => asked++ > 0 }
  const { resolve } = answers(['127.0.0.1'])
  const target = { guard, resolve, hostname: '127.0.0.1', port: server.port }
  assert.match(await connect(target), /127\.0\.0\.1: not a public address/)
  await server.quiet()
})

// If this broke, the default configuration would let every tenant reach this machine.
test('nothing private is reached unless allowed, by whatever spelling', async (t) => {
  const server = await httpServer(t, (_request, response) => response.end('secret'))
  const executor = testExecutor(t, { allowNetworks: [] })
  const hosts =
    '127.0.0.1 localhost 2130706433 0x7f.1 0177.1 [::ffff:127.0.0.1] [::1] 0.0.0.0 127.1'
  for (const host of hosts.split(' ')) {
    const { outcome, error } = await report(
      executor,
      buildAttempt(`http://${host}:${server.port}/`),
    )
    assert.equal(outcome, 'FAILED_RETRYABLE', host)
    assert.match(error, /^never sent: .*not a public address.*webhook\.allowNetworks$/, host)
  }
  assert.equal(server.accepted(), 0)
})
