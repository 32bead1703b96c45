// Chaos faults that corrupt or delete the files of a killed node. Only one replica of a shard is
// damaged at a time, because data that two of three replicas lose cannot be recovered.

import {
  closeSync,
  ftruncateSync,
  openSync,
  readdirSync,
  readFileSync,
  readSync,
  rmSync,
  writeSync,
} from 'node:fs'
import { join } from 'node:path'
import type { Prng } from '#base/prng'
import type { ActiveFault } from '../faults.ts'
import { type Rig, shardCount } from '../rig.ts'
import type { Damage } from '../scenario.ts'
import { untilAllVote } from '../votes.ts'
import { corruptFrame } from './frames.ts'

const blockBytes = 4_096
const bitsMax = 8
const endBytesMax = 20_000

/** Kills a node, changes its files and restarts it. The fault ends when all its replicas vote. */
async function changeFiles(
  rig: Rig,
  nodes: readonly number[],
  change: (data: string) => string | undefined,
): Promise<ActiveFault> {
  const [node, ...others] = nodes
  if (node === undefined || others.length > 0) throw new Error('one disk at a time')
  const end = await rig.oneDiskAtATime()
  await untilAllVote(rig, rig.cluster.endpoints)
  const process = rig.cluster.process(node)
  await process.kill()
  const changed = change(join(process.directory, 'data'))
  await rig.bringBack(nodes)
  return {
    heal: async () => {
      await untilAllVote(rig, [rig.cluster.endpoints[node - 1] ?? ''])
      end()
      return (
        changed &&
        `node ${node}: ${changed}; ${countRebuiltReplicas(rig, node)} replicas were rebuilt`
      )
    },
  }
}

function countRebuiltReplicas(rig: Rig, node: number): number {
  const isRebuilt = (line: Readonly<Record<string, unknown>>): boolean =>
    /is rebuilt from its peers/.test(String(line['msg']))
  return rig.cluster.process(node).count('warning', isRebuilt)
}

/** Damages a different shard on each node, so that the other nodes have what each has lost. */
export async function damageApart(
  rig: Rig,
  { nodes }: { readonly nodes: readonly number[] },
): Promise<ActiveFault> {
  const end = await rig.oneDiskAtATime()
  await untilAllVote(rig, rig.cluster.endpoints)
  await Promise.all(nodes.map((node) => rig.cluster.process(node).kill()))
  const shards = Array.from({ length: shardCount }, (_, i) => i + 1)
  const changed: (string | undefined)[] = []
  for (const node of nodes) {
    const wal = join(rig.cluster.process(node).directory, 'data', 'wal')
    const [group = 1] = shards.splice(rig.prng.range(0, shards.length), 1)
    changed.push(await corruptFrame(wal, { group, prng: rig.prng }))
  }
  await rig.bringBack(nodes)
  return {
    heal: async () => {
      await untilAllVote(rig, rig.cluster.endpoints)
      end()
      const isProven = changed.every((what) => what !== undefined)
      return isProven
        ? nodes
            .map(
              (node, i) =>
                `node ${node}: ${changed[i]}, ${countRebuiltReplicas(rig, node)} rebuilt`,
            )
            .join('; ')
        : undefined
    },
  }
}

export async function lostDisk(
  rig: Rig,
  { nodes }: { readonly nodes: readonly number[] },
): Promise<ActiveFault> {
  return await changeFiles(rig, nodes, (data) => {
    rmSync(data, { recursive: true })
    return 'its disk was empty'
  })
}

export async function damage(
  rig: Rig,
  { nodes, what }: { readonly nodes: readonly number[]; readonly what: Damage },
): Promise<ActiveFault> {
  const [where, how] = what.split(' ') as ['log' | 'state', 'bits' | 'block' | 'end']
  return await changeFiles(rig, nodes, (data) => {
    const folder = join(data, where === 'log' ? 'wal' : 'state')
    const files = readdirSync(folder)
      .filter((name) => where === 'log' || /^\d+\.(ldb|log)$|^MANIFEST/.test(name))
      .map((name) => ({ name, bytes: measureUsedBytes(join(folder, name)) }))
      .filter(({ bytes }) => bytes > blockBytes)
    if (files.length === 0) return undefined
    const { name, bytes } = rig.prng.pick(files)
    const file = openSync(join(folder, name), 'r+')
    try {
      return `${alter(file, { bytes, how, prng: rig.prng })} of ${name}`
    } finally {
      closeSync(file)
    }
  })
}

/** Returns a file's length without the preallocated zeros at its end. */
function measureUsedBytes(path: string): number {
  const bytes = readFileSync(path)
  let length = bytes.length
  while (length > 0 && bytes[length - 1] === 0) length -= 1
  return length
}

function alter(
  file: number,
  by: { readonly bytes: number; readonly how: 'bits' | 'block' | 'end'; readonly prng: Prng },
): string {
  const { bytes, how, prng } = by
  if (how === 'end') {
    const lost = prng.range(1, Math.min(bytes, endBytesMax))
    // This also removes the preallocated space.
    ftruncateSync(file, bytes - lost)
    return `the last ${lost} bytes`
  }
  if (how === 'block') {
    const at = Math.floor(prng.range(0, bytes - blockBytes + 1) / blockBytes) * blockBytes
    writeSync(file, Buffer.alloc(blockBytes), 0, blockBytes, at)
    return `the block at ${at}`
  }
  const bits = prng.range(1, bitsMax + 1)
  for (let i = 0; i < bits; i += 1) {
    const at = prng.range(0, bytes)
    const byte = Buffer.alloc(1)
    readSync(file, byte, 0, 1, at)
    byte[0] = (byte[0] ?? 0) ^ (1 << prng.range(0, 8))
    writeSync(file, byte, 0, 1, at)
  }
  return `${bits} bits`
}
