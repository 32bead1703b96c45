// Compares our resolver with `getent ahosts` on generated machines, whose name servers drop, delay,
// refuse and truncate. A failure means that a webhook fails, or goes to another address, although
// curl on the same machine would work. Each seed generates one machine.

import assert from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { test, type TestContext } from 'node:test'
import { isDeepStrictEqual } from 'node:util'
import { temporaryDirectory } from '#engine/testing/solo-shard'
import * as fc from '#fast-check'
import { listSeeds } from '#seeds'
import { ipProgram, offlineNamespaces } from '#test-cluster/search/chaos/programs'
import { orSkip } from '#test-cluster/rig/servers/missing-tool'
import type { NameReply } from '#test-cluster/rig/servers/name-server'
import type { Comparison, NameMachine } from './system-names-main.ts'

const domains = ['a.test', 'b.test', 'c.test', 'd.test', 'e.test']
const names = ['', '.shop', '.eu.shop.test', '.shop.'].flatMap((end, kind) =>
  [0, 1, 2, 3].map((at) => `app${kind}${at}${end}`),
)
const candidates = names.flatMap((name) =>
  name.endsWith('.') ? name.slice(0, -1) : [name, ...domains.map((one) => `${name}.${one}`)],
)

/** Every candidate has addresses of its own, so an answer shows where the search has ended. */
const listAddresses = (candidate: number, count: number): string[] => [
  `2001:db8::${candidate + 1}`,
  ...Array.from({ length: count }, (_, at) => `127.9.${candidate}.${at + 1}`),
]

function generateReplies(candidate: number) {
  const whole = { addresses: listAddresses(candidate, 1) }
  const reply = fc.constantFrom<NameReply>(
    whole,
    { addresses: [] },
    { ...whole, delayMs: 300 },
    { addresses: listAddresses(candidate, 40) },
    'REFUSED',
    'SERVFAIL',
    'SILENCE',
  )
  const alike = fc.oneof(reply, fc.constant(whole), fc.constant('NXDOMAIN' as const))
  return fc.oneof(
    { weight: 3, arbitrary: alike.map((one) => [one, one] as const) },
    fc.tuple(reply, reply),
  )
}

function buildFiles(serverCount: number, settings: string, hosts = ''): NameMachine['files'] {
  const servers = Array.from({ length: serverCount }, (_, at) => `nameserver 127.0.0.${at + 1}\n`)
  return { 'resolv.conf': servers.join('') + settings, 'nsswitch.conf': 'hosts: files dns', hosts }
}

const machines = fc
  .record({
    broken: fc.shuffledSubarray(['CLOSED', 'SILENCE', 'REFUSED', 'SERVFAIL'] as const, {
      maxLength: 1,
    }),
    isBrokenFirst: fc.boolean(),
    tcp: fc.constantFrom('WORKS', 'CLOSED', 'SILENCE'),
    search: fc.shuffledSubarray(domains),
    ndots: fc.constantFrom(0, 1, 2, 5),
    options: fc.subarray(['edns0', 'attempts:1', 'trust-ad']),
    listed: fc.constantFrom(...names),
    replies: fc.tuple(...candidates.map((_, at) => generateReplies(at))),
  })
  .map(({ broken, isBrokenFirst, tcp, search, ndots, options, listed, replies }): NameMachine => {
    const servers: NameMachine['servers'] = isBrokenFirst
      ? [...broken, 'WORKS']
      : ['WORKS', ...broken]
    const settings = `search ${search.join(' ') || '.'}
options timeout:1 ndots:${ndots} ${options.join(' ')}`
    const zone = Object.fromEntries(replies.map((pair, at) => [candidates[at] ?? '', pair]))
    const files = buildFiles(servers.length, settings, `127.8.0.1 ${listed}`)
    return { files, servers, tcp, zone, names }
  })

/** Returns the number of names that the system resolved, or undefined if the test was skipped. */
async function assertAgreement(t: TestContext, machine: NameMachine): Promise<number | undefined> {
  const [unshare, ...options] = (await orSkip(t, offlineNamespaces())) ?? []
  const ip = await orSkip(t, ipProgram())
  if (unshare === undefined || ip === undefined) return undefined
  const main = join(import.meta.dirname, 'system-names-main.ts')
  const command = [process.execPath, main, ip.path, temporaryDirectory(t), JSON.stringify(machine)]
  const env = { ...process.env, ...ip.env, UV_THREADPOOL_SIZE: '64' }
  const child = spawn(unshare, [...options, ...command], {
    env,
    stdio: ['ignore', 'pipe', 'inherit'],
  })
  const first = await createInterface(child.stdout)[Symbol.asyncIterator]().next()
  // The child could not exit while the system's resolver waits for a dead name.
  child.kill('SIGKILL')
  const all = JSON.parse(String(first.value)) as Comparison[]
  const wrong = all.filter((one) => !isDeepStrictEqual(one.ours, one.system) && !isBetterHalf(one))
  const { files, servers, tcp } = machine
  const lines = wrong.map((one) => describeDifference(one, machine))
  assert.ok(wrong.length === 0, [JSON.stringify({ files, servers, tcp }), ...lines].join('\n'))
  return all.filter(({ system }) => system.length > 0).length
}

/** If the IPv4 query fails, glibc may drop the IPv6 answer too. We still try that address. */
function isBetterHalf({ ours, system }: Comparison): boolean {
  return system.length === 0 && ours.every((address) => address.includes(':'))
}

function describeDifference({ name, ours, system }: Comparison, { zone }: NameMachine): string {
  const brief = (all: readonly string[]): string => `${all.length}×${all.toSorted()[0] ?? ''}`
  const format = (reply: NameReply) => (typeof reply === 'string' ? reply : brief(reply.addresses))
  const replies = Object.entries(zone)
    .filter(([candidate]) => `${candidate}.`.startsWith(name))
    .map(([candidate, pair]) => `${candidate.slice(name.length)} ${pair.map(format).join('/')}`)
  return `${name}: ours ${brief(ours)}, the system's ${brief(system)}, in${replies.join(', ')}`
}

test('names resolve as the system resolves them', { concurrency: 6 }, async (t) => {
  const whole = { addresses: listAddresses(0, 1) }
  const search = `search ${domains.join(' ')}\noptions timeout:1 ndots:5`
  const examples: [title: string, NameMachine['servers'], settings: string, NameReply][] = [
    ['a large answer without TCP', ['WORKS'], 'options edns0', { addresses: listAddresses(0, 40) }],
    ['an answer after six seconds', ['WORKS'], '', { ...whole, delayMs: 6_000 }],
    ['a dead first server and five search domains', ['SILENCE', 'WORKS'], search, whole],
  ]
  const fixed = examples.map(([title, servers, settings, reply]) =>
    t.test(title, async (one) => {
      const files = buildFiles(servers.length, settings)
      const zone = { 'app.test': [reply, reply] } as const
      const machine = { files, servers, tcp: 'SILENCE', zone, names: ['app.test'] } as const
      assert.notEqual(await assertAgreement(one, machine), 0)
    }),
  )
  const generated = listSeeds(9).map((seed) =>
    t.test(`the machine of seed ${seed}`, async (one) => {
      const [machine = assert.fail()] = await fc.sample(fc.noBias(machines), { seed, numRuns: 1 })
      assert.notEqual(await assertAgreement(one, machine), 0)
    }),
  )
  await Promise.all([...fixed, ...generated])
})
