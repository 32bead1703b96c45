// The list of feature levels, and of the behaviour that each one turns on.
//
// During a rolling upgrade, nodes of two versions share one log. Whatever the older ones would
// misread waits until the cluster has reached the level that introduced it. A level that has been
// released never changes, so new entries get `latestLevel` as a number.
//
// Single fields are not repeated here. They give their level as `since` where they are declared:
// fields of the API in proto/fields.ts, and the fields and commands of a shard's log in
// engine/shard/codec.

/** This build's level. The first new command, field or rule after a release raises it. */
export const latestLevel = 17
/**
 * The lowest level at which this build does any work. Older data is first raised to it
 * (engine/cluster/metadata/migration.ts), so only replicas and the state machine meet lower levels.
 */
export const minimumLevel = 16
/** The level of 0.1.0, which every node has. */
export const oldestLevel = 6

/**
 * Rules of the state machine. Each holds from the log entry that raises the shard to its level, so
 * that all replicas change at the same index. Code asks with `isRuleActive`.
 */
export const rulesSince = {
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
  /** `AdvanceClock.removalsMax` limits how many finished tasks one entry removes. */
  removalsArePaced: 10,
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
  successorsOutlastParents: 11,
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
  /** The jitters of debounced edits do not add up beyond the maximum wait. */
  debouncesJitterOnce: 11,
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
  /** A time that a calendar or the zone excludes does not become the schedule's last occurrence. */
  excludedTimesAreNotLast: 11,
  /** A task that fails because of awaited tasks names the innermost counts and the first error. */
  groupsNameFirstError: 11,
  /** A large task uses more of an entry's budget for timers, cancels and lost leases. */
  largeTasksCountAsSeveral: 12,
  /** A late success completes its task even if a later attempt was granted (LEASE-9). */
  lateSuccessesPrevail: 12,
  /** A job's failure handler does not begin once the failure is over (CALLBACK-3). */
  failureHandlersCheckTheirJob: 12,
  /** Pausing a schedule does not shorten somebody else's pause (pause-rule.ts). */
  longerPausesStay: 12,
  /** A task keeps the log of the last attempt that logged something and then snoozed. */
  snoozesKeepLogs: 12,
  /** Brokers can tell a new task from a deleted one with the same id (ShardMeta.stampedFrom). */
  messagesAreStamped: 12,
  /** New content after an attempt is not mistaken for the old content (CONTENT-1). */
  contentIsRevised: 13,
  /** An attempt keeps its due time and its target, and the first one is kept (ATTEMPT-5). */
  attemptsKeepFacts: 13,
  /** A schedule records its last success and its last failure. */
  schedulesKeepOutcomes: 13,
  /** A retry is checked against its maximum age and its guarantee when it starts (ATTEMPT-7). */
  retriesAreCheckedAtStart: 13,
  /** A waiting retry does not start if an update has lowered the limit on attempts below it. */
  attemptsAreCheckedAtStart: 14,
  /** A task that becomes at-most-once after a broken connection is not sent again. */
  brokenRequestsCountAsSent: 14,
  /** The resume of a schedule that is not paused is remembered, so a repetition ends no pause. */
  idleResumesAreRemembered: 13,
  /** A run that waits for its jitter follows the changes of its schedule (SCHEDULE-19). */
  jitteredRunsFollowSchedule: 13,
  /** The first loss of a worker that ran several tasks uses up no attempt (ATTEMPT-8). */
  sharedLossesAreFree: 13,
  /** A run that a pause takes back keeps its etag, request ids and idempotency key. */
  withdrawnRunsKeepIdentity: 14,
  /** A schedule counts its expired runs, and remembers one as its last failure. */
  schedulesKeepExpiries: 14,
  /** A snoozed task is marked, and counted apart from those that have failed. */
  snoozesAreMarked: 14,
  /** A caller's task never takes the place of a run, or of another task that we named (ID-1). */
  serverIdsAreProtected: 15,
  /** Retries, sleeps and deadlines ignore a shard clock that has run ahead (PRESENT-1). */
  waitsCountFromPresent: 15,
  /** Under SKIP, an occurrence waits for redriven and backfilled runs (SCHEDULE-20). */
  occurrencesWaitForRepairs: 15,
  /** Sleeps and calls enter the order of a job's outcomes at its next grant, by time (STEP-8). */
  stepsEndInOrder: 15,
  /** A step's result is stored although its lease has ended (STEP-9). */
  lateStepsAreStored: 15,
  /** A sleep or a call that ends wakes its job, even during another step's backoff (STEP-15). */
  waitsEndDuringBackoffs: 15,
  /** Once its maximum wait is over, no edit cancels a debounced job that waits (STEP-10). */
  debouncedJobsFinish: 15,
  /** A redrive records that the job had taken steps after its failure (STEP-12). */
  compensationIsRemembered: 15,
  /** A called job's `InvalidStep` is an ordinary failure of the call, which a handler can catch. */
  failedCallsAreCaught: 15,
  /** A redrive does not repeat a step whose result could not be stored (STEP-13). */
  unstorableStepsStayDone: 15,
  /** The wait for a handler that outlasts its timeout grows if that keeps happening (LEASE-11). */
  overrunsGrow: 16,
  /** A dead letter accepts the signal of the wait whose timeout has ended it (SIGNAL-4). */
  lateSignalsRepair: 16,
  /** Under BUFFER_ALL, a backfill waits for room and costs no other run (backfill-room.ts). */
  backfillsWaitForRoom: 16,
  /** A schedule keeps the outcome of each run whose record is removed (OUTCOME-1). */
  schedulesRememberOccurrences: 17,
  /** A step's start, which is computed from its duration, never precedes its attempt. */
  stepsStartInTheirAttempts: 17,
  /** A wait for a signal remembers which outcomes of its attempt came before it (CLIENT-63). */
  waitsAreNumbered: 17,
  /** A job whose process has died may have begun a step, so its timeouts stay (SIGNAL-4). */
  crashesMayHideSteps: 17,
  /** The first lost lease is free even if the task ran alone, or on a node (ATTEMPT-8). */
  firstLossesAreFree: 17,
  /** A lease keeps its own timeout through an update of its task (ATTEMPT-5). */
  leasesKeepTimeouts: 17,
  /** A handler that outlasts the default timeout is awaited for a day, and not retried (LEASE-12). */
  defaultTimeoutsNeverOverlap: 17,
  /** A repeated deletion of a schedule names a run that it left, even if it cancelled none. */
  removalsRememberRuns: 17,
  /** A dead letter stays unless a user's retention covers it, and a cancel ends it (DEAD-1). */
  deadLettersStay: 17,
  /** A bulk cancel of waiting tasks leaves out one that has started since it was listed. */
  bulkCancelsSpareStarted: 17,
  /** A run that a pause skips or lets expire has no MISSED callback (CALLBACK-4). */
  pausesCallNoHandler: 17,
  /** An update of a schedule's runs gives manual and backfilled ones its payload and target. */
  manualRunsTakeContent: 17,
  /** Neither an occurrence nor a wait in the buffer ends a backfilled run (SCHEDULE-40). */
  backfilledRunsAreKept: 17,
  /** Under SKIP and BUFFER_ONE, an occurrence goes before buffered backfilled runs (SCHEDULE-45). */
  occurrencesOvertakeBackfills: 17,
  /** A task keeps the hash of the request that created it (creating-request.ts). */
  creatingRequestsAreKept: 17,
  /** A run that has missed its start deadline expires before it can overlap (SCHEDULE-47). */
  missedDeadlinesFreeSlots: 17,
} as const

/**
 * What shards may do, or be asked, once the cluster has a level. Code asks with `allowsAt`.
 *
 * A node serves requests and dispatches only from `minimumLevel` on, so nothing that those need
 * from an earlier level is listed. The earlier entries are for what a replica writes by itself,
 * which must stay readable by its old release until the migration has raised the level, and for
 * code that reads a shard's own level, which is old during a replay.
 */
export const shardsSince = {
  /** Replicas write state format 2, which snapshots and backups carry on (FORMAT-1). */
  packedState: 8,
  /** The same for state format 3. */
  stateFormat3: 9,
  /** Replicas know the command `RaiseLevel`, which turns on the rules of `rulesSince`. */
  raiseLevel: 10,
  /** Replicas may write a flush in several batches, with undo rows (STORAGE-30). */
  largeWrites: 12,
  /** A received snapshot is staged as chunks instead of rows (storage/state/staged-rows.ts). */
  stagedChunks: 13,
  /** A coordinator stores the buckets of slow rates in its shard (LIMIT-22). */
  storedBuckets: 13,
  /** Replicas write state format 4, which lists tasks by their end (INDEX-5). */
  stateFormat4: 13,
  /** A job's stored timer has its priority, so that urgent jobs are read first after a start. */
  jobLanes: 14,
  /** A start loads old tasks with ordering keys in the background (ORDER-9). */
  orderedBacklogs: 15,
  /** Reads may travel with the Raft frames, whose receiver makes large answers take turns. */
  readsInFrames: 17,
  /** A schedule's anchor may lie just before its start (engine/api/schedules/schedule-anchor.ts). */
  rulesRunAtStart: 17,
  /** Requests may set all fields of this build (engine/api/request/field-levels.ts). */
  allFields: latestLevel,
} as const

/**
 * The commands, kinds of resources and records of the metadata group that need a level. Code asks
 * with `isKnown` or `assertKnown`. Up to `minimumLevel`, only those are listed that a node might
 * write before the migration has raised the level.
 */
export const metadataSince = {
  /** The catalog records which join tokens have been used. */
  joinToken: 10,
  /** `AddNode` says that the node's id was chosen for it. */
  newNodeId: 10,
  /** The catalog is stored as rows, instead of in the meta row (catalog-rows.ts). */
  catalogRows: 12,
  /** The end of a backup is recorded as an event. */
  backupEvents: 17,
  /** An audit record names the operation that its call has started. */
  auditedOperations: 17,
} as const
