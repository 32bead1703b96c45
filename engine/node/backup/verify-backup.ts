// Proves that a backup can be restored: restores it into the data directory of a scratch node,
// opens that as a starting node does, and compares what it holds with the backup.
//   BACKUP-17. The scratch node has storage and state machines only. With no Raft host, transport,
//       executor or port, it can neither deliver a task nor contact a peer.

import { rm } from 'node:fs/promises'
import { join } from 'node:path'
import { isDeepStrictEqual } from 'node:util'
import { crc32 } from 'node:zlib'
import type { RaftGroupId } from '#base/brand'
import { systemClock } from '#base/clock'
import { surveyArchive } from '#engine/cluster/backup/archive-survey'
import type { Manifest } from '#engine/cluster/backup/backup-folder'
import type { BackupStore } from '#engine/cluster/backup/backup-store'
import {
  BackupDamageError,
  createDamageError,
  type PartSummary,
} from '#engine/cluster/backup/part-file'
import { createMembership } from '#engine/cluster/membership/member-record'
import { assertRestored } from '#engine/cluster/membership/node-identity'
import { metadataGroupId } from '#engine/cluster/metadata/topology'
import type { S3Config } from '#engine/kernel/backup-config'
import { type NodeConfig, parseConfig } from '#engine/kernel/config'
import { decodeOutcomeList } from '#engine/shard/codec/outcome-codec'
import { decodeReservation, decodeSchedule, decodeTask } from '#engine/shard/codec/record-codec'
import { ShardReplica } from '#engine/shard/replica'
import { TallyRecount, TaskCounts } from '#machine'
import type { LogStore } from '#raft/host/ports'
import { keys, type Row, type StateStore } from '#storage'
import { realEnvironment } from '../process/environment.ts'
import { openMetadataMachine } from '../restore/offline-raft-group.ts'
import { formatIsoTime } from '../restore/restore-point.ts'
import { indexRaise, restoreBackup, type RestoreRequest } from './restore-backup.ts'

export interface VerifyRequest {
  readonly source: BackupStore
  readonly s3: S3Config
  readonly manifest: Manifest
  /**
   * The configured keys for secrets. If this is absent, it is not checked whether the backup's
   * secrets can be decrypted.
   */
  readonly secrets?: NodeConfig['secrets'] | undefined
  readonly identities?: readonly string[] | undefined
  /** An empty directory, which the caller removes. */
  readonly scratch: string
  readonly say?: (message: string) => void
}

/** The counts of the records that the scratch node holds after the restore. */
export interface BackupContents {
  rows: number
  tasks: number
  readonly tasksByState: Record<string, number>
  schedules: number
  namespaces: number
  queues: number
}

export interface Verified extends BackupContents {
  /**
   * The ids of the keys that the backup's secrets need. They are listed if no `secrets`
   * configuration was given to check them against.
   */
  readonly uncheckedKeys: readonly string[]
  /**
   * The result of replaying the log entries archived after the backup. It is absent if there is no
   * archive.
   */
  readonly archive?: { readonly entries: number; readonly completeTime: string }
}

/** Throws RestoreError or BackupDamageError. */
export async function verifyByRestoring(request: VerifyRequest): Promise<Verified> {
  const { source, manifest, identities, secrets, say = () => {} } = request
  const { backupId } = manifest
  const name = manifest.clusterName === 'scratch' ? 'scratch-2' : 'scratch'
  const config = scratchConfig({ ...request, name, shards: manifest.shards })
  const { location } = source
  const restore = { config, location, backupId, identities, say, allowsLackedKeys: !secrets }
  const contents = await verifyParts(manifest, restore)
  const survey = await surveyArchive(source, manifest)
  if (survey === undefined) return contents
  await rm(config.node.dataDirectory, { recursive: true })
  // Restore again, this time with the archive. The replay compares each shard with the state hashes
  // that its replicas had (ARCHIVE-7).
  const { entries, point, lackedKeys: uncheckedKeys } = await restoreBackup(restore)
  const problems = point.archive?.problems ?? []
  if (problems.length > 0) {
    throw new BackupDamageError(`backup ${backupId} is intact, but ${problems.join('; ')}`)
  }
  const archive = { entries, completeTime: formatIsoTime(point.completeMs) }
  return { ...contents, uncheckedKeys, archive }
}

async function verifyParts(
  { backupId, parts }: Manifest,
  restore: RestoreRequest,
): Promise<Verified> {
  const { config } = restore
  const read = parts.map(() => new RowChecksum())
  const onRows = (raftGroup: RaftGroupId, rows: readonly Row[]): void => {
    for (const row of rows) read[raftGroup]?.add(raftGroup, row)
  }
  const { lackedKeys } = await restoreBackup({ ...restore, ignoresArchive: true, onRows })
  const directory = await realEnvironment.openDirectory({
    path: config.node.dataDirectory,
    clusterId: config.cluster.name,
    nodeId: config.node.id,
    nowMs: systemClock.wallMs(),
  })
  let store: StateStore | undefined
  let log: LogStore | undefined
  try {
    store = await realEnvironment.openState(directory)
    assertRestored(store)
    log = await realEnvironment.openLog(directory)
    const logged = new Map([...log.recovered()].map((one) => [one.group, one.snapshot.index]))
    const contents = { rows: 0, tasks: 0, tasksByState: {}, schedules: 0, namespaces: 0, queues: 0 }
    for (const part of parts) {
      const raftGroup = part.group as RaftGroupId
      const expected = {
        part,
        read: read[raftGroup],
        loggedIndex: logged.get(raftGroup),
      }
      await compareRaftGroup(store, expected, contents).catch((error: Error) => {
        throw createDamageError(`group ${raftGroup} of backup ${backupId}`, error.message)
      })
    }
    return { ...contents, uncheckedKeys: lackedKeys }
  } finally {
    await log?.close()
    await store?.close()
    await directory.release()
  }
}

/**
 * Builds the configuration of a one-node cluster. Nothing ever listens on its addresses
 * (BACKUP-17).
 */
export function scratchConfig(
  of: Pick<VerifyRequest, 'scratch' | 's3' | 'secrets'> & {
    readonly shards: number
    readonly name: string
  },
): NodeConfig {
  const { scratch, s3, secrets, shards, name } = of
  const nodes = [{ id: 1, client: '127.0.0.1:1', peer: '127.0.0.1:2', admin: '127.0.0.1:3' }]
  const cluster = { name, nodes, shards, replicationFactor: 1 }
  const node = { id: 1, dataDirectory: join(scratch, 'data') }
  return parseConfig({ node, cluster, secrets, backup: { s3 } }, 'the scratch node')
}

interface Expected {
  readonly part: PartSummary
  /** The checksum of the rows that were read from the backup. */
  readonly read: RowChecksum | undefined
  readonly loggedIndex: number | undefined
}

async function compareRaftGroup(store: StateStore, expected: Expected, contents: BackupContents) {
  const { part, read, loggedIndex } = expected
  const raftGroup = part.group as RaftGroupId
  const found = await scanRaftGroup(store, raftGroup, contents)
  compare('the number of rows', found.sum.count, read?.count)
  compare('the checksum of the rows', found.sum.value, read?.value)
  compare('the index of the log', loggedIndex, part.index + indexRaise)
  if (raftGroup === metadataGroupId) {
    const { resources, appliedIndex } = await openMetadataMachine(store)
    compare('the applied index', appliedIndex, loggedIndex)
    contents.namespaces = resources.countOf('namespace')
    contents.queues = resources.countOf('queue')
    return
  }
  const { machine, durable } = await openShard(store, raftGroup)
  compare('the applied index', machine.appliedIndex, loggedIndex)
  compare('the number of tasks', found.tasks, machine.taskCount)
  if (durable.shard.counts === undefined) return
  compare('the tasks by queue and state', found.counts.snapshot(), machine.counts())
}

/** Decodes every record, and recounts the tasks and the children of each parent task. */
async function scanRaftGroup(store: StateStore, raftGroup: RaftGroupId, contents: BackupContents) {
  const sum = new RowChecksum()
  const counts = new TaskCounts([])
  const tallies = new TallyRecount()
  const tasksBefore = contents.tasks
  for await (const page of store.scan(keys.raftGroupRange(raftGroup))) {
    for (const { key, value } of page) {
      sum.add(raftGroup, { key: keys.rowOfKey(key), value })
      contents.rows += 1
      const type = keys.parseKey(key)?.type
      if (type === 'task') {
        const task = decodeTask(value)
        counts.add(task, task.definition.queue, task.state)
        tallies.add(task)
        contents.tasks += 1
        contents.tasksByState[task.state] = (contents.tasksByState[task.state] ?? 0) + 1
      } else if (type === 'schedule') {
        decodeSchedule(value)
        contents.schedules += 1
      } else if (type === 'reservation') decodeReservation(value)
      else if (type === 'outcomes') decodeOutcomeList(value)
    }
  }
  const fault = tallies.describeMismatch()
  if (fault !== undefined) throw new Error(fault)
  return { tasks: contents.tasks - tasksBefore, counts, sum }
}

async function openShard(store: StateStore, raftGroup: RaftGroupId): Promise<ShardReplica> {
  const failures: unknown[] = []
  const onFatal = (error: unknown): void => void failures.push(error)
  const bootstrap = createMembership([])
  const replica = await ShardReplica.open({
    group: raftGroup,
    store,
    clock: systemClock,
    bootstrap,
    onFatal,
  })
  await replica.stop()
  if (failures.length > 0) throw failures[0]
  return replica
}

function compare(what: string, found: unknown, expected: unknown): void {
  if (isDeepStrictEqual(found, expected)) return
  const values =
    typeof found === 'object' ? '' : `: ${JSON.stringify(found)}, not ${JSON.stringify(expected)}`
  throw new Error(`the restored node differs in ${what}${values}`)
}

/** The number and the checksum of a Raft group's rows, except for those that a restore rewrites. */
class RowChecksum {
  count = 0
  value = 0

  add(raftGroup: RaftGroupId, { key, value }: Row): void {
    const type = keys.parseKey(keys.liveKey(raftGroup, key))?.type
    if (type === 'meta' || type === 'catalog') return
    this.count += 1
    this.value = crc32(value, crc32(key, this.value))
  }
}
