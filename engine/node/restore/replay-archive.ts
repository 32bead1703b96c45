// Replays the archive, which holds the log entries written after a backup, onto the Raft groups
// that a restore has copied into a state store.
//   ARCHIVE-7. Each entry is applied once. An entry that was archived twice must be identical both
//       times, and a shard must reach the state hashes that its replicas had.
//   ARCHIVE-8. A restore to a given time applies each Raft group's entries up to, but not
//       including, the first entry that is later than that time.

import { crc32 } from 'node:zlib'
import { defined } from '#base/assert'
import type { RaftGroupId, LogIndex } from '#base/brand'
import type { ArchivedRun, ArchiveReader } from '#engine/cluster/backup/archive-reader'
import { createDamageError } from '#engine/cluster/backup/part-file'
import { archiveWaitMsMax } from '#engine/dispatch/wait-lists/archive-wait'
import type { Entry } from '#raft/core'
import type { StateStore } from '#storage'
import type { LostTasks } from './lost-tasks.ts'
import { type OfflineRaftGroup, openOfflineRaftGroup } from './offline-raft-group.ts'

export interface ReplayOptions {
  readonly store: StateStore
  readonly reader: ArchiveReader
  readonly groups: readonly RaftGroupId[]
  readonly toMs: number | undefined
  /** If true, the state is left exactly as it was at `toMs`, without the changes of ARCHIVE-9. */
  readonly isExact?: boolean
  /** The time up to which the restore is complete. Later changes of the old cluster may be lost. */
  readonly completeMs: number
  /** Collects the tasks that were created after the restored point. */
  readonly lostTasks?: LostTasks
  /** Opens each Raft group. A caller that wants to watch the replay wraps the default. */
  readonly open?: typeof openOfflineRaftGroup
}

interface Replay {
  readonly group: OfflineRaftGroup
  readonly from: LogIndex
  /** The checksums of the applied entries, in order. */
  readonly checksums: number[]
  isCut: boolean
}

/** Returns how many entries it applied. */
export async function replayArchive(order: ReplayOptions): Promise<number> {
  const { store, reader, groups, toMs, completeMs, lostTasks, open = openOfflineRaftGroup } = order
  const replays = new Map<number, Replay>()
  const replayOf = (id: number): Replay => defined(replays.get(id), 'only own groups are read')
  const countApplied = (): number =>
    [...replays.values()].reduce((sum, { checksums }) => sum + checksums.length, 0)
  try {
    for (const id of groups) {
      const raftGroup = await open(store, id)
      replays.set(id, {
        group: raftGroup,
        from: raftGroup.appliedIndex(),
        checksums: [],
        isCut: false,
      })
    }
    const starts = new Map([...replays].map(([id, { from }]) => [id, from]))
    for await (const run of reader.readRunsAfter(starts)) {
      await applyRun(replayOf(run.group), run, toMs)
      if ([...replays.values()].every(({ isCut }) => isCut)) break
    }
    if (order.isExact === true) return countApplied()
    const appliedOf = (id: number): number => replays.get(id)?.group.appliedIndex() ?? Infinity
    for await (const run of reader.readRunsWhere(({ group, last }) => last > appliedOf(group))) {
      const later = run.entries.filter(({ index }) => index > appliedOf(run.group))
      for (const entry of later) replayOf(run.group).group.inspectLaterEntry(entry, lostTasks)
    }
    const lost = { fromMs: completeMs, untilMs: reader.survey.endMs + archiveWaitMsMax }
    for (const { group } of replays.values()) await group.keepIrreversible(lost)
  } finally {
    for (const { group } of replays.values()) await group.close()
  }
  return countApplied()
}

async function applyRun(replay: Replay, run: ArchivedRun, toMs: number | undefined): Promise<void> {
  const { group, from, checksums } = replay
  for (const entry of run.entries) {
    if (entry.index <= from) continue
    const before = checksums[entry.index - from - 1]
    if (before !== undefined && before !== checksumOf(entry)) {
      const what = `entry ${entry.index} of group ${run.group} differs from an earlier copy`
      throw createDamageError(run.path, `${what}; two clusters have written to this archive`)
    }
    if (before !== undefined) continue
    // An entry is older than the archive segment that holds it, whatever its leader's clock showed.
    // A segment that was closed before `toMs` is therefore applied in full.
    replay.isCut ||= toMs !== undefined && run.cutMs > toMs && group.timeOf(entry) > toMs
    if (replay.isCut) return
    await group.apply(entry)
    checksums.push(checksumOf(entry))
  }
  const stateHash = group.stateHashAt(run.last)
  if (run.digest === undefined || stateHash === undefined) return
  if (stateHash.high === run.digest[0] && stateHash.low === run.digest[1]) return
  throw createDamageError(
    run.path,
    `shard ${run.group} does not reach the state that it had at ${run.last}`,
  )
}

function checksumOf({ term, kind, payload }: Entry): number {
  const head = crc32(`${term} ${kind}`)
  return payload.length === 0 ? head : crc32(payload, head)
}
