// The shard's feature level is a replicated number that selects which rules the state machine
// follows where versions of schedd differ.
//   APPLY-2. A rule changes at the same log index on all replicas. The leader raises the level with
//       a command once every node supports it, and older entries replay under the old rules.

import type { Outcome, RaiseLevel } from './command.ts'
import { type Digest, mix } from './state-hash.ts'

/**
 * The part of a shard's state that this file needs. Importing the full type would be a cycle,
 * because `state.ts` imports this file.
 */
interface State {
  level: number
  readonly digest: Digest
}

/** From which level on each rule holds. The levels are those of `feature-levels.ts`. */
const rulesSince = {
  /** A worker keeps the lease of a cancelled task until its handler has stopped (LEASE-7). */
  leasesOutlastCancels: 10,
  /** A task backs off when a worker loses its lease for the second time in a row. */
  lossesBackOff: 10,
  /** The attempt record of a lost lease has an error message. */
  lossesAreExplained: 10,
  /** An attempt is not counted if the shutdown of its node or worker interrupts it. */
  stopsAreFree: 10,
  /** A task that is given back before it ever began is still bound by its start deadline. */
  deadlinesOutlastReleases: 10,
  /** A dedupe window ends if its task is cancelled or deleted before any attempt. */
  unusedKeysAreFreed: 10,
  /** The maximum age counts from the first attempt, if that was held back for long. */
  ageBeginsAtStart: 10,
  /** A callback's id is derived from its task and event, so a restore repeats it (CALLBACK-2). */
  callbacksAreNamedByEvent: 10,
  /**
   * When a schedule's update applies to its runs, it also applies to the retries of a run in
   * flight.
   */
  retriesTakeTemplate: 10,
  /** Failures do not pause a schedule that has nothing left to start. */
  lastRunsDoNotPause: 10,
  /** The record of an attempt has its last progress text. */
  attemptsKeepProgress: 10,
  /**
   * A task that may have run before a restore stays marked as such when its time is changed
   * (RESTORED-2).
   */
  doubtsOutlastMoves: 10,
  /** A lease does not expire in the entry that carries its success (LEASE-8). */
  successesPrecedeExpiry: 11,
  /**
   * Retries, and not only first attempts, wait for redriven children and predecessors (GROUP-7).
   */
  retriesWaitAgain: 11,
  /** A redrive does not bring forward the time of a task whose wait has failed. */
  redrivenWaitersKeepTime: 11,
  /** Redriving an awaited task does not revive a task whose wait has timed out. */
  timeoutsNeedOwnRedrive: 11,
  /** A child with predecessors keeps waiting after its parent has timed out. */
  followersOutlastParents: 11,
  /** Children are linked in both directions, so that a removal leaves no gap (GROUP-8). */
  siblingsStayLinked: 11,
  /** Children have a rank, by which bulk calls order them. */
  childrenAreRanked: 11,
  /** Cancelling a task's children continues while the task's own handler is still stopping. */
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
  /**
   * An update that lowers `runsMax` to the number of runs so far skips the buffered occurrences.
   */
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
      `the log requires feature level ${level}, this build knows up to ${latestLevel}: it was ` +
        'written by a newer schedd; upgrade this node',
    )
  }
  state.level = Math.max(state.level, level)
  mix(state.digest, state.level)
  return { ok: true, version: 0, repeated: false }
}
