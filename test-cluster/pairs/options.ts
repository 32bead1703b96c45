// The options of tasks, schedules and queues, and the events that meet them. The first value of
// each leaves the default alone. Numbers are counts or seconds; 0 is unset.
// Does not: know the API's fields (requests.ts).

const common = {
  target: ['webhook', 'worker'],
  /** What the receiver or the handler does (conduct.ts). */
  conduct: [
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
  /** What favours the last of the tasks that are due together. */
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
  /** The default would let no event of a case miss an occurrence. */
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
  /** The second request with the dedupe key. */
  duplicated: 15,
  eventFrom: 22,
  eventUntil: 54,
  /** What keeps failing or refusing recovers. */
  recovered: 58,
  /** An operator resumes what has paused by itself, and what is slow becomes quick. */
  resumed: 90,
  /** All must have ended. */
  latest: 400,
  tasksDue: [20, 30, 20, 20, 20, 60],
  occurrences: [10, 20, 30, 40, 50, 60, 70],
} as const

/** What the values that are words stand for, in seconds or as counts. */
export const amounts = {
  backoffs: {
    default: { min: 1, max: 600, multiplier: 2, jitter: 0.2 },
    constant: { min: 7, max: 7, multiplier: 1, jitter: 0 },
    steep: { min: 2, max: 9, multiplier: 3, jitter: 0.5 },
    /** Given as the list of its first two waits, which allows three attempts. */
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
