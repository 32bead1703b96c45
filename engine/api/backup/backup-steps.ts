// The operations that write and verify a backup, one Raft group after another (BACKUP-2).

import type { NodeId } from '#base/brand'
import { pause } from '#base/clock'
import {
  beginBackup,
  completeBackup,
  noteVerified,
  readBegun,
  readManifest,
  verifyPart,
} from '#engine/cluster/backup/backup-folder'
import type { PartSummary } from '#engine/cluster/backup/part-file'
import { metadataGroupId, type Topology } from '#engine/cluster/metadata/topology'
import { SchedulerError } from '#engine/kernel/errors'
import { version } from '#engine/kernel/version'
import type { OperationStep } from '../operations/operation-runner.ts'
import { type ClusterStepContext, pollIntervalMs, progress } from '../service/admin-operation.ts'
import { messageOf } from '../service/errors.ts'

/** Each node that has a replica is asked this often for a part before the backup is given up. */
const roundsMax = 4

/** A backup's progress: the only state that survives between two steps. */
interface Cursor {
  readonly tries: number
  readonly parts: readonly PartSummary[]
}

interface Details {
  readonly location: string
  readonly backupId: string
  readonly bytesPerSecond: number
  readonly createdMs: number
  readonly verifies: boolean
}

export function backupStep(context: ClusterStepContext): OperationStep {
  return async ({ details }, cursor) => {
    const order = details as unknown as Details
    try {
      if (order.verifies) return await verifyNext(context, order, cursor)
      return await backUpNext(context, order, cursor)
    } catch (error) {
      if (error instanceof SchedulerError) throw error
      // File system errors need an operator, so they fail the operation.
      throw new SchedulerError('BACKUP_FAILED', messageOf(error), { cause: error })
    }
  }
}

async function backUpNext(context: ClusterStepContext, order: Details, text: string) {
  const { clock, cluster, topology } = context
  const { location, backupId, bytesPerSecond } = order
  const state = topology()
  const { clusterName, shards } = state
  const begun = { backupId, clusterName, shards, version, createdMs: order.createdMs }
  if (text === '') {
    await beginBackup(location, begun)
    return progress(JSON.stringify({ tries: 0, parts: [] } satisfies Cursor), 0)
  }
  const cursor = JSON.parse(text) as Cursor
  const group = cursor.parts.length
  if (group > state.shards) {
    await completeBackup(location, { ...begun, completedMs: clock.wallMs(), parts: cursor.parts })
    return progress(undefined, 0)
  }
  const nodes = replicasOf(state, group)
  const node = nodes[cursor.tries % nodes.length] as NodeId
  let problem: string | undefined
  try {
    const part = { group, location, backupId, bytesPerSecond }
    const answer = await cluster.call(node, 'backup', { order: part })
    if (answer.part !== undefined) {
      const next: Cursor = { tries: 0, parts: [...cursor.parts, answer.part] }
      return progress(JSON.stringify(next), 1)
    }
    problem = answer.problem
  } catch (error) {
    problem = messageOf(error)
  }
  await pause(clock, pollIntervalMs)
  if (problem === undefined) return progress(text, 0)
  const tries = cursor.tries + 1
  if (tries >= roundsMax * nodes.length) throw new SchedulerError('BACKUP_FAILED', problem)
  return progress(JSON.stringify({ ...cursor, tries } satisfies Cursor), 0)
}

/** The least preferred leader comes first, to spare the leader. */
function replicasOf(state: Topology, group: number): readonly number[] {
  if (group === metadataGroupId) return state.nodes.map(({ id }) => id)
  return (state.placement[group - 1] ?? []).toReversed()
}

async function verifyNext({ clock }: ClusterStepContext, order: Details, cursor: string) {
  const { location, backupId } = order
  const manifest = await readManifest(location, backupId)
  if (manifest === undefined) {
    const isBegun = (await readBegun(location, backupId)) !== undefined
    const why = isBegun ? 'is not whole: it was never completed' : 'is not there'
    throw new SchedulerError('BACKUP_FAILED', `backup ${backupId} at ${location} ${why}`)
  }
  const at = cursor === '' ? 0 : Number(cursor)
  const part = manifest.parts[at]
  if (part === undefined) {
    await noteVerified(location, backupId, clock.wallMs())
    return progress(undefined, 0)
  }
  await verifyPart(location, manifest, part)
  return progress(String(at + 1), 1)
}
