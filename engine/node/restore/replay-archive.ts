// Replays the archive, which holds the log entries written after a backup, onto the Raft groups
// that a restore has copied into a state store.
//   ARCHIVE-7. Each entry is applied once. An entry that was archived twice must be identical both
//       times, and a shard must reach the state hashes that its replicas had.
//   ARCHIVE-8. A restore to a given time applies each Raft group's entries up to, but not
//       including, the first entry that is later than that time. If a clock has gone back, entries
//       carry wrong times, so only those that were archived around that time are judged by them.

import { crc32 } from 'node:zlib'
import { defined } from '#base/assert'
import type { RaftGroupId, LogIndex } from '#base/brand'
import type { ArchivedRun, ArchiveReader } from '#engine/cluster/backup/archive-reader'
import type { Run } from '#engine/cluster/backup/archive-segment'
import { type ArchiveSurvey, groupUsableRuns } from '#engine/cluster/backup/archive-survey'
import { locateMoment, type LogRange } from '#engine/cluster/backup/archive-times'
import { createDamageError } from '#engine/cluster/backup/part-file'
import { archiveWaitMsMax } from '#engine/dispatch/pass/archive-wait'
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
  /** The part of the log in which `toMs` lies. */
  readonly around: LogRange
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
  const ranges = findCutRanges(reader.survey, toMs)
  try {
    for (const id of groups) {
      const raftGroup = await open(store, id)
      replays.set(id, {
        group: raftGroup,
        from: raftGroup.appliedIndex(),
        around: ranges.get(id) ?? { after: 0, last: Infinity },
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
    const isLater = ({ group, last }: Run): boolean => last > appliedOf(group)
    for await (const run of reader.readRunsWhere(isLater)) {
      const later = run.entries.filter(({ index }) => index > appliedOf(run.group))
      for (const entry of later) replayOf(run.group).group.inspectLaterEntry(entry, lostTasks)
    }
    // Tasks start by the clock, so here the times of a fast clock count too.
    const latestMs = reader.survey.segments
      .flatMap(({ runs }) => runs.filter(isLater))
      .reduce((most, { lastCutMs }) => Math.max(most, lastCutMs), reader.survey.endMs)
    const lost = { fromMs: completeMs, untilMs: latestMs + archiveWaitMsMax }
    for (const { group } of replays.values()) await group.keepIrreversible(lost)
  } finally {
    for (const { group } of replays.values()) await group.close()
  }
  return countApplied()
}

/** Finds for each Raft group the part of its log in which the replay must stop (ARCHIVE-8). */
function findCutRanges(survey: ArchiveSurvey, toMs: number | undefined): Map<number, LogRange> {
  const ranges = new Map<number, LogRange>()
  if (toMs === undefined) return ranges
  for (const [id, runs] of groupUsableRuns(survey)) {
    const { after, last } = locateMoment(runs, toMs)
    // Only the entries from a slow clock would not end the replay by their own times.
    ranges.set(id, { after, last: survey.hasClockGoneBack ? last : Infinity })
  }
  return ranges
}

async function applyRun(replay: Replay, run: ArchivedRun, toMs: number | undefined): Promise<void> {
  const { group, from, around, checksums } = replay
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
    const mayBeLater = toMs !== undefined && entry.index > around.after && run.cutMs > toMs
    replay.isCut ||= entry.index > around.last || (mayBeLater && group.timeOf(entry) > toMs)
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
