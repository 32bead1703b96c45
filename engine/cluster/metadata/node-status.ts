// Builds the status report that a node gives about itself and its replicas. The property names are
// a wire format.

import { readdir, stat, statfs } from 'node:fs/promises'
import { type NodeId, nodeOf, memberNumberOf } from '#base/brand'
import { systemClock } from '#base/clock'
import { toVolume } from '#base/volume'
import type { TransferProgress } from '#base/transfer-progress'
import type { Exposure } from '#engine/kernel/exposures'
import type { LocalShard } from '#engine/leader/local-shard'
import type { IndexedStateHash } from '#engine/shard/state-hash-ring'
import type { Fingerprints } from '#engine/kernel/recovery-stamp'
import { liveStates, taskStates } from '#machine'
import type { FindingKind } from '#proto/findings'
import type { RaftGroupHandle } from '#raft/host'
import { isQuarantined } from '#storage'

/** The approximate size of a task's record and index entries, without its payload. */
const recordBytes = 400

export interface DiskReport {
  /** The free space of the file system that holds the data directory. */
  readonly diskFreeBytes: number
  readonly diskUsedBytes: number
  /** The number of log files and state stores set aside as damaged. */
  readonly quarantinedCount?: number
}

/** The use of one kind of memory, without garbage and the page cache. */
export interface MemoryUse {
  readonly kind: 'heap' | 'container' | 'machine'
  readonly usedBytes: number
  readonly limitBytes: number
  /** How much of a container's or machine's `usedBytes` the node's own process takes. */
  readonly ownBytes?: number
}

export interface MemoryShortage extends Omit<MemoryUse, 'kind'> {
  readonly kind: MemoryUse['kind'] | 'backlog'
  /** Each `namespace/queue` of whose due tasks only a part fits into memory. */
  readonly cappedQueues?: readonly string[]
  /** The queues that take most of a backlog's memory. */
  readonly largestQueues?: readonly string[]
  readonly isCritical: boolean
}

/** Anonymous memory beyond `node.memory`. */
export interface MemoryExcess {
  /** The most that the process has taken in the last minute. */
  readonly peakBytes: number
  readonly settingBytes: number
}

/** Something that a node has found out about itself. */
export interface NodeFinding {
  readonly kind: FindingKind
  readonly subject?: string
  readonly text: string
  /** If true, the finding is shown, but is no problem that somebody is told of. */
  readonly isSuspicion?: boolean
}

/** A limit on connections or long polls at which a node has lately refused callers. */
export interface ReachedLimit {
  readonly limit: string
  readonly message: string
}

export interface NodeReport extends DiskReport {
  readonly startedMs: number
  readonly memoryBytes: number
  readonly memoryShortages?: readonly MemoryShortage[]
  /** Unlike `memoryShortages`, this is not listed as a problem. */
  readonly memoryExcess?: MemoryExcess | undefined
  readonly reachedLimits?: readonly ReachedLimit[]
  /** True if the disk is too full for new work. */
  readonly isDiskFull?: boolean
  /** True if the node is full and stores no more entries of its shards (SPACE-8). */
  readonly isWithdrawn?: boolean
  readonly tzdataVersion: string
  readonly attempts?: ExecutorReport
  /** Identifies the node's root key, or is '' if authentication is off. */
  readonly rootKeyId?: string | undefined
  /** The insecure settings in the node's configuration. */
  readonly exposures?: readonly Exposure[]
  readonly backup?: BackupReport | undefined
  /** The 99th percentile latency of recent synced log writes. It is absent if there were none. */
  readonly writeP99Ms?: number | undefined
  readonly load?: { readonly utilization: number; readonly isPeak: boolean; readonly debt: number }
  /** When each peer last answered the node's ping, by the node's own clock. */
  readonly heard?: readonly (readonly [node: number, atMs: number])[]
  /** The process of each node that this one has last heard. */
  readonly sessions?: readonly (readonly [node: number, sessionId: number])[]
  readonly findings: readonly NodeFinding[]
  /** The texts of the findings that block a restart. */
  readonly warnings: readonly string[]
  /** One report for each Raft group of which the node has a replica. */
  readonly groups: readonly RaftGroupReport[]
}

interface BackupReport {
  readonly isScheduled: boolean
  /** With continuous backup, every write before this time is archived. */
  readonly archivedMs?: number
  /** Identifies the node's backup location and encryption keys. */
  readonly destination?: string
  /** Identifies the settings and keys that a recovery file needs. */
  readonly fingerprints?: Fingerprints
  /** Only the leader of the metadata group reports this. */
  readonly proof?: BackupProof | undefined
  /** Only a location that is a directory has this. */
  readonly directory?: LocationReport | undefined
}

/** What a node has last seen of its backup directory. */
export interface LocationReport {
  /** Why the node cannot write there. */
  readonly fault?: string
  /** True if the directory is on the file system of the node's data. */
  readonly isBesideData?: boolean
}

/** The result of the last check of the backups (BACKUP-20). */
export interface BackupProof {
  /** The newest moment that is known to be restorable, or 0 if there is none. */
  readonly restorableMs: number
  /** Why the location could not be checked, if it could not. */
  readonly obstacle?: string
}

export interface ExecutorReport {
  readonly running: number
  /** How many of the running attempts belong to shards that other nodes lead. */
  readonly forOthers: number
  readonly slots: number
}

export interface RaftGroupReport {
  readonly group: number
  readonly leads: boolean
  /** The leader's node id, or 0 if it is unknown. */
  readonly leader: number
  readonly term: number
  readonly last: number
  readonly lastTerm?: number
  readonly commit: number
  readonly applied: number
  /** The approximate size of the replica's stored state. */
  readonly stateBytes?: number
  /** True while a joint membership change is in progress. */
  readonly isChanging: boolean
  readonly members: readonly MemberReport[]
  /** The task statistics of a shard. The metadata group has none. */
  readonly tasks?: ShardReport
}

export interface MemberReport {
  readonly node: number
  readonly number: number
  readonly votes: boolean
  /**
   * The member's last replicated log index. A follower knows only its own, and reports others as 0.
   */
  readonly match: number
  /** True if the member answers its leader, and is not stalled. */
  readonly heard: boolean // released name
  /**
   * True if the member lacks entries and stores none. Only 0.12.0 reads it: without this field, it
   * would watch each lagging member for up to two seconds before it answers.
   */
  readonly isStalled?: boolean
  readonly takesSnapshot: boolean
  /** The snapshot that the reporting replica sends to this member, or is installing itself. */
  readonly transfer?: TransferProgress
}

export interface ShardReport {
  readonly clockMs: number
  /** The next time that the shard's clock must reach. It is absent if no timer is pending. */
  readonly dueMs?: number | undefined
  readonly live: number
  /** The estimated size of the stored tasks. */
  readonly storedBytes?: number
  readonly ready: number
  readonly leases: number
  /** The leases that wait for a receiver's report. */
  readonly awaited?: number
  readonly digest?: IndexedStateHash | undefined
  /** When the replica began to count its activity. */
  readonly countsSinceMs?: number
  /** When it began to count activity by namespace. */
  readonly namespaceCountsSinceMs?: number
}

export function raftGroupReport(
  self: NodeId,
  handle: RaftGroupHandle,
  shard?: LocalShard,
): RaftGroupReport {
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
      const installed = member === status.self ? shard?.replica.installProgress : undefined
      const transfer = installed
        ? { ...installed, installing: true }
        : handle.findCatchUp(member)?.sending
      return {
        node: nodeOf(member),
        number: memberNumberOf(member),
        votes: votes.has(member),
        match: isSelf ? status.lastIndex : (peer?.match ?? 0),
        heard: isSelf || (peer?.recentActive === true && !peer.isStalled),
        isStalled: peer?.isStalled === true,
        takesSnapshot: peer?.state === 'snapshot',
        ...(transfer && { transfer }),
      }
    }),
    ...(shard === undefined ? {} : { tasks: buildShardReport(shard) }),
  }
}

function buildShardReport({ replica }: LocalShard): ShardReport {
  const { machine, due } = replica
  const { activity, namespaceActivity } = replica.rates
  let live = 0
  for (const { counts } of machine.counts()) {
    for (const state of liveStates) live += counts[taskStates[state].record] ?? 0
  }
  return {
    clockMs: machine.clockMs,
    // Leave out the deletion of finished tasks. It may be postponed (PEAK-5), which is not clock
    // lag.
    dueMs: due.nextDueMs(false),
    live,
    storedBytes: estimateStoredBytes({ replica }),
    ready: due.runnableCount,
    leases: machine.leaseCount,
    awaited: machine.leaseCount - machine.sessionLeaseCount,
    digest: replica.stateHashes.latest,
    countsSinceMs: activity.sinceMs,
    namespaceCountsSinceMs: Math.max(activity.sinceMs, namespaceActivity.sinceMs),
  }
}

/** Estimates the size of a replica's tasks as of its last flush. */
export function estimateStoredBytes({ replica }: Pick<LocalShard, 'replica'>): number {
  const { shard, payloadBytes = [] } = replica.durable
  return payloadBytes.reduce((sum, [, bytes]) => sum + bytes, shard.taskCount * recordBytes)
}

/** Returns how long the shard's clock has been overdue to advance, or 0 if nothing is due. */
export function clockLagMs({ clockMs, dueMs }: ShardReport, wallMs: number): number {
  return dueMs === undefined ? 0 : Math.max(0, wallMs - Math.max(clockMs, dueMs))
}

/**
 * The sizes of the finished tables that the last measurement saw. A large store has thousands, and
 * asking for them all at each status call would queue ahead of the log's writes in the thread pool.
 */
let settledTables: ReadonlyMap<string, number> = new Map()
/** A table that LevelDB has not written to for this long is finished, and never changes again. */
const settledAfterMs = 60_000

async function measureFile(path: string, settled: Map<string, number>): Promise<number> {
  const known = settledTables.get(path)
  if (known !== undefined) {
    settled.set(path, known)
    return known
  }
  // A compaction or the reclaiming of a log segment may delete a file meanwhile.
  const file = await stat(path).catch(() => undefined)
  if (file === undefined) return 0
  const isOld = systemClock.wallMs() - file.mtimeMs > settledAfterMs
  if (isOld && path.endsWith('.ldb')) settled.set(path, file.size)
  return file.size
}

/** Measures the file system's free space, and the size of all files below `path`. */
export async function measureDisk(path: string): Promise<DiskReport> {
  const { freeBytes } = toVolume(await statfs(path))
  const entries = await readdir(path, { recursive: true, withFileTypes: true })
  const files = entries.filter((entry) => entry.isFile())
  const settled = new Map<string, number>()
  const sizes = await Promise.all(
    files.map((file) => measureFile(`${file.parentPath}/${file.name}`, settled)),
  )
  settledTables = settled
  const diskUsedBytes = sizes.reduce((sum, size) => sum + size, 0)
  const quarantinedCount = entries.filter(({ name }) => isQuarantined(name)).length
  return { diskFreeBytes: freeBytes, diskUsedBytes, quarantinedCount }
}
