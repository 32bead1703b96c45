// The limits of the public API. The server enforces them; docs/reference/limits.md shows them.
// A limit may be raised by a release; lowering one is a breaking change.

const secondMs = 1_000
const minuteMs = 60 * secondMs
const hourMs = 60 * minuteMs
const dayMs = 24 * hourMs

/** What follows the `@` in the id of a run, a child, a copy, a callback or a task with a key. */
const serverMarks = [
  String.raw`\d{8}T\d{6}\.\d{3}Z`,
  'c-[0-9a-f]{24}',
  'rerun-[0-9a-f]{16}',
  'callback-[0-9]',
  '[0-9a-f]{32}',
]

/** Valid names. `/` separates the parts of a resource path, and `@` ends a route (shard-of.ts). */
export const namePatterns = {
  namespace: /^[a-z0-9-]{1,63}$/,
  taskId: /^[A-Za-z0-9_.:~-]{1,200}$/,
  /**
   * An id with `@` that the server has made, with any prefix and suffix. Requiring one of the
   * server's marks rules out e-mail addresses, of which only the name would choose the shard. The
   * length lets every affix of a plain id fit its children and copies too, and keeps a callback's
   * id within the 255 bytes of an AMQP message id. The Python and Go outboxes have this pattern.
   */
  derivedTaskId: new RegExp(
    String.raw`^(?=.{1,230}$)[\w.:~-]{1,200}(?:@(?:${serverMarks.join('|')})[\w.:~-]*)+$`,
  ),
  /** Matches every id that a stored task can have. */
  existingTaskId: /^[A-Za-z0-9_.:~-]{1,200}(?:@[A-Za-z0-9_.:~@-]{1,300})?$/,
  scheduleId: /^[A-Za-z0-9_.:~-]{1,160}$/,
  queueId: /^[A-Za-z0-9_.-]{1,100}$/,
  /** The id of a calendar, secret, credential or connection. */
  resourceId: /^[A-Za-z0-9_.-]{1,100}$/,
  workerId: /^[A-Za-z0-9_.:~-]{1,128}$/,
  handler: /^[A-Za-z0-9_.:~-]{1,128}$/,
  labelKey: /^[A-Za-z0-9_./-]{1,63}$/,
  /** Visible ASCII. */
  requestId: /^[\x21-\x7e]{1,128}$/,
  headerName: /^[A-Za-z0-9!#$%&'*+.^_`|~-]{1,128}$/,
} as const

/** Returns why a caller cannot give this id to a new task, or undefined if it can. */
export function findTaskIdProblem(id: string): string | undefined {
  if (namePatterns.taskId.test(id) || namePatterns.derivedTaskId.test(id)) return undefined
  const rule = 'must be 1 to 200 of [A-Za-z0-9_.:~-]'
  if (!id.includes('@')) return rule
  return (
    `${rule}, or another task's id with a prefix or suffix, up to 230 in all; ` +
    "instead of an e-mail address, use the user's id or a hash of the address"
  )
}

export const apiLimits = {
  // ----------------------------------------------------------------------------------------- names
  namespaceCharsMax: 63,
  taskIdCharsMax: 200,
  /** Leaves room for `@` and the nominal time in the id of an occurrence. */
  scheduleIdCharsMax: 160,
  queueIdCharsMax: 100,
  resourceIdCharsMax: 100,
  workerIdCharsMax: 128,
  handlerCharsMax: 128,
  /** A request id has room for three UUIDs. */
  requestIdCharsMax: 128,

  // ---------------------------------------------------------------------------------------- tasks
  /** The operator may raise this limit. Larger data belongs elsewhere, with a reference to it. */
  payloadBytesDefaultMax: 256 * 1024,
  /** The hard limit: a payload is in every replica's log, and in memory while it is due. */
  payloadBytesMax: 1024 * 1024,
  contentTypeCharsMax: 255,
  priorityMax: 9,
  labelCountMax: 64,
  labelKeyCharsMax: 63,
  labelValueCharsMax: 255,
  metadataCountMax: 64,
  metadataKeyCharsMax: 63,
  metadataValueCharsMax: 4_096,
  metadataBytesMax: 16 * 1024,
  /** The size of an ordering, concurrency or fairness key. */
  keyBytesMax: 128,
  dedupeKeyBytesMax: 200,
  dedupeWindowMsMin: secondMs,
  dedupeWindowMsMax: 30 * dayMs,
  fairnessWeightMax: 100,
  callbackCountMax: 8,
  consecutiveFailuresMin: 2,
  consecutiveFailuresMax: 1_000,
  traceparentCharsMax: 128,
  tracestateCharsMax: 512,
  /** How far in the future a task may be due. */
  horizonMs: 3_653 * dayMs,
  startDeadlineMsMin: secondMs,
  startDeadlineMsMax: 366 * dayMs,
  /** A request repeated after a lost answer has to find the record of the first. */
  retentionMsMin: minuteMs,
  retentionMsDefault: 7 * dayMs,
  retentionMsMax: 366 * dayMs,
  /** The highest retention count of finished tasks for a queue or a schedule. */
  keptCountMax: 10_000_000,
  jitterMsMax: dayMs,
  reasonCharsMax: 256,

  // --------------------------------------------------------------------------------------- groups
  childNameBytesMax: 200,
  predecessorCountMax: 100,
  /**
   * The stored size of one call's children, with all that they inherit. They are one log entry,
   * which must fit into a message between nodes.
   */
  childrenBytesMax: 60 * 1024 * 1024,
  groupTimeoutMsMin: secondMs,
  groupTimeoutMsMax: 366 * dayMs,

  // -------------------------------------------------------------------------------------- targets
  hostConnectionsMax: 1_000,
  urlCharsMax: 2_048,
  headerCountMax: 64,
  headerNameCharsMax: 128,
  headerValueCharsMax: 4_096,
  /** Stored bytes of a response, unless the task overrides it. */
  responseBytesDefault: 4 * 1024,
  responseBytesMax: 64 * 1024,
  routingKeyBytesMax: 255,

  // -------------------------------------------------------------------------------------- retries
  /** By default the attempts are unlimited, and only the maximum age ends the retries. */
  attemptsDefault: -1,
  /** This count includes the first attempt. */
  attemptsMax: 1_000,
  /** The value of `max_attempts` which means that only `max_age` limits the retries. */
  attemptsUnlimited: -1,
  retryAgeMsDefault: 3 * dayMs,
  /** A schedule's run that blocks later runs is retried for at least this long by default. */
  retryAgeOfRunsMsMin: 10 * minuteMs,
  retryAgeMsMin: secondMs,
  retryAgeMsMax: 366 * dayMs,
  minBackoffMsDefault: secondMs,
  minBackoffMsMin: 100,
  minBackoffMsMax: dayMs,
  /** Applies when only `max_age` bounds the attempts. */
  maxBackoffMsDefault: 10 * minuteMs,
  /** Applies when attempts are counted: longer gaps make them cover a longer outage. */
  maxBackoffCountedMsDefault: hourMs,
  maxBackoffMsMax: 7 * dayMs,
  backoffMultiplierDefault: 2,
  backoffMultiplierMin: 1,
  backoffMultiplierMax: 10,
  retryJitterDefault: 0.2,
  maxRetryAfterMsDefault: hourMs,
  maxRetryAfterMsMax: 7 * dayMs,
  retryWaitCountMax: 32,
  retryWaitMsMax: 366 * 86_400_000,
  retryRuleCountMax: 32,
  retryRuleErrorTypeCountMax: 16,
  errorTypeCharsMax: 128,
  attemptTimeoutMsDefault: 30 * secondMs,
  attemptTimeoutMsMin: secondMs,
  /** Webhooks and brokers have a lower limit, because their attempt holds a connection. */
  attemptTimeoutPushMsMax: 30 * minuteMs,
  attemptTimeoutWorkerMsMax: dayMs,

  // -------------------------------------------------------------------------------------- workers
  workerQueueCountMax: 100,
  /** Enough for all jobs of an application and their failure handlers. */
  workerHandlerCountMax: 2_000,
  applicationJobCountMax: 1_000,
  jobSchemaBytesMax: 16 << 10,
  applicationSchemaBytesMax: 1 << 20,
  workerCapacityMax: 10_000,
  workerLeaseMsDefault: 15 * secondMs,
  workerLeaseMsMin: 5 * secondMs,
  workerLeaseMsMax: 10 * minuteMs,
  leaseTasksMax: 100,
  leaseTasksWaitMsMax: minuteMs,
  leaseTasksTtlMsDefault: minuteMs,
  leaseTasksTtlMsMin: 5 * secondMs,
  leaseTasksTtlMsMax: 12 * hourMs,
  resultBytesMax: 64 * 1024,
  errorMessageCharsMax: 4_096,
  errorStackBytesMax: 8 * 1024,
  progressBytesMax: 1_024,
  snoozeMsMin: secondMs,
  snoozeMsMax: 366 * dayMs,

  // ------------------------------------------------------------------------------------ schedules
  descriptionCharsMax: 1_024,
  cronCountMax: 16,
  cronCharsMax: 256,
  intervalCountMax: 16,
  intervalMsMin: secondMs,
  intervalMsMax: 366 * dayMs,
  rruleCountMax: 16,
  rruleCharsMax: 512,
  singleTimeCountMax: 1_000,
  calendarUseCountMax: 16,
  concurrentRunsMax: 1_000,
  /** A run every minute fills this in about 17 hours. A longer backlog should be noticed. */
  bufferLimitDefault: 1_000,
  bufferLimitMax: 10_000,
  /**
   * Yesterday's missed run is still useful; last week's rarely is. For a less frequent schedule the
   * window extends to its next time, so that no run is lost.
   */
  catchupWindowMsDefault: dayMs,
  catchupWindowMsMin: 10 * secondMs,
  catchupWindowMsMax: 366 * dayMs,
  /** The default of the mode ALL is an hour less, so that a stored window shows who chose it. */
  catchupWindowMsOfAll: 366 * dayMs - 3_600_000,
  /** This is stored for the modes that do not use it. ALL defaults to the maximum. */
  catchupRunsDefault: 100,
  catchupRunsMax: 10_000,
  /** A failover or a restart takes less time, so the runs that it delays do not count as missed. */
  misfireGraceMsDefault: minuteMs,
  misfireGraceMsMin: secondMs,
  misfireGraceMsMax: hourMs,
  nextTimesCount: 10,
  matchingTimesDefault: 10,
  matchingTimesMax: 1_000,
  /** The default is slow enough for an operator to notice a mistake and stop the backfill. */
  backfillPerSecondDefault: 10,
  backfillPerSecondMax: 1_000,
  /** This covers about a week of runs every minute. More must be requested explicitly. */
  backfillCountDefault: 10_000,
  backfillCountMax: 1_000_000,
  calendarDayCountMax: 3_660,
  calendarIcsBytesMax: 1024 * 1024,
  /** The number of texts in each of `ics_only` and `ics_except`. */
  calendarIcsFilterCountMax: 16,

  // --------------------------------------------------------------------------------------- queues
  dispatchesPerSecondMax: 1_000_000,
  slowStartMsDefault: 10 * secondMs,
  slowStartMsMax: hourMs,
  priorityAgingMsDefault: minuteMs,
  priorityAgingMsMin: secondMs,
  priorityAgingMsMax: dayMs,
  overdueAfterMsMin: secondMs,
  overdueAfterMsMax: 366 * dayMs,
  /** A queue that stops at its dead-letter limit has this one, unless it names another. */
  deadLetterCountDefault: 100_000,
  deadLetterCountMax: 10_000_000,
  redrivePerSecondDefault: 10,

  // ---------------------------------------------------------------------------------------- calls
  /** Tasks in one batch call. */
  batchCountMax: 1_000,
  /** The size of one request on the wire, which also bounds a batch. */
  requestBytesMax: 4 * 1024 * 1024,
  /** The number of entries in a list or map that has no limit of its own. */
  listEntriesMax: 10_000,
  /**
   * The entries in all lists and maps of a request. It allows 250 for each task of a full batch.
   */
  requestEntriesMax: 256_000,
  /** Levels of JSON in a REST request, such as those of `payloadJson`. */
  jsonDepthMax: 1_000,
  pageSizeDefault: 100,
  pageSizeMax: 1_000,
  /** A page ends at about this size, so that a last item with a 1 MiB payload fits into 4 MiB. */
  pageBytesMax: 2_560 * 1024,
  /** The number of records in one UndeleteTasks, and of groups in one UncancelTasks. */
  undoItemsMax: 200,
  filterValueCountMax: 100,
  labelSelectorCharsMax: 4_096,
  errorContainsCharsMax: 256,
  payloadFilterCharsMax: 1_024,
  payloadFilterFieldCountMax: 16,
  waitMsDefault: 30 * secondMs,
  waitMsMax: 5 * minuteMs,
  /** How long the `request_id` of a task's deletion or replacement is remembered. */
  requestIdMemoryMs: dayMs,
  /** For this long, a retry cannot recreate a deleted task or schedule. No call lasts longer. */
  creationMemoryMs: 10 * minuteMs,
  applyResourceCountMax: 1_000,
  applyDeletionsDefault: 10,
} as const

/** The start of the year 2000. Any time in seconds that is read as milliseconds lies before it. */
export const dueTimeMsMin = 946_684_800_000

/**
 * Explains why a due time that a caller has chosen is too old to be meant, or returns undefined. A
 * test's clock may itself be before 2000, and then any time will do.
 */
export function findDueTimeProblem(dueMs: number | undefined, nowMs: number): string | undefined {
  if (dueMs === undefined || dueMs >= dueTimeMsMin || nowMs < dueTimeMsMin) return undefined
  const cause = 'it may be an unset time, or seconds that were read as milliseconds'
  return `is before the year 2000, and so would be due at once; ${cause}: give the intended time, or the present`
}
