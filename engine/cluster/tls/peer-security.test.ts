// Tests TLS between nodes. A failure means that nodes cannot communicate, or that a peer is
// accepted with no certificate or with another node's.
// Run: slow

import assert from 'node:assert/strict'
import { once } from 'node:events'
import { copyFileSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import type { AddressInfo } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test, type TestContext } from 'node:test'
import type { RaftGroupId, NodeId, Term } from '#base/brand'
import { type Clock, systemClock } from '#base/clock'
import { freePorts } from '#engine/kernel/free-ports'
import { installed, orSkip } from '#test-tools'
import { PeerTransport } from '../transport/peer-transport.ts'
import { type CertificateFiles, makeCa, makeNodeCertificate } from './make-certificates.ts'
import {
  splitAltNames,
  NodeCertificate,
  parseCertificateNode,
  rereadMs,
  type TlsConfig,
} from './node-certificate.ts'
import { mutualTlsPeers, insecurePeers, type PeerSecurity } from './peer-security.ts'

const cluster = 'tls'
const days = 30

function authorityIn(t: TestContext): string {
  const directory = mkdtempSync(join(tmpdir(), 'schedd-tls-'))
  t.after(() => rmSync(directory, { recursive: true }))
  makeCa(directory, { cluster, days })
  return directory
}

function filesOf(
  directory: string,
  node: number,
  mode: TlsConfig['peers'] = 'required',
): TlsConfig & CertificateFiles {
  const files = makeNodeCertificate(directory, { cluster, node, hosts: ['127.0.0.1'], days })
  const authorityFile = join(directory, 'authority.pem')
  return { ...files, authorityFile, peers: mode, clients: 'required' }
}

interface Opened {
  readonly certificate: NodeCertificate
  readonly security: PeerSecurity
  readonly refused: string[]
  readonly warnings: string[]
}

function open(t: TestContext, files: TlsConfig, node: number, clock: Clock = systemClock): Opened {
  const warnings: string[] = []
  const warn = (message: string): void => void warnings.push(message)
  const certificate = new NodeCertificate(files, { cluster, node }, { clock, warn })
  t.after(() => certificate.close())
  const refused: string[] = []
  const security = mutualTlsPeers(certificate, {
    mode: files.peers,
    refused: (from) => refused.push(from),
  })
  return { certificate, security, refused, warnings }
}

interface Talk {
  /** The outcome of the call. `heard` lists the messages that node 2 received. */
  readonly answer: string
  readonly heard: readonly string[]
}

/** Makes a call and sends a Raft message from node 1 to node 2. */
async function talk(
  t: TestContext,
  [first, second]: readonly [PeerSecurity, PeerSecurity],
  claims = 1,
): Promise<Talk> {
  const ports = await freePorts(2)
  const heard: string[] = []
  const { promise: came, resolve: comes } = Promise.withResolvers<void>()
  const made = [first, second].map(
    (security, i) =>
      new PeerTransport({
        self: (i === 0 ? claims : 2) as NodeId,
        clusterId: cluster,
        version: 'test',
        security,
        isDraining: () => false,
        backlogged: () => [],
        sessionId: i,
        incarnation: i,
        listen: `127.0.0.1:${ports[i]}`,
        peers: [{ node: (i === 0 ? 2 : claims) as NodeId, address: `127.0.0.1:${ports[1 - i]}` }],
        clock: systemClock,
        onCall: async () => ({ body: Buffer.from('answer') }),
        admit: async () => undefined,
        tombstoneFor: () => undefined,
        onTombstone: () => {},
        onPong: () => {},
        warn: () => {},
      }),
  )
  for (const transport of made) {
    await transport.listen()
    t.after(() => transport.close())
  }
  for (const transport of made) {
    transport.start({
      onMessages: (from) => {
        heard.push(`messages of ${from}`)
        comes()
      },
      onBeat: () => {},
      onUnreachable: () => {},
      onSnapshot: async () => undefined,
      onSnapshotAsked: () => undefined,
    })
  }
  const [from] = made as [PeerTransport]
  const to = 2 as NodeId
  const call = {
    kind: 'write',
    shard: 1,
    body: Buffer.from(''),
    deadlineMs: 5_000,
    from: claims,
    hops: 1,
  }
  const answer = await (from.call(to, call, 3_000) as Promise<unknown>).then(
    () => 'answered',
    (error: Error) => error.message,
  )
  const message = { type: 'TimeoutNow', from: claims as NodeId, to, term: 1 as Term } as const
  from.send(to, 1 as RaftGroupId, message)
  from.flush()
  if (answer === 'answered') await came
  return { answer, heard: [...new Set(heard)] }
}

test('nodes with certificates of one authority hear each other', async (t) => {
  if ((await orSkip(t, installed('openssl'))) === undefined) return
  const directory = authorityIn(t)
  const [one, two] = [1, 2].map((node) => open(t, filesOf(directory, node), node).security)
  const heard = ['messages of 1']
  assert.deepEqual(await talk(t, [one, two] as [PeerSecurity, PeerSecurity]), {
    answer: 'answered',
    heard,
  })
})

test('TLS-1: a peer with another node’s certificate, or none, is refused', async (t) => {
  if ((await orSkip(t, installed('openssl'))) === undefined) return
  const directory = authorityIn(t)
  const two = open(t, filesOf(directory, 2), 2).security
  const three = open(t, filesOf(directory, 3), 3).security
  const impostor = await talk(t, [three, two])
  assert.match(impostor.answer, /certificate of this connection is of node 3, not of node 1/)
  const stranger = await talk(t, [open(t, filesOf(authorityIn(t), 1), 1).security, two])
  const open1 = await talk(t, [insecurePeers, two])
  for (const { answer, heard } of [impostor, stranger, open1]) {
    assert.notEqual(answer, 'answered')
    assert.deepEqual(heard, [])
  }
  const one = open(t, filesOf(directory, 1), 1).security
  const wrongServer = await talk(t, [one, three])
  assert.match(wrongServer.answer, /its certificate is not of node 2, but of 3|No connection/)
})

test('a cluster changes over node by node: each step hears the one before and after', async (t) => {
  if ((await orSkip(t, installed('openssl'))) === undefined) return
  const directory = authorityIn(t)
  const at = (node: number, mode: TlsConfig['peers']): PeerSecurity => {
    const files = { ...(made[node] ??= filesOf(directory, node)), peers: mode }
    return open(t, files, node).security
  }
  const made: Record<number, TlsConfig> = {}
  const steps = [undefined, 'accepted', 'preferred', 'required'] as const
  for (const [place, before] of steps.entries()) {
    const after = steps[place + 1]
    if (after === undefined) break
    const old = (node: number): PeerSecurity =>
      before === undefined ? insecurePeers : at(node, before)
    for (const pair of [
      [old(1), at(2, after)],
      [at(1, after), old(2)],
    ] as const) {
      const { answer } = await talk(t, pair)
      assert.equal(answer, 'answered', `${before} and ${after}`)
    }
  }
})

test('TLS-2: a new certificate is taken without a restart, a broken one is not', async (t) => {
  if ((await orSkip(t, installed('openssl'))) === undefined) return
  const directory = authorityIn(t)
  const files = filesOf(directory, 1)
  let reread = (): void => {}
  const clock: Clock = {
    ...systemClock,
    after: (delayMs, act) => {
      if (delayMs === rereadMs) reread = act
      return { cancel: () => {} }
    },
  }
  const { certificate, security, warnings } = open(t, files, 1, clock)
  const port = security.createPort((socket) => void socket.end('hello'))
  port.listen(0, '127.0.0.1')
  await once(port, 'listening')
  t.after(() => port.close())
  const two = open(t, filesOf(directory, 2), 2).security
  const serial = async (): Promise<string> => {
    const { port: number } = port.address() as AddressInfo
    const socket = two.connect({ host: '127.0.0.1', port: number, node: 1 as NodeId })
    await once(socket, 'secureConnect')
    const { serialNumber } = (socket as import('node:tls').TLSSocket).getPeerCertificate()
    socket.destroy()
    return serialNumber
  }
  const first = await serial()
  const before = certificate.material
  writeFileSync(files.certificateFile, 'half a fi')
  reread()
  reread()
  assert.equal(certificate.material, before)
  assert.equal(await serial(), first)
  assert.equal(warnings.length, 1)
  for (const file of [files.certificateFile, files.keyFile]) rmSync(file)
  filesOf(directory, 1)
  reread()
  assert.notEqual(await serial(), first)
})

test('a certificate that can not be used is refused at the start, with what to do', async (t) => {
  if ((await orSkip(t, installed('openssl'))) === undefined) return
  const directory = authorityIn(t)
  const [one, two] = [filesOf(directory, 1), filesOf(directory, 2)]
  assert.throws(() => open(t, one, 2), /does not name this node, URI:spiffe:\/\/tls\/node\/2; make/)
  assert.throws(
    () => open(t, { ...one, keyFile: two.keyFile }, 1),
    /not the key of the certificate/,
  )
  assert.throws(
    () => open(t, { ...one, authorityFile: '/none' }, 1),
    /tls\.authorityFile: \/none can/,
  )
  copyFileSync(one.keyFile, two.certificateFile)
  assert.throws(() => open(t, two, 2), /tls\.certificateFile: .* must be a PEM file/)
})

test('one that ends soon is warned of', async (t) => {
  if ((await orSkip(t, installed('openssl'))) === undefined) return
  const soon = { cluster, node: 1, hosts: [], days: 13 }
  const directory = authorityIn(t)
  const files = makeNodeCertificate(directory, soon)
  const all = { ...files, authorityFile: join(directory, 'authority.pem') }
  const { warnings } = open(t, { ...all, peers: 'required', clients: 'required' }, 1)
  assert.match(warnings.join(), /the certificate of this node expires at 20/)
})

test('a name written into another one is none', () => {
  const list = 'DNS:a, URI:spiffe://tls/node/7, IP Address:10.0.0.1'
  assert.deepEqual(splitAltNames(list), ['DNS:a', 'URI:spiffe://tls/node/7', 'IP Address:10.0.0.1'])
  assert.equal(parseCertificateNode(list, cluster), 7)
  assert.equal(parseCertificateNode('DNS:"a, URI:spiffe://tls/node/7, b"', cluster), undefined)
  assert.equal(
    parseCertificateNode('URI:spiffe://tls/node/7, URI:spiffe://tls/node/8', cluster),
    undefined,
  )
  assert.equal(parseCertificateNode('URI:spiffe://other/node/7', cluster), undefined)
  assert.equal(parseCertificateNode(undefined, cluster), undefined)
})

test('a cluster may have a name that fills its limit', async (t) => {
  if ((await orSkip(t, installed('openssl'))) === undefined) return
  const directory = mkdtempSync(join(tmpdir(), 'schedd-tls-'))
  t.after(() => rmSync(directory, { recursive: true }))
  const long = 'c'.repeat(63)
  makeCa(directory, { cluster: long, days })
  makeNodeCertificate(directory, { cluster: long, node: 1, hosts: ['127.0.0.1'], days })
})
