// This node's handlers for the calls that nodes make to each other, such as status, backup and
// leadership transfer. cluster/node-calls.ts defines the calls.

import { type RaftGroupId, nodeOf } from '#base/brand'
import { type Clock, pause } from '#base/clock'
import { describeDestination } from '#engine/catalog/backup-schedule'
import { findMissingKeyIds } from '#engine/catalog/secrets/secret-records'
import type { BackupSource } from '#engine/cluster/backup/backup-writer'
import {
  type DiskReport,
  raftGroupReport,
  type NodeReport,
} from '#engine/cluster/metadata/node-status'
import { drainOf, metadataGroupId } from '#engine/cluster/metadata/topology'
import {
  type ActivityAnswer,
  type StateHashAnswer,
  type NodeCallHandlers,
  transferTimeoutMs,
} from '#engine/cluster/node-calls'
import { createNotServedError } from '#engine/cluster/peer-calls'
import { storeOrder } from '#engine/cluster/recovery/recovery-order'
import { ScrubJobs } from '#engine/cluster/scrub-jobs'
import { SchedulerError } from '#engine/kernel/errors'
import { findExposures } from '#engine/kernel/exposures'
import type { StateHashRing, IndexedStateHash } from '#engine/shard/state-hash-ring'
import { fingerprintSettings } from '#engine/kernel/recovery-stamp'
import { keyPrefix } from '#machine'
import type { RaftGroupHandle } from '#raft/host'
import { findDamage, keys } from '#storage'
import { createBackupWriter } from './backup-wiring.ts'
import type { LeaderWork } from './metadata-wiring.ts'
import { pauseBarrier } from '../executor/pause-barrier.ts'
import { measureResidentMemory } from '../process/resident-memory.ts'
import { restoredPointOf } from './restored-start.ts'
import { scrubBytesPerSecondMax } from '../health/scrub.ts'
import type { NodeParts } from '../replicas/shard-set.ts'
import type { SpaceReclaimer } from '../replicas/space-reclaimer.ts'

const transferPollMs = 20
/** A requested restart is delayed by this long, so that the response is sent first. */
const restartAfterMs = 300
/** File sizes are measured at most this often. */
const diskEveryMs = 10_000
/** The maximum number of state hashes in one response. */
const stateHashIndexesMax = 8_192

interface DiskUsage {
  readonly disk: DiskReport
  readonly stateBytes: ReadonlyMap<number, number>
}

interface Node extends NodeParts {
  readonly isShuttingDown: boolean
  readonly isReady: boolean
  readonly isOpeningPorts: boolean
  readonly reclaimer: SpaceReclaimer
  readonly leaderWork: LeaderWork | undefined
}

export function nodeCallHandlers(node: Node): NodeCallHandlers {
  const { clock, shards } = node
  const backups = createBackupWriter(node)
  const scrubs = new ScrubJobs(
    () => findDamage(node.files, { bytesPerSecondMax: scrubBytesPerSecondMax }),
    () => node.scrubber.scheduleSoon(),
  )
  const replicaOf = (raftGroup: number) => shards.locals.get(raftGroup as RaftGroupId)?.replica
  // Peers of an unfinalized 0.12.0 take this node for one of theirs, and ask it for help.
  const assertMayWork = (): void => {
    if (node.isMigrating) throw node.metadata.migration.buildRefusal(node.self)
  }
  let measured: { atMs: number; isFull: boolean; usage: Promise<DiskUsage> } | undefined
  return {
    status: async () => {
      const nowMs = clock.monotonicMs()
      const { isFull } = node.diskSpace
      if (measured?.isFull !== isFull || nowMs - measured.atMs > diskEveryMs) {
        measured = { atMs: nowMs, isFull, usage: measureDisk(node) }
      }
      return buildNodeReport(node, await measured.usage)
    },
    relayStatus: (request) => node.cluster.call(request.node, 'status', {}),
    transfer: ({ group, target }) =>
      transfer(findSnapshotSource(node, group).handle, target, clock),
    digests: async ({ group, from }) => {
      await shards.locals.get(group as RaftGroupId)?.handle.catchUp()
      return listStateHashes(replicaOf(group)?.stateHashes, from)
    },
    activity: ({ groups, from }) =>
      sumActivity(groups, (raftGroup, sums) =>
        replicaOf(raftGroup)?.rates.activity.addTo(sums, from),
      ),
    namespaceActivity: ({ groups, from, namespace }) =>
      sumActivity(groups, (raftGroup, sums) =>
        replicaOf(raftGroup)?.rates.namespaceActivity.addTo(sums, keyPrefix(namespace), from),
      ),
    historyCoverage: ({ tier }) => ({ shards: shards.history.getCoverage(tier) }),
    history: ({ query, shards: steps }) => shards.history.read(query, steps),
    backup: ({ order }) => {
      assertMayWork()
      return backups.startOrPoll(order, findSnapshotSource(node, order.group))
    },
    probeBackup: ({ location, backupId }) => backups.probe(location, backupId),
    archived: (reach) => node.archiver.mergePeerProgress(reach),
    restoredPoint: () => ({ point: restoredPointOf(node) }),
    scrub: ({ job }) => scrubs.startOrPoll(job),
    compact: ({ group }) => compact(node, group),
    workers: () => ({ workers: node.cluster.workersHere() }),
    recover: ({ order }) => storeOrder(node.store, order),
    restart: () => void clock.after(restartAfterMs, () => node.emit({ type: 'restart' })),
    pauseBarrier: ({ timeoutMs }) => pauseBarrier(node, timeoutMs),
    openRelay: () => {
      assertMayWork()
      return shards.relays.open()
    },
    pollRelay: (poll) => shards.relays.poll(poll),
    offerLease: (offer) => {
      assertMayWork()
      return shards.egress.answerOffer(offer)
    },
    reached: (news) =>
      shards.egress.reachability.note(news.destination).acceptHelper(news.node, news.isTrial),
    notify: async (message) => {
      assertMayWork()
      if (node.leaderWork === undefined) throw createNotServedError('the metadata group')
      // The channel may just have been changed.
      await node.resources.refresh(message.options.timeoutMs)
      return await node.leaderWork.dispatcher.sendHere(message)
    },
    revoke: ({ group, leases }) => shards.executing.revoke(group, leases),
  }
}

function buildNodeReport(node: Node, { disk, stateBytes }: DiskUsage): NodeReport {
  const { self, shards, health } = node
  const raftGroups = [raftGroupReport(self, node.metadata.handle)]
  for (const shard of shards.locals.values())
    raftGroups.push(raftGroupReport(self, shard.handle, shard))
  const findings = health.aside.listFindings()
  for (const id of findMissingKeyIds(node.keyring, node.resources.table)) {
    const text = `it can not open secrets under the key ${id}: add it to secrets.oldKeyFiles`
    findings.push({ kind: 'NODE_SICK', subject: `key-${id}`, text })
  }
  const memory = measureResidentMemory()
  if (memory.warning) findings.push({ kind: 'NODE_SICK', subject: 'files', text: memory.warning })
  if (node.isShuttingDown) findings.push({ kind: 'NODE_STOPPING', text: 'it is stopping' })
  else if (node.isMigrating)
    findings.push({ kind: 'NODE_STARTING', text: node.metadata.migration.explain() })
  else if (!node.isReady || node.isOpeningPorts)
    findings.push({ kind: 'NODE_STARTING', text: 'it is not ready yet' })
  else if (shards.isLoading)
    findings.push({ kind: 'NODE_STARTING', text: 'it is still loading its backlog' })
  const reason = drainOf(node.topology, self)?.reason
  if (reason !== undefined)
    findings.push({ kind: 'NODE_DRAINED', text: `it is drained${reason && `: ${reason}`}` })
  const { utilization, isPeak, debt } = node.background.load
  return {
    startedMs: node.startedMs,
    memoryShortages: [...health.memory.listShortages(), ...shards.backlog.listShortages()],
    memoryExcess: health.memory.excess,
    memoryBytes: memory.bytes,
    reachedLimits: health.reachedLimits.list(),
    ...disk,
    isDiskFull: node.diskSpace.isFull,
    isWithdrawn: node.withdrawal.isWithdrawn,
    tzdataVersion: process.versions['tz'] ?? '',
    rootKeyId: node.cluster.rootKeyId,
    exposures: findExposures(node.config),
    backup: {
      isScheduled: node.config.backup.every !== undefined,
      ...(node.config.backup.continuous && { archivedMs: node.archiver.completeMs }),
      destination: describeDestination(node.config.backup),
      fingerprints: fingerprintSettings(node.config, node.environment),
      proof: node.leaderWork?.backups.proof,
      directory: node.leaderWork?.backupLocation.report,
    },
    findings: [...findings, ...shards.egress.reachability.listFindings()],
    warnings: findings.map(({ text }) => text),
    attempts: shards.executing.status(),
    writeP99Ms: health.disk.times.p99Ms(),
    load: { utilization, isPeak, debt },
    heard: node.peers.listLastSeen(),
    sessions: node.nodeIds().map((id) => [id, node.peers.sessionOf(id) ?? 0]),
    groups: raftGroups.map((one) => ({ ...one, stateBytes: stateBytes.get(one.group) ?? 0 })),
  }
}

/**
 * Measures the disk usage, and falls back to zeros on an error. A directory may be deleted during
 * the measurement, and the rest of the status report is still useful.
 */
async function measureDisk({ environment, files, shards, store }: NodeParts): Promise<DiskUsage> {
  const sizeOf = async (id: RaftGroupId) =>
    [id, await store.sizeOf(keys.raftGroupRange(id))] as const
  const [disk, sizes] = await Promise.all([
    environment.measure(files).catch(() => ({ diskFreeBytes: 0, diskUsedBytes: 0 })),
    Promise.all([metadataGroupId, ...shards.locals.keys()].map(sizeOf)).catch(() => []),
  ])
  return { disk, stateBytes: new Map(sizes) }
}

function findSnapshotSource(node: NodeParts, raftGroup: number): BackupSource {
  if (raftGroup === metadataGroupId) {
    return { handle: node.metadata.handle, cutSnapshot: () => node.metadata.machine.cutSnapshot() }
  }
  const shard = node.shards.locals.get(raftGroup as RaftGroupId)
  if (shard === undefined) throw createNotServedError(`shard ${raftGroup}`)
  return { handle: shard.handle, cutSnapshot: () => shard.replica.cutSnapshot() }
}

/**
 * Flushes a replica's state so that its log on disk can be released. Lagging followers still catch
 * up from the entries in memory (raft/host/raft-group.ts), as after any flush. The state store is
 * compacted afterwards, in the background.
 */
async function compact(node: Node, raftGroup: number): Promise<{ index: number }> {
  const cut = await findSnapshotSource(node, raftGroup).cutSnapshot()
  if (cut === undefined) {
    const message = `the replica of shard ${raftGroup} is being replaced by a snapshot; try again`
    throw new SchedulerError('NO_LEADER', message, { retryAfterMs: 1_000 })
  }
  await cut.close()
  // Two writes are needed, because log entries are released only once they are durable. The first
  // write syncs them, and the second releases them.
  await node.host.write([])
  await node.host.write([])
  node.reclaimer.request()
  return { index: cut.meta.index }
}

async function transfer(
  handle: RaftGroupHandle,
  to: number,
  clock: Clock,
): Promise<{ leader: number }> {
  if (!handle.isLeader) {
    throw new SchedulerError('NOT_LEADER', `shard ${handle.id} is not led by this node`, {
      metadata: { leader: String(nodeOf(handle.leader)) },
    })
  }
  const member = handle.voters.find((voter) => nodeOf(voter) === to)
  if (member === undefined) {
    throw new SchedulerError('REPLICA_UNFIT', `node ${to} does not vote in shard ${handle.id}`)
  }
  handle.transferLeadership(member)
  const untilMs = clock.monotonicMs() + transferTimeoutMs
  while (clock.monotonicMs() < untilMs) {
    if (!handle.isLeader && nodeOf(handle.leader) === to) break
    await pause(clock, transferPollMs)
  }
  return { leader: nodeOf(handle.leader) }
}

function listStateHashes(ring: StateHashRing | undefined, from: number): StateHashAnswer {
  const applied = ring?.latest?.index ?? 0
  const stateHashes: IndexedStateHash[] = []
  for (
    let index = Math.max(from, applied - stateHashIndexesMax + 1);
    index <= applied;
    index += 1
  ) {
    const stateHash = ring?.at(index)
    if (stateHash !== undefined) stateHashes.push(stateHash)
  }
  return { applied, digests: stateHashes }
}

function sumActivity(
  raftGroups: readonly number[],
  addTo: (raftGroup: number, sums: Map<number, Uint32Array>) => void,
): ActivityAnswer {
  const sums = new Map<number, Uint32Array>()
  for (const raftGroup of raftGroups) addTo(raftGroup, sums)
  return { steps: [...sums].map(([step, counts]) => [step, [...counts]] as const) }
}
