// A node's status report on itself and its replicas. The property names are a wire format.

import { readdir, stat, statfs } from 'node:fs/promises'
import { join } from 'node:path'
import { type NodeId, nodeOf, numberOf } from '#base/brand'
import type { Exposure } from '#engine/kernel/exposures'
import type { LocalShard } from '#engine/scheduler/local-shard'
import type { IndexedDigest } from '#engine/shard/digest-ring'
import { liveStates, taskStates } from '#machine'
import type { GroupHandle } from '#raft/host'
import { isQuarantined } from '#storage'

export interface DiskReport {
  /** Of the file system that holds the data. */
  readonly diskFreeBytes: number
  readonly diskUsedBytes: number
  /** Log files and states that were set aside as damaged. Older builds omit it. */
  readonly quarantinedCount?: number
}

export interface NodeReport extends DiskReport {
  readonly startedMs: number
  readonly memoryBytes: number
  readonly tzdataVersion: string
  readonly attempts?: ExecutorReport
  /** '' if authentication is off. Older builds omit it. */
  readonly rootKeyId?: string | undefined
  /** Older builds omit it. */
  readonly exposures?: readonly Exposure[]
  /** Older builds omit it. `archivedMs`, with continuous backup: the archive has all before it. */
  readonly backup?: { readonly isScheduled: boolean; readonly archivedMs?: number } | undefined
  /** Of recent synced log writes; absent if there were none. */
  readonly writeP99Ms?: number | undefined
  /** When the node last heard from each peer, by its own clock. */
  readonly heard?: readonly (readonly [node: number, atMs: number])[]
  readonly warnings: readonly string[]
  /** Of every group with a replica there. */
  readonly groups: readonly GroupReport[]
}

export interface ExecutorReport {
  readonly running: number
  /** Of shards that other nodes lead. */
  readonly forOthers: number
  readonly slots: number
}

export interface GroupReport {
  readonly group: number
  readonly leads: boolean
  /** 0: unknown. */
  readonly leader: number
  readonly term: number
  readonly last: number
  readonly lastTerm?: number
  readonly commit: number
  readonly applied: number
  /** Approximate. Older builds omit it. */
  readonly stateBytes?: number
  /** Its membership is being changed. */
  readonly isChanging: boolean
  readonly members: readonly MemberReport[]
  /** Of a shard. */
  readonly tasks?: ShardReport
}

export interface MemberReport {
  readonly node: number
  readonly number: number
  readonly votes: boolean
  /** As far as the leader knows; 0 elsewhere. */
  readonly match: number
  readonly heard: boolean
  readonly takesSnapshot: boolean
}

export interface ShardReport {
  readonly clockMs: number
  /** The next time that the shard's clock must reach; absent while it rests. */
  readonly dueMs?: number | undefined
  readonly live: number
  readonly ready: number
  readonly leases: number
  readonly digest?: IndexedDigest | undefined
  /** The start of its activity counts. */
  readonly countsSinceMs?: number
  /** The start of those by namespace; absent on an older node, which has none. */
  readonly namespaceCountsSinceMs?: number
}

export function groupReport(self: NodeId, handle: GroupHandle, shard?: LocalShard): GroupReport {
  const status = handle.status()
  const { voters, votersOutgoing, learners, learnersNext } = status.membership
  const votes = new Set([...voters, ...votersOutgoing])
  const members = [...new Set([...votes, ...learners, ...learnersNext])].sort((a, b) => a - b)
  return {
    group: handle.id,
    leads: status.role === 'leader',
    leader: nodeOf(status.leader),
    term: status.term,
    last: status.lastIndex,
    lastTerm: status.lastTerm,
    commit: status.commit,
    applied: status.applied,
    isChanging: status.membership.votersOutgoing.length > 0,
    members: members.map((member) => {
      const peer = status.peers.find(({ node }) => node === member)
      const isSelf = nodeOf(member) === self
      return {
        node: nodeOf(member),
        number: numberOf(member),
        votes: votes.has(member),
        match: isSelf ? status.lastIndex : (peer?.match ?? 0),
        heard: isSelf || peer?.recentActive === true,
        takesSnapshot: peer?.state === 'snapshot',
      }
    }),
    ...(shard === undefined ? {} : { tasks: shardReport(shard) }),
  }
}

function shardReport({ replica }: LocalShard): ShardReport {
  const { machine } = replica
  const { activity, namespaceActivity } = replica.rates
  let live = 0
  for (const { counts } of machine.counts()) {
    for (const state of liveStates) live += counts[taskStates[state].record] ?? 0
  }
  return {
    clockMs: machine.clockMs,
    // A clock does not lag by removals, which may wait (PEAK-3).
    dueMs: machine.nextDueMs(false),
    live,
    ready: machine.readyCount,
    leases: machine.leaseCount,
    digest: replica.digests.latest,
    countsSinceMs: activity.sinceMs,
    namespaceCountsSinceMs: Math.max(activity.sinceMs, namespaceActivity.sinceMs),
  }
}

/** How long something has been due that the clock has not reached. */
export function clockLagMs({ clockMs, dueMs }: ShardReport, wallMs: number): number {
  return dueMs === undefined ? 0 : Math.max(0, wallMs - Math.max(clockMs, dueMs))
}

/** Of the file system, and of all files below `path`. */
export async function diskReport(path: string): Promise<DiskReport> {
  const { bsize, bavail } = await statfs(path)
  const entries = await readdir(path, { recursive: true, withFileTypes: true })
  const files = entries.filter((entry) => entry.isFile())
  // Compactions and reclaimed segments may remove a file meanwhile.
  const stats = files.map((file) =>
    stat(join(file.parentPath, file.name)).catch(() => ({ size: 0 })),
  )
  const diskUsedBytes = (await Promise.all(stats)).reduce((sum, { size }) => sum + size, 0)
  const quarantinedCount = entries.filter(({ name }) => isQuarantined(name)).length
  return { diskFreeBytes: bavail * bsize, diskUsedBytes, quarantinedCount }
}
