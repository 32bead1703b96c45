// The failures of one machine that `npm run find-bugs -- sick-machine` tries. Each is a row of its
// table, and none is ever repaired.

import { execFile, execFileSync } from 'node:child_process'
import { randomBytes } from 'node:crypto'
import { readFileSync, statfsSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { receiverAddress, type Site, spareAddressOffset } from './site.ts'

export interface Victim {
  readonly site: Site
  readonly sick: number
  readonly address: string
  readonly peers: readonly number[]
}

export interface Row {
  readonly name: string
  readonly title: string
  /** The default is three. The row is left out of a cluster with fewer nodes. */
  readonly replicas?: number
  /** If true, the problem list need not name the node, because the cluster sees nothing wrong. */
  readonly isUnseen?: boolean
  /** If true, the row saturates the machine, so no other runs beside it. */
  readonly isHeavy?: boolean
  /**
   * Matches the violations that the manual states as a limit. They depend on the machine's speed, so
   * the row may pass or show them.
   */
  readonly statedLimit?: RegExp
  readonly inflict: (victim: Victim) => void | Promise<void>
  /** Makes further checks at the end. */
  readonly listViolations?: (site: Site) => string[]
}

export const rows: readonly Row[] = [
  { name: 'none', title: 'none', isUnseen: true, inflict: () => {} },
  {
    name: 'route',
    title: 'no route to receivers',
    inflict: ({ site, sick }) =>
      site.network.ip(sick, [`route add unreachable ${receiverAddress}`]),
  },
  {
    name: 'dns',
    title: 'no DNS',
    inflict: ({ site, address }) => void site.nameServer.ignored.add(address),
  },
  { name: 'key', title: 'wrong secrets key', inflict: replaceKey },
  {
    name: 'peers',
    title: 'cut from peers',
    inflict: ({ site, sick, peers }) => site.cut(sick, peers),
  },
  {
    name: 'port',
    title: 'peer port closed inbound',
    async inflict({ site, address, peers }) {
      for (const peer of peers) await site.dropPackets(peer, `to ${address} dport 7401`)
    },
  },
  {
    name: 'link',
    title: 'one link cut',
    inflict: ({ site, sick, peers }) => site.cut(sick, peers.slice(0, 1)),
  },
  {
    name: 'connection',
    title: "Raft's connection stalls",
    isUnseen: true,
    inflict: stallConnection,
    listViolations: (site) =>
      site.countWarnings('stalledPeer') > 0 ? [] : ['it was not replaced'],
  },
  {
    name: 'import',
    title: 'an import into one node',
    isUnseen: true,
    isHeavy: true,
    inflict: importTasks,
    listViolations: (site) => (site.countWarnings('symptom') > 0 ? ['a node was called sick'] : []),
  },
  {
    name: 'clients',
    title: 'clients lose one node',
    isUnseen: true,
    async inflict({ site, sick, address }) {
      await site.dropPackets(0, `to ${address} dport 7400`)
      await site.dropPackets(sick, `to ${site.network.addressOf(0)}`)
    },
  },
  {
    name: 'zone',
    title: 'zone silent',
    inflict: ({ site, sick, peers }) => site.cut(sick, [0, ...peers]),
  },
  {
    name: 'loss',
    title: '20 % loss inbound',
    inflict({ site, sick, peers }) {
      for (const from of [0, ...peers]) site.network.set([from, sick], { lossPpm: 200_000 })
    },
  },
  {
    name: 'sync-250',
    title: 'syncs take 250 ms',
    inflict: ({ site, sick }) => site.machineOf(sick).setDisk({ syncDelayMs: 250 }),
  },
  {
    name: 'sync-2000',
    title: 'syncs take 2 s',
    inflict: ({ site, sick }) => site.machineOf(sick).setDisk({ syncDelayMs: 2_000 }),
  },
  {
    name: 'sync-hang',
    title: 'syncs hang',
    inflict: ({ site, sick }) => site.machineOf(sick).setDisk({ isStalled: true }),
  },
  { name: 'full', title: 'disk nearly full', inflict: fillDisk },
  {
    name: 'cpu',
    title: 'CPU at 10 %',
    statedLimit: /^(calls take \d+ ms instead of \d+|no problem names the node)$/,
    inflict: throttleCpu,
    listViolations: () => (isThrottled ? [] : ['the node was never seen stopped']),
  },
  {
    name: 'files',
    title: 'no file descriptors',
    inflict({ site, sick }) {
      site.supervise(sick)
      execFileSync('prlimit', ['--pid', `${site.cluster.process(sick).pid}`, '--nofile=3:'])
    },
  },
  { name: 'address', title: 'new IP address', inflict: changeAddress },
  {
    name: 'two-dead',
    title: 'two of five dead',
    replicas: 5,
    async inflict({ site, sick, peers }) {
      const dead = [sick, ...peers.slice(0, 1)]
      // A dead machine resets no connection.
      for (const id of dead) site.cut(id, [0, ...site.ids])
      await Promise.all(dead.map((id) => site.cluster.process(id).kill()))
    },
  },
]

/** Loses the packets of the stream from a peer, as a firewall does that has forgotten it. */
async function stallConnection({ site, address, peers: [peer = 0] }: Victim): Promise<void> {
  const [program = '', ...args] = site.network.launcherOf(peer)
  const query = ['ss', '-Htin', 'state', 'established', 'dst', `${address}:7401`]
  const listed = execFileSync(program, [...args, ...query]).toString()
  // Of the peer's connections to the node, the one with the most packets carries Raft.
  const [busiest] = [...listed.matchAll(/:(\d+)\s+\S+:7401[^]*?data_segs_out:(\d+)/g)].sort(
    (a, b) => Number(b[2]) - Number(a[2]),
  )
  await site.dropPackets(peer, `to ${address} sport ${busiest?.[1]}`)
}

/** Creates future tasks from Python for 20 s, as fast as one node takes them. */
async function importTasks({ site, address }: Victim): Promise<void> {
  const program = `
import ssl, sys, time
from concurrent.futures import ThreadPoolExecutor
from datetime import timedelta
from schedd import Client
client = Client(sys.argv[1], tls=ssl.create_default_context(cafile=sys.argv[2]))
end = time.monotonic() + 20
def work(_):
    while time.monotonic() < end:
        client.tasks.create_many([{"worker": "later", "delay": timedelta(days=3)}] * 500)
list(ThreadPoolExecutor(8).map(work, range(8)))`
  const cwd = join(import.meta.dirname, '../../../clients/python/src')
  const args = ['-B', '-c', program, `${address}:7402`, site.authorityFile]
  await promisify(execFile)('python3', args, { cwd })
}

async function replaceKey({ site, sick }: Victim): Promise<void> {
  const key = randomBytes(32).toString('base64')
  writeFileSync(join(site.cluster.directory, 'wrong.key'), key, { mode: 0o600 })
  await site.restart(sick, (config) => config.replace('secrets.key', 'wrong.key'))
}

function fillDisk({ site, sick }: Victim): void {
  // The disk is in memory, so it shrinks before it is filled.
  execFileSync('mount', ['-o', 'remount,size=400m', site.diskOf(sick)])
  const { bavail, bsize } = statfsSync(site.diskOf(sick))
  const bytes = bavail * bsize - 25 * 2 ** 20
  execFileSync('fallocate', ['-l', `${bytes}`, join(site.diskOf(sick), 'other.log')])
}

/** The problem list need not name a throttled node, so only this shows that the fault took effect. */
let isThrottled = false

/** Lets the node run for 10 ms in every 100, as a container does that exhausts its quota. */
function throttleCpu({ site, sick }: Victim): void {
  const node = site.cluster.process(sick)
  setInterval(() => {
    isThrottled ||= readFileSync(`/proc/${node.pid}/status`, 'utf8').includes('T (stopped)')
    node.signal('SIGCONT')
    setTimeout(() => node.signal('SIGSTOP'), 10)
  }, 100)
}

/** Restarts the node at another address, of which nobody tells its peers or clients. */
async function changeAddress({ site, sick, address }: Victim): Promise<void> {
  const moved = site.network.addressOf(spareAddressOffset + sick)
  await site.network.ip(sick, [
    `addr del ${address}/24 dev sw${sick}`,
    `addr add ${moved}/24 dev sw${sick}`,
  ])
  await site.restart(sick, (config) => config.replaceAll(`${address}:`, `${moved}:`))
}
