// The shard's feature level: which rules its machine follows where they differ between versions.
//   APPLY-2. A rule changes at one index of the log, on all replicas: the leader raises the level
//       by a command once every node knows it, and older entries replay as they were applied.

import type { Outcome, RaiseLevel } from './command.ts'
import { type Digest, mix } from './digest.ts'

/** The part of a shard's state that this file needs. `state.ts` follows rules too. */
interface State {
  level: number
  readonly digest: Digest
}

/** From which level on each rule holds. The levels are those of `feature-levels.ts`. */
const rulesSince = {
  /** LEASE-7. */
  leasesOutlastCancels: 10,
  /** The second lease in a row that a worker loses costs a backoff. */
  lossesBackOff: 10,
  /** The record of a lost lease has a message. */
  lossesAreExplained: 10,
  /** An attempt that its executor's stop cuts short is not counted. */
  stopsAreFree: 10,
  /** A task that is given back before it ever began is still bound by its start deadline. */
  deadlinesOutlastReleases: 10,
  /** A dedupe window ends if its task is cancelled or deleted before any attempt. */
  unusedKeysAreFreed: 10,
  /** The maximum age counts from the first attempt, if that was held back for long. */
  ageBeginsAtStart: 10,
  /** CALLBACK-2. */
  callbacksAreNamedByEvent: 10,
  /** An update of a schedule's runs also reaches the retries of one that is in flight. */
  retriesTakeTemplate: 10,
  /** Failures do not pause a schedule that has nothing left to start. */
  lastRunsDoNotPause: 10,
  /** The record of an attempt has its last progress text. */
  attemptsKeepProgress: 10,
  /** RESTORED-2 holds for a handler whose time was changed after the restore. */
  doubtsOutlastMoves: 10,
  /** LEASE-8. */
  successesPrecedeExpiry: 11,
  /** Every attempt waits for redriven members, and not only the first (GROUP-7). */
  retriesWaitAgain: 11,
  /** A redrive does not bring forward the time of a task whose wait has failed. */
  redrivenWaitersKeepTime: 11,
  /** The redrive of a member does not revive a task that has timed out. */
  timeoutsNeedOwnRedrive: 11,
  /** A child with predecessors goes on waiting after its parent has timed out. */
  followersOutlastParents: 11,
  /** Children are linked in both directions, so that a removal leaves no gap (GROUP-8). */
  siblingsStayLinked: 11,
  /** Children have a rank, by which bulk calls order them. */
  childrenAreRanked: 11,
  /** A sweep does not wait until the cancelled parent's handler has stopped. */
  sweepsIgnoreLeases: 11,
  /** A success fails the groups that earlier attempts left open (GROUP-9). */
  abandonedGroupsFail: 11,
  /** A full digest loses its jitter, and is not overtaken by the next one (COLLECT-3). */
  fullDigestsAreDue: 11,
  /** A redriven run counts for its schedule's overlap policy (SCHEDULE-13). */
  redrivesTakeSlots: 11,
  /** A cancel or a delete finds an occurrence in its schedule's buffer (SCHEDULE-14). */
  bufferedRunsCanBeCancelled: 11,
  /** A buffered run waits until the handlers of a cancelled one have stopped (SCHEDULE-15). */
  stoppingRunsKeepSlots: 11,
  /** A backfill also runs an occurrence that expired or was replaced before any attempt. */
  backfillsRunUnattempted: 11,
  /** Backfilled runs and the schedule's other runs do not push each other out of the buffer. */
  backfillsKeepTheirPlaces: 11,
  /** An update that lowers `runsMax` to what has run skips the schedule's buffered occurrences. */
  loweredMaximumEndsBuffer: 11,
} as const

/** The highest level whose rules this build knows. */
export const latestLevel = 11

export function follows(state: State, rule: keyof typeof rulesSince): boolean {
  return state.level >= rulesSince[rule]
}

export function raiseLevel(state: State, { level }: RaiseLevel): Outcome {
  if (level > latestLevel) {
    throw new RangeError(
      `the log goes on at feature level ${level}, this build knows up to ${latestLevel}: it was ` +
        'written by a newer schedd; upgrade this node',
    )
  }
  state.level = Math.max(state.level, level)
  mix(state.digest, state.level)
  return { ok: true, version: 0, repeated: false }
}
