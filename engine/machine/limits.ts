// Limits of the replicated state machine. Replicas of two builds must agree on them, so changing
// one needs a new command or feature level, unless it is marked "memory only".

import { assert } from '#base/assert'

export const limits = {
  /**
   * A clock reading that lies this far in the future was wrong (PRESENT-1). A lower value would
   * miss a task whose creation took seconds to commit. A higher one leaves retries waiting longer
   * after a clock was set back a little.
   */
  clockDifferenceMsMax: 5_000,
  /** The longest time to report an accepted attempt. delivery/webhook/response-rules.ts sets it. */
  reportMsMax: 7 * 86_400_000,
  /** A task lists at most this many of its original and its copies, including itself. */
  lineageTasksMax: 16,
  /** A task's record keeps this many of its newest attempts, and its first. All are counted. */
  attemptsKeptMax: 10,
  /** How many attempts in a row may be broken off before further ones count (ATTEMPT-4). */
  interruptionsInRowMax: 10,
  /** The number of requests that a record remembers in order to recognise repetitions. */
  idempotencyRecordsMax: 8,
  /** The length at which an attempt's error text is truncated. */
  errorCharsMax: 512,
  /** The length at which an attempt's progress text is truncated. */
  progressCharsMax: 1_024,
  /** The number of lines kept in an attempt's log. Older lines are dropped. */
  logLinesMax: 200,
  /** The length at which a log line is truncated. */
  logLineCharsMax: 2_048,
  /** The length of the log that is kept for the attempt in flight and for the last finished one. */
  logCharsMax: 16_384,
  /** The length of the log that is kept for each earlier attempt. */
  olderLogCharsMax: 2_048,
  /** The size at which the last attempt's response is truncated. The sender may keep less. */
  responseBytesMax: 64 * 1024,
  /** The size at which the responses of earlier attempts are truncated. */
  olderResponseBytesMax: 1024,
  /**
   * How many timers one log entry handles, plus the children that it visits to cancel them. The
   * rest stay due for the next entry (WHEEL-4).
   */
  expiriesPerEntryMax: 1_000,
  /**
   * How many leases of expired sessions one log entry releases. The next AdvanceClock continues.
   */
  leasesLostPerEntryMax: 1_000,
  /** Against these two budgets, a task counts once more for each so many bytes of its content. */
  budgetUnitBytes: 16 * 1024,
  /** How long a lease outlasts `attemptTimeoutMs` while its session is alive. */
  leaseGraceMs: 10_000,
  /** A retry that is due just before its maximum age has this long to be dispatched. */
  retryDispatchMs: 2_000,
  /** The API's default timeout, which counts as one that nobody has set (LEASE-12). */
  attemptTimeoutMsDefault: 30 * 1_000,
  /** How long a task waits for a handler that has outlasted that timeout (LEASE-12). */
  defaultTimeoutOverrunMsMax: 24 * 60 * 60 * 1_000,
  /** How long a task waits for a handler that is still running after its timeout (LEASE-10). */
  overrunMsMax: 5 * 60 * 1_000,
  /** The same wait after one, two and more attempts in a row have outlasted it (LEASE-11). */
  grownOverrunsMs: [30 * 60 * 1_000, 3 * 60 * 60 * 1_000, 24 * 60 * 60 * 1_000],
  /**
   * The longest backoff, whatever the retry policy says. It keeps the arithmetic in safe integers.
   */
  backoffMaxMs: 30 * 24 * 60 * 60 * 1_000,
  /**
   * The longest wait in a retry policy's explicit list. It keeps the arithmetic in safe integers.
   */
  waitMaxMs: 366 * 24 * 60 * 60 * 1_000,
  /** The largest backoff multiplier, in percent. */
  multiplierPercentMax: 100_000,
  /** The longest wait that a receiver can ask for with `Retry-After`. Longer waits are capped. */
  retryAfterMaxMs: 7 * 24 * 60 * 60 * 1_000,
  /**
   * The number of active runs that a schedule's record lists. Further runs are only counted, so the
   * overlap policy cannot cancel them.
   */
  runsListedMax: 1_000,
  /**
   * How many days a calendar is assumed to move a run at most, where no record says so. It covers
   * the longest public holidays. A higher value would mistake more runs of a changed schedule for
   * moved ones.
   */
  moveDaysAssumed: 14,
  /** A run that is retried until the next one is due gets a maximum age within these bounds. */
  runAgeMsMin: 600_000,
  runAgeMsMax: 3 * 86_400_000,
  /** A catch-up window of this length always includes the newest missed occurrence. */
  catchupWindowMsDefault: 86_400_000,
  /** The default catch-up window of the mode ALL. It differs from the 366 days that users name. */
  catchupWindowMsOfAll: 366 * 86_400_000 - 3_600_000,
  /**
   * How many redriven runs may wait for other runs of one schedule. Further redrives are refused.
   */
  redrivesWaitingMax: 10_000,
  /** How many of a schedule's other runs BUFFER_ALL keeps during a backfill (SCHEDULE-24). */
  bufferedRunsMax: 10_000,
  /** The total size of the payload overrides and signals of one schedule's buffered runs. */
  bufferedBytesMax: 1 << 20,
  /**
   * How many past pauses a schedule stores until their occurrences have been processed. Beyond this
   * number, the oldest two are merged.
   */
  pausesKeptMax: 16,
  /** How many replaced reasons a pause stores. Beyond this number, the oldest two are forgotten. */
  pauseReasonsKeptMax: 8,
  /** How many outcomes of removed runs a schedule remembers: 13 months of a daily schedule. */
  outcomesKeptMax: 400,
  /** A schedule's list of recent outcomes is full at a length between this and twice as much. */
  recentOutcomesMin: 20,
  /** The length at which an outcome's error type, and the reason of its pause, are truncated. */
  outcomeTextCharsMax: 64,
  /** The total size of the different specs that a schedule's remembered ranges of skips keep. */
  outcomeSpecBytesMax: 8 * 1024,
  /** How many consecutive milliseconds a manual run tries if another run already has its time. */
  nominalTriesMax: 1_000,
  /** The number of children that one group may have. */
  childrenMax: 1_000_000,
  /**
   * The number of `after` dependencies among one task's children. It bounds the work that the end
   * or redrive of one child can cause.
   */
  edgesPerParentMax: 1_000,
  /** How deeply children may be nested. Each level costs a read when a lease is granted. */
  familyDepthMax: 8,
  /**
   * How many unsealed groups a task's record tracks, so that they can be failed if its handler
   * abandons them (GROUP-9). Untracked groups wait until they time out.
   */
  openGroupsTrackedMax: 100,
  /** How long a task waits for others, unless its policy says otherwise. */
  waitTimeoutMsDefault: 30 * 24 * 60 * 60 * 1_000,
  /** The retention that the API gives a task if nobody has set one. It spares dead letters. */
  retentionMsDefault: 7 * 24 * 60 * 60 * 1_000,
  /** How long the removal of an expired record is postponed if a related task still needs it. */
  retentionRenewalMs: 24 * 60 * 60 * 1_000,
  /**
   * How long an undeleted record stays even if its retention has passed, so the undo can finish.
   */
  undeletedKeptMsMin: 60 * 60 * 1_000,
  /** The number of events that one digest task collects. The next event begins a new digest. */
  collectedEventsMax: 1_000,
  /** The size of a digest's payload. A digest with a single event may be larger. */
  collectedBytesMax: 256 * 1024,
  /** The number of steps of one job. Each flush rewrites them all, and each attempt gets them. */
  stepsMax: 1_000,
  /** The size of the results of one job's steps together. */
  stepResultBytesMax: 256 * 1024,
  stepErrorCharsMax: 512,
  stepLogLinesMax: 20,
  /** Once the logs of a job's newer steps have this size, the older steps lose theirs. */
  stepLogBytesMax: 32 * 1024,
  /** After the end of a call, its job waits this long for each of its other calls. */
  wakeDelayMsPerCall: 1_000,
  wakeDelayMsMax: 60_000,
  /** The number of unchanged tasks that each shard caches (memory only). */
  cleanTasksMax: 4_096,
  /**
   * The number of unchanged schedules, and of reservations, that each shard caches (memory only).
   */
  cleanRecordsMax: 512,
  /** The approximate size of each of those three caches (memory only). */
  cleanBytesMax: 4 << 20,
  /**
   * A timing wheel with at least this many timers is cleared of stale ones whenever its size has
   * doubled (memory only).
   */
  pruneFromTimers: 65_536,
} as const

assert(limits.expiriesPerEntryMax > 0, 'an entry must make progress')
assert(limits.leasesLostPerEntryMax > 0, 'an entry must make progress')
assert(
  limits.backoffMaxMs * Math.max(limits.multiplierPercentMax, 65_536) < Number.MAX_SAFE_INTEGER,
  'backoff is exact in integers',
)
assert(2 * limits.waitMaxMs * 65_536 < Number.MAX_SAFE_INTEGER, 'a wait is exact in integers')
assert(limits.attemptsKeptMax >= 1, 'the last attempt is always kept')
assert(limits.interruptionsInRowMax <= limits.attemptsKeptMax, 'the row is counted in the record')
