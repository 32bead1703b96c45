// Decides which fields of the field table (fields.ts) are options of jobs, and names them.
// Every field that a caller can set in a task or a schedule is an option in TypeScript, Python and
// Go, unless its row here excludes it. A new field therefore needs no row. generate.ts writes the
// list to gen/job-options.json, and each client's generator turns it into types and conversions.

import type protobuf from 'protobufjs'
import type { FieldTable } from './field-row.ts'

type Language = 'typescript' | 'python' | 'go'

interface JobRow {
  /** The option's name in camelCase, if it differs from the field's. */
  readonly name?: string
  /** Names that one language has released, and that therefore stay. */
  readonly names?: Partial<Record<Language, string>>
  /** Replaces the field's comment, where that comment does not fit a job. */
  readonly doc?: string
  /** The reason why jobs have no option for the field. */
  readonly excluded?: string
}

export interface JobOption {
  /**
   * Where the option is given. A `job` option is set in the job's definition, and one call can
   * override it. A `call` option makes sense for a single task only. A `schedule` option says when
   * and how a job's schedule runs.
   */
  readonly scope: 'job' | 'call' | 'schedule'
  readonly message: Message
  readonly field: string
  /** The names are in camelCase. Each generator applies its language's casing. */
  readonly names: Readonly<Record<Language, string>>
  readonly doc: string | undefined
}

const messages = ['Task', 'ScheduleSpec', 'Schedule'] as const
type Message = (typeof messages)[number]

const setByJob = { excluded: 'the job, its input or its application determines it' }
const forUpdates = { excluded: 'a job never updates a resource that it has read' }
const nameOfTaskOption = { excluded: "the option of this name belongs to the job's tasks" }
const plainScheduleOnly = { excluded: 'it is left to plain schedules, to keep jobs simple' }

const jobRows: { readonly [M in Message]: { readonly [F in keyof FieldTable[M]]?: JobRow } } = {
  Task: {
    namespace: setByJob,
    target: setByJob,
    payload: setByJob,
    contentType: setByJob,
    etag: forUpdates,
    taskId: {
      name: 'id',
      names: { python: 'taskId' },
      doc: 'An id of your own, such as "trial-42". By default a new id is generated.',
    },
    ifExists: { doc: 'What happens if the id is taken. By default the call fails.' },
    scheduleTime: { name: 'at', doc: 'The time at which the job is due. The default is now.' },
    delay: {
      name: 'in',
      names: { python: 'delay' },
      doc: 'How long from now the job is due. Give either a delay or a time.',
    },
    queue: {
      doc:
        'The queue of the task, by default "default". If only a call names a queue, add it to ' +
        "the application's queues, so that its workers poll it.",
    },
    labels: { doc: "Labels for filtering. The labels of a call are added to the job's." },
    retryPolicy: {
      name: 'retry',
      doc: "How failed attempts are retried. The queue's policy supplies whatever is not set.",
    },
    attemptTimeout: {
      name: 'timeout',
      doc: "The time limit of each attempt. The default is the queue's, or else 30 seconds.",
    },
    startDeadline: { doc: 'A job expires if it has not started this long after it was due.' },
    deliveryGuarantee: {
      name: 'atMostOnce',
      doc: 'If true, an attempt whose outcome is unknown, as after a crash, is not repeated.',
    },
    concurrencyKey: { doc: 'Jobs with the same key share the key limit of their queue.' },
  },
  ScheduleSpec: {
    cron: { doc: 'One or more cron expressions, such as "0 3 * * *".' },
    intervals: { name: 'every', doc: 'The fixed interval between runs.' },
    rrules: {
      name: 'rrule',
      names: { go: 'rRule' },
      doc: 'An RFC 5545 recurrence rule, such as "FREQ=MONTHLY;BYDAY=-1FR".',
    },
    times: plainScheduleOnly,
    excludeCron: plainScheduleOnly,
    excludeTimes: plainScheduleOnly,
    excludeDates: plainScheduleOnly,
    endDate: { excluded: 'the option for the end time takes a date too' },
    endTime: { doc: 'The last possible time, included. By default there is no end.' },
  },
  Schedule: {
    namespace: setByJob,
    scheduleId: setByJob,
    taskTemplate: setByJob,
    labels: setByJob,
    spec: { excluded: 'each of its fields is an option' },
    etag: forUpdates,
    overlapPolicy: {
      name: 'overlap',
      names: { python: 'overlapPolicy' },
      doc: 'What happens if the previous run has not ended. By default the new run is skipped.',
    },
    catchup: { doc: 'What happens to runs that were missed while the cluster was down.' },
    metadata: nameOfTaskOption,
    callbacks: nameOfTaskOption,
    jitter: nameOfTaskOption,
    retention: nameOfTaskOption,
    description: plainScheduleOnly,
    maxRuns: plainScheduleOnly,
    pausePolicy: plainScheduleOnly,
    completion: plainScheduleOnly,
    initialPauseReason: plainScheduleOnly,
  },
}

export function listJobOptions(root: protobuf.Root): JobOption[] {
  const template = root.lookupType('sched.v1.TaskTemplate')
  return messages.flatMap((message) => {
    const rows: Readonly<Record<string, JobRow>> = jobRows[message]
    return root.lookupType(`sched.v1.${message}`).fieldsArray.flatMap((field): JobOption[] => {
      const { name = field.name, names: released, doc, excluded } = rows[field.name] ?? {}
      const isOutput = field.options?.['(google.api.field_behavior)'] === 'OUTPUT_ONLY'
      if (isOutput || excluded !== undefined) return []
      // A job's definition is also the template of its schedules, so it has a template's fields.
      const taskScope = field.name in template.fields ? 'job' : 'call'
      const scope = message === 'Task' ? taskScope : 'schedule'
      const names = { typescript: name, python: name, go: name, ...released }
      return [{ scope, message, field: field.name, names, doc }]
    })
  })
}
