// The dimensions of the pairwise tests: the options of tasks, schedules and queues, and the events
// that can happen during a case. The first value of each option is its default. Numbers are counts
// or seconds, and 0 means unset. requests.ts translates a case into API requests.

const common = {
  target: ['webhook', 'worker'],
  /** What the receiver or the handler does (conduct.ts). */
  behaviour: [
    'succeeds',
    'is slow',
    'fails twice',
    'keeps failing',
    'refuses',
    'hangs once',
    'asks to wait',
    'snoozes',
  ],
  /** The resource that carries the policies that a task can inherit. */
  policiesOn: ['task', 'queue'],
  maxAttempts: [0, 1, 3],
  maxAge: [0, 12],
  backoff: ['default', 'constant', 'steep', 'listed'],
  retryAfter: ['obeyed', 'ignored', 'capped'],
  rule: ['none', 'RETRY', 'FAIL', 'SUCCEED', 'THROTTLE', 'DISABLE_TARGET'],
  guarantee: ['AT_LEAST_ONCE', 'AT_MOST_ONCE'],
  startDeadline: [0, 5],
  attemptTimeout: [0, 4],
  jitter: ['none', 'STABLE', 'RANDOM'],
  callbacks: [false, true],
  limit: ['none', 'queue concurrency', 'queue rate', 'key concurrency', 'key rate'],
  slowStart: [true, false],
  maxTasks: [0, 5],
  overdueAfter: [0, 3],
  retention: ['default', 'age', 'age of completed', 'count'],
  deadLetters: ['default', 'age', 'DROP_OLDEST', 'STOP_DISPATCH', 'disabled'],
} as const

const events = [
  'none',
  'outage',
  'restart',
  'failover',
  'queue pause',
  'update',
  'cancel',
  'deploy',
] as const

export const taskOptions = {
  subject: ['tasks'],
  event: events,
  ...common,
  creation: ['singly', 'in a batch'],
  time: ['schedule_time', 'delay'],
  dedupe: ['none', 'REJECT', 'RETURN_EXISTING', 'REPLACE', 'DEBOUNCE'],
  isOrdered: [false, true],
  /** The mechanism that should let the last of several simultaneous tasks start sooner. */
  favour: ['none', 'priority', 'fairness'],
  priorityAging: [0, 1],
} as const

export const scheduleOptions = {
  subject: ['schedule'],
  event: [...events, 'pause', 'pause, catch up', 'pause, update, catch up'],
  ...common,
  times: ['cron', 'EPOCH', 'START', 'COMPLETION', 'listed'],
  exclusion: ['none', 'time', 'cron'],
  overlap: ['SKIP', 'BUFFER_ONE', 'BUFFER_ALL', 'CANCEL_OTHER', 'TERMINATE_OTHER', 'ALLOW_ALL'],
  maxConcurrentRuns: [0, 2],
  bufferLimit: [0, 2],
  catchup: ['ONCE', 'SKIP', 'ALL'],
  /**
   * The misfire grace. With the product's default, no event is long enough to miss an occurrence.
   */
  grace: [2, 0],
  window: [0, 20],
  maxCatchupRuns: [0, 2],
  maxRuns: [0, 4],
  failures: ['go on', 'pause', 'pause a while'],
  deleteAfter: [0, 5],
} as const

type Values<Options> = {
  readonly [Name in keyof Options]: Options[Name] extends readonly (infer Value)[] ? Value : never
}

export type TaskCase = Values<typeof taskOptions>
export type ScheduleCase = Values<typeof scheduleOptions>
export type Case = TaskCase | ScheduleCase

/** The timetable of every case, in seconds. */
export const timetable = {
  created: 5,
  /** The second request with the same dedupe key is sent. */
  duplicated: 15,
  eventFrom: 22,
  eventUntil: 54,
  /** An application that keeps failing or refusing recovers. */
  recovered: 58,
  /** An operator resumes anything that paused automatically, and a slow application speeds up. */
  resumed: 90,
  /** All tasks must have ended by this time. */
  latest: 400,
  tasksDue: [20, 30, 20, 20, 20, 60],
  occurrences: [10, 20, 30, 40, 50, 60, 70],
} as const

/** The numbers behind the named option values, in seconds or as counts. */
export const amounts = {
  backoffs: {
    default: { min: 1, max: 600, multiplier: 2, jitter: 0.2 },
    constant: { min: 7, max: 7, multiplier: 1, jitter: 0 },
    steep: { min: 2, max: 9, multiplier: 3, jitter: 0.5 },
    /** This policy is sent as a list of two waits, which allows three attempts. */
    listed: { min: 2, max: 6, multiplier: 3, jitter: 0 },
  },
  ruleBackoff: 6,
  askedWait: 8,
  cappedWait: 3,
  jitter: 6,
  ratePerSecond: 0.5,
  retainedAge: 65,
  deadLetterAge: 70,
  retainedCount: 2,
  deadLetterCount: 2,
  period: 10,
  excluded: 40,
  failuresInRow: 2,
  resumeAfter: 15,
  /** Positions in `timetable.tasksDue`. */
  dedupedTask: 1,
  favouredTask: 4,
  duplicateDue: 35,
  debounceWaitMax: 28,
} as const
