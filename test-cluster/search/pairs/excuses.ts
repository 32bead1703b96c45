// Lists the fields and enum values of tasks, schedules and queues that the pairwise tests do not
// cover, each with the reason. Listing a field includes its nested fields.

const inDays =
  'It acts in days, and only on which times there are: `npm run find-bugs -- schedule-times` has it.'

export const excuses: readonly (readonly [reason: string, names: readonly string[]])[] = [
  [
    'It names or guards the resource.',
    ['Task.namespace', 'Task.taskId', 'Task.etag', 'Schedule.namespace', 'Schedule.etag'],
  ],
  ['It names or guards the resource.', ['Queue.namespace', 'Queue.etag']],
  [
    'It is carried along, and decides nothing.',
    ['Task.contentType', 'Task.labels', 'Task.metadata', 'Task.traceContext'],
  ],
  [
    'It is carried along, and decides nothing.',
    ['TaskTemplate.contentType', 'TaskTemplate.labels', 'TaskTemplate.metadata'],
  ],
  ['It only describes.', ['Schedule.description', 'Schedule.labels', 'Schedule.metadata']],
  ['It only describes.', ['Queue.description', 'Queue.labels']],
  [
    'It shapes one request, which test-cluster/features/delivery and test-cluster/features/brokers send for real.',
    ['Task.target', 'TaskTemplate.target', 'Callback.target', 'Callback.includePayload'],
  ],
  [inDays, ['ScheduleSpec.rrules', 'ScheduleSpec.calendars', 'ScheduleSpec.timeZone']],
  [inDays, ['ScheduleSpec.endDate', 'ScheduleSpec.excludeDates']],
  [inDays, ['ScheduleSpec.dstGapPolicy', 'ScheduleSpec.dstOverlapPolicy']],
  ['It acts in months: engine/schedule/short-months.test.ts has it.', ['ScheduleSpec.shortMonths']],
  ['It needs a second queue: testkit/callback-queues.test.ts has it.', ['Callback.queue']],
  ['It decides one request: testkit/if-exists.test.ts has it in each state.', ['Task.ifExists']],
  [
    'It orders the tasks of a queue, and a case has one schedule: the cases of tasks have it.',
    ['TaskTemplate.priority', 'TaskTemplate.fairness'],
  ],
  [
    'It makes one task of many: testkit/digests.test.ts and the simulation have it.',
    ['DEDUPE_CONFLICT_COLLECT', 'Dedupe.maxCount'],
  ],
  ['It is the event "pause", at the creation.', ['Schedule.initialPauseReason']],
  ['Their values name outcomes, and are no options.', ['FailureKind', 'TaskState']],
]
