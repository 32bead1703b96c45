// Limits of the replicated state machine. Replicas of two builds must agree on them, so changing
// one needs a new command or feature level, unless it is marked "memory only".

import { assert } from '#base/assert'

export const limits = {
  /** Attempts kept in a task's record; older ones are dropped, the count stays. */
  attemptsKeptMax: 10,
  /** Answered requests remembered per record, so that a repetition is recognised. */
  idempotencyRecordsMax: 8,
  /** Characters of an attempt's error text that are kept. */
  errorCharsMax: 512,
  /** Characters of an executor's progress text. */
  progressCharsMax: 1_024,
  /** Lines of an attempt's log; older ones are dropped. */
  logLinesMax: 200,
  /** Characters of one line. */
  logLineCharsMax: 2_048,
  /** Characters of the log of the attempt in flight, and of the last one that has ended. */
  logCharsMax: 16_384,
  /** Characters of the logs of the attempts before it. */
  olderLogCharsMax: 2_048,
  /** Bytes of the last attempt's response that are kept, if the executor kept so many. */
  responseBytesMax: 64 * 1024,
  /** Bytes of the responses of the attempts before it. */
  olderResponseBytesMax: 1024,
  /** Timers that an entry acts on, and children that it sweeps; the rest stay due (WHEEL-4). */
  expiriesPerEntryMax: 1_000,
  /** Leases of expired sessions given back per AdvanceClock; the rest follow with the next. */
  leasesLostPerEntryMax: 1_000,
  /** Time beyond `attemptTimeoutMs` before a lease ends while its session lives. */
  leaseGraceMs: 10_000,
  /** How long a task waits for a handler that is still running after its timeout (LEASE-10). */
  overrunMsMax: 5 * 60 * 1_000,
  /** Longest backoff, whatever the policy says: keeps its arithmetic exact. */
  backoffMaxMs: 30 * 24 * 60 * 60 * 1_000,
  /** Longest of a policy's listed waits, for the same reason. */
  waitMaxMs: 366 * 24 * 60 * 60 * 1_000,
  /** Fastest growth of a backoff, in hundredths. */
  multiplierPercentMax: 100_000,
  /** A receiver may ask for a wait of up to this (`Retry-After`); more is cut to it. */
  retryAfterMaxMs: 7 * 24 * 60 * 60 * 1_000,
  /** Active runs listed in a schedule's record; more are only counted, and no policy ends them. */
  runsListedMax: 1_000,
  /** Redriven runs that wait for a slot of one schedule; a further redrive is refused. */
  redrivesWaitingMax: 10_000,
  /** Bytes of the payload overrides of one schedule's buffered runs. */
  bufferedBytesMax: 1 << 20,
  /** Unsettled pauses stored per schedule; beyond this the oldest two are merged. */
  pausesKeptMax: 16,
  /** Milliseconds that a manual run moves on when its time is taken. */
  nominalTriesMax: 1_000,
  /** Children of one group. */
  childrenMax: 1_000_000,
  /** `after` edges among a task's children: bounds what one end or redrive can set off. */
  edgesPerParentMax: 1_000,
  /** Generations below a root; each is a read when a lease is granted. */
  familyDepthMax: 8,
  /** Open groups of a handler that its record lists (GROUP-9). Others wait until they time out. */
  openGroupsTrackedMax: 100,
  /** How long a task waits for others, unless its policy says otherwise. */
  waitTimeoutMsDefault: 30 * 24 * 60 * 60 * 1_000,
  /** A record that its family needs is looked at again after this long. */
  retentionRenewalMs: 24 * 60 * 60 * 1_000,
  /** Events of one digest; the next one begins another. */
  collectedEventsMax: 1_000,
  /** Bytes of a digest's payload, unless it has only one event. */
  collectedBytesMax: 256 * 1024,
  /** Unchanged tasks cached per shard (memory only). */
  cleanTasksMax: 4_096,
  /** Unchanged schedules, and unchanged reservations, cached per shard (memory only). */
  cleanRecordsMax: 512,
  /** Approximate bytes of each of these caches; large records are read again (memory only). */
  cleanBytesMax: 4 << 20,
  /** Size from which a wheel that has doubled is swept for stale timers (memory only). */
  sweepFromTimers: 65_536,
} as const

assert(limits.expiriesPerEntryMax > 0, 'an entry must make progress')
assert(limits.leasesLostPerEntryMax > 0, 'an entry must make progress')
assert(
  limits.backoffMaxMs * Math.max(limits.multiplierPercentMax, 65_536) < Number.MAX_SAFE_INTEGER,
  'backoff is exact in integers',
)
assert(2 * limits.waitMaxMs * 65_536 < Number.MAX_SAFE_INTEGER, 'a wait is exact in integers')
assert(limits.attemptsKeptMax >= 1, 'the last attempt is always kept')
