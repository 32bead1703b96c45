// Tests the address guard against server-side request forgery, on real connections. A failure means
// that a tenant's URL could reach the cloud metadata, databases or admin ports behind a node. As a
// control, the tests show that the tricks for reaching this machine do work without the guard.

import assert from 'node:assert/strict'
import { createServer } from 'node:http'
import test, { type TestContext } from 'node:test'
import { createAddressGuard } from '../address-guard.ts'
import type { Resolve } from '../names/resolver.ts'
import {
  buildAttempt,
  listen,
  report,
  testExecutor,
  type TestServer,
} from '../testing/test-servers.ts'
import type { WebhookExecutor } from './webhook.ts'

const notPublic = /not a public address/
const everyNetwork = ['0.0.0.0/0', '::/0']

/** Hosts in URLs that lead to this machine, however they are written. */
const hosts = [
  ...['127.0.0.1', '127.255.255.254', '0.0.0.0', '0', '0x0', '127.1', '127.0.1', '127.0.0.1.'],
  // Decimal, hexadecimal, octal, and mixtures of them.
  ...['2130706433', '0x7f000001', '0X7F000001', '017700000001', '0x7f.1', '0177.1', '0177.0.0.1'],
  ...['0x7f.0x0.0x0.0x1', '0177.0x0.0.01', '127.0.0x0.1', '0000000177.0.0.1', '127.0.257'],
  // Digits and dots of other alphabets, and escaped ones.
  ...['１２７.0.0.1', '①②⑦.0.0.1', '127。0。0。1', '127．0．0．1', '127｡0｡0｡1', '𝟭𝟮𝟳.0.0.1'],
  ...['%31%32%37.0.0.1', '127%2e0%2e0%2e1', '%30x7f.1', '127.0.\n0.1', '127.0.0\t.1'],
  // IPv6, and IPv4 within it.
  ...['[::1]', '[::]', '[0:0:0:0:0:0:0:1]', '[0000::0001]', '[::0.0.0.1]'],
  ...['[::ffff:127.0.0.1]', '[::ffff:7f00:1]', '[0:0:0:0:0:FFFF:7f00:0001]', '[::ffff:0.0.0.0]'],
]

/** What name servers may answer for a name that looks harmless. */
const names: Readonly<Record<string, readonly string[]>> = {
  localhost: ['127.0.0.1', '::1'],
  'localhost.': ['127.0.0.1'],
  LOCALHOST: ['127.0.0.1'],
  'loc\u00adalhost': ['127.0.0.1'],
  'ⓛⓞⓒⓐⓛⓗⓞⓢⓣ': ['127.0.0.1'],
  'admin.localhost': ['::1'],
  '127.0.0.1.wildcard.example': ['127.0.0.1'],
  '7f000001.rebind.example': ['127.0.0.1'],
  'zero.example': ['0.0.0.0'],
  'unspecified.example': ['::'],
  'mapped.example': ['::ffff:127.0.0.1'],
  'mapped-hex.example': ['::ffff:7f00:1'],
  'far-loopback.example': ['127.8.8.8'],
  'zone.example': ['::1%lo'],
}

/** Other ways to say where a request goes; none of them is needed for a webhook. */
const spellings: readonly (readonly [url: string, why: RegExp])[] = [
  ['http://public.example@127.0.0.1:PORT/', /user name or password/],
  ['http://public.example:80@127.0.0.1:PORT/', /user name or password/],
  ['http://user:secret@localhost:PORT/', /user name or password/],
  ['http:127.0.0.1:PORT/', notPublic],
  ['http:\\\\127.0.0.1:PORT\\', notPublic],
  ['http:///127.0.0.1:PORT/', notPublic],
  [' HTTP://127.0.0.1:PORT/', notPublic],
  ['http://127.0.0.1:PORT\\@public.example/', notPublic],
  ['http://127.0.0.1:PORT#@public.example/', notPublic],
  ['http://127.0.0.1:PORT?@public.example/', notPublic],
  ['http://127.0.0.1:0PORT/', notPublic],
  ['http://[::1%25lo]:PORT/', /can not be parsed/],
  ['http://[fe80::1%25eth0]:PORT/', /can not be parsed/],
  ['http://127.0.0.1%00.public.example:PORT/', /can not be parsed/],
  ['gopher://127.0.0.1:PORT/_FLUSHALL', /begins with gopher:/],
  ['file:///etc/passwd', /begins with file:/],
  ['ftp://127.0.0.1:PORT/', /begins with ftp:/],
  ['data:text/plain,hello', /begins with data:/],
  ['ws://127.0.0.1:PORT/', /begins with ws:/],
  ['unix:/var/run/docker.sock', /begins with unix:/],
]

/**
 * The addresses of cloud and router metadata services. The guard must reject them before
 * connecting; an attempted connection would produce a different error.
 */
const metadata = [
  ...['169.254.169.254', '169.254.170.2', '169.254.170.23', '100.100.100.200', '192.0.0.192'],
  ...['168.63.129.16', '2852039166', '0xa9fea9fe', '0251.0376.0251.0376', '169.254.43518'],
  ...['[fd00:ec2::254]', '[fd20:ce::254]', '[::ffff:a9fe:a9fe]', '[::a9fe:a9fe]'],
  ...['[64:ff9b::a9fe:a9fe]', '[64:ff9b:1::a9fe:a9fe]', '[2002:a9fe:a9fe::]', '[2002:7f00:1::1]'],
  ...['[2001:0:a9fe:a9fe::]', '[2001:0:4136:e378:8000:63bf:80ff:fffe]', '[fe80::5efe:a9fe:a9fe]'],
  ...['[::ffff:0:7f00:1]', '[fe80::1]', '[fec0::1]', '[ff02::1]', '10.0.0.1', '192.168.1.1'],
]

const resolve: Resolve = (name, resolved) => {
  const found = Object.entries(names).find(([written]) => hostnameOf(written) === name)
  const addresses = (found?.[1] ?? ['127.0.0.1']).map((address) => ({
    address,
    family: address.includes(':') ? 6 : 4,
  }))
  process.nextTick(resolved, null, addresses)
}

function hostnameOf(written: string): string {
  return new URL(`http://${written}/`).hostname
}

/** Starts a server that listens on every address of this machine. */
async function secretServer(t: TestContext): Promise<TestServer> {
  const server = createServer((request, response) => {
    request.resume().on('end', () => response.end('secret'))
  })
  return await listen(t, server, { host: '::' })
}

async function isRefused(executor: WebhookExecutor, url: string, why: RegExp): Promise<void> {
  const got = await report(executor, buildAttempt(url))
  // A blocked address is retried because an operator can allow it. An invalid URL never becomes
  // valid.
  const outcome = why === notPublic ? 'FAILED_RETRYABLE' : 'FAILED_PERMANENT'
  assert.equal(got.outcome, outcome, `${url}: ${got.error}`)
  assert.match(got.error, /^never sent: /, url)
  assert.match(got.error, why, url)
  assert.equal(got.response.length, 0, url)
}

test('hosts and names that lead to this machine are refused, and would have arrived', async (t) => {
  const server = await secretServer(t)
  const guarded = testExecutor(t, { allowNetworks: [], resolve })
  const urls = [...hosts, ...Object.keys(names)].map((host) => `http://${host}:${server.port}/`)
  for (const url of urls) await isRefused(guarded, url, notPublic)
  assert.equal(server.accepted(), 0, 'not even a connection was made')
  const open = testExecutor(t, { allowNetworks: everyNetwork, resolve })
  for (const url of urls) {
    const { outcome, response, error } = await report(open, buildAttempt(url))
    assert.equal(outcome, 'SUCCEEDED', `without the guard ${url} arrives: ${error}`)
    assert.equal(Buffer.from(response).toString(), 'secret')
  }
})

test('no spelling of a URL is a way around', async (t) => {
  const server = await secretServer(t)
  const guarded = testExecutor(t, { allowNetworks: [], resolve })
  for (const [url, why] of spellings) {
    await isRefused(guarded, url.replace('PORT', `${server.port}`), why)
  }
  assert.equal(server.accepted(), 0)
})

test('metadata and what else only machines of a network reach is refused', async (t) => {
  const guarded = testExecutor(t, {
    allowNetworks: [],
    resolve: (name, resolved) => {
      const address = name.replace(/^.*-at-/, '').replace('.example', '')
      const decoded = address.replaceAll('_', ':')
      const family = decoded.includes(':') ? 6 : 4
      process.nextTick(resolved, null, [{ address: decoded, family }])
    },
  })
  for (const host of metadata) {
    await isRefused(guarded, `http://${host}/latest/meta-data/`, notPublic)
    const address = hostnameOf(host).replace(/^\[|\]$/g, '')
    const named = `http://name-at-${address.replaceAll(':', '_')}.example/`
    await isRefused(guarded, named, notPublic)
  }
})

// If this broke, a public receiver could send the node wherever it likes, with the task's payload.
test('no answer leads anywhere else', async (t) => {
  const secret = await listen(
    t,
    createServer((_, response) => response.end('secret')),
  )
  const inner = `http://127.0.0.1:${secret.port}/`
  const answers: readonly (readonly [status: number, headers: Record<string, string>])[] = [
    ...[300, 301, 302, 303, 305, 307, 308].map((status) => [status, { location: inner }] as const),
    [200, { refresh: `0; url=${inner}` }],
    [200, { 'alt-svc': `h2="127.0.0.1:${secret.port}"; ma=3600` }],
    [200, { 'content-location': inner, link: `<${inner}>; rel=preload` }],
    [407, { 'proxy-authenticate': 'Basic' }],
    [401, { 'www-authenticate': 'Basic' }],
  ]
  let at = 0
  const receiver = createServer((request, response) => {
    request.resume().on('end', () => {
      const [status, headers] = answers[at] ?? [500, {}]
      response.writeHead(status, headers).end()
    })
  })
  // The other server's address is allowed too, so that only the executor can keep away from it.
  const { port } = await listen(t, receiver)
  const executor = testExecutor(t, { allowNetworks: ['127.0.0.1/32'] })
  for (; at < answers.length; at += 1) {
    const got = await report(executor, buildAttempt(`http://127.0.0.1:${port}/`))
    assert.equal(got.status, answers[at]?.[0])
    const next = await report(executor, buildAttempt(`http://127.0.0.1:${port}/`))
    assert.equal(next.status, answers[at]?.[0], 'nor does the request after it')
  }
  assert.equal(secret.accepted(), 0)
})

// If this broke, proxies named by the environment would make the connections, and nobody would
// guard them.
test('proxies of the environment are not honoured', async (t) => {
  const proxy = await listen(
    t,
    createServer((_, response) => response.end('by proxy')),
  )
  const receiver = await secretServer(t)
  for (const name of ['http_proxy', 'HTTP_PROXY', 'ALL_PROXY']) {
    process.env[name] = `http://127.0.0.1:${proxy.port}/`
    t.after(() => delete process.env[name])
  }
  const executor = testExecutor(t)
  const got = await report(executor, buildAttempt(`http://127.0.0.1:${receiver.port}/`))
  assert.equal(Buffer.from(got.response).toString(), 'secret')
  assert.equal(proxy.accepted(), 0)
})

// If this broke, a webhook could be used to send mail or database commands.
test('ports that take a request for commands are refused, but in allowed networks', () => {
  const guard = createAddressGuard(['10.1.0.0/16'])
  for (const port of [21, 22, 23, 25, 110, 143, 465, 587, 6_379, 11_211]) {
    assert.equal(guard.refuses('8.8.8.8', port), true, `${port}`)
    assert.equal(guard.refuses('10.1.2.3', port), false, `${port} within`)
  }
  for (const port of [80, 443, 3_000, 8_080, 8_443]) {
    assert.equal(guard.refuses('8.8.8.8', port), false, `${port}`)
  }
})
