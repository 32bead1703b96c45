// Tests the check of the host name in browser requests. A failure means that a foreign web page
// could control a node without authentication through a visitor's browser, or that legitimate
// callers are rejected.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { stripPort, OwnNames } from './own-names.ts'

const byPage = { 'accept-language': 'en' }
const asked: string[] = []

function open(...names: readonly string[]): OwnNames {
  return new OwnNames({
    names: ['10.0.0.1', 'node-1.Example.com', ...names],
    isInCertificate: (name) => name === 'in-certificate.example.com',
    reverse: async (address) => {
      asked.push(address)
      if (address !== '10.0.0.1') throw new Error('ENOTFOUND')
      return ['Called.example.com.']
    },
    monotonicMs: () => 0,
  })
}

test('ACCESS-6: a browser is answered under names that are ours, and under no other', async () => {
  const own = open()
  const isAnswered = async (host: string, headers: object = byPage): Promise<boolean> => {
    const question = { headers: { host, ...headers }, localAddress: '10.0.0.1' }
    return (await own.findRefusalReason(question)) === undefined
  }
  const ours = [
    ...['127.0.0.1:7402', '[::1]:7402', '192.168.7.7', 'localhost:7402', 'schedd-1:7402'],
    ...[
      'node-1.example.com:7402',
      'NODE-1.EXAMPLE.COM.',
      'in-certificate.example.com',
      'a.internal:1',
    ],
    'called.example.com:7402',
  ]
  for (const host of ours) assert.equal(await isAnswered(host), true, host)
  assert.deepEqual(asked, ['10.0.0.1'], 'asked once')
  const strange = ['evil.example', 'localhost.evil.example:7402', '10.0.0.1.evil.example']
  for (const host of strange) assert.equal(await isAnswered(host), false, host)
  const inBrowsers = [{ origin: 'http://evil.example' }, { 'sec-fetch-site': 'same-origin' }]
  for (const headers of inBrowsers) assert.equal(await isAnswered('evil.example', headers), false)
  // The first headers are those of curl and most libraries, and the second those of Node's fetch.
  const programs = [{}, { 'accept-language': '*', 'sec-fetch-mode': 'cors' }]
  for (const headers of programs) assert.equal(await isAnswered('proxy.example', headers), true)
})

test('a reverse proxy has its name from the configuration, or any', async () => {
  const question = { headers: { host: 'proxy.example', ...byPage }, localAddress: '::1' }
  const refusal = (await open().findRefusalReason(question)) ?? ''
  assert.match(refusal, /does not know itself as proxy\.example: .* admin\.names/)
  assert.equal(await open('proxy.example').findRefusalReason(question), undefined)
  assert.equal(await open('*').findRefusalReason(question), undefined)
  assert.deepEqual(['a:1', '[::1]:1', 'a', ''].map(stripPort), ['a', '::1', 'a', ''])
})
