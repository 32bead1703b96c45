// `schedctl task get|list|count|failures|attempts|steps|wait|explain|result`.

import type { MessageOutputs } from '#proto'
import { nameState, parseStateWords, snoozedWords } from '#proto/fields'
import type { TaskState } from '#sdk'
import { command } from '../session/command.ts'
import { exitCodes } from '../process/exit-codes.ts'
import { failureGroupKind } from '../views/failure-kinds.ts'
import { flags } from '../options/request-options.ts'
import {
  attemptKind,
  childKind,
  countKind,
  explanationKind,
  resultKind,
  taskKind,
} from '../views/task-kinds.ts'
import { toProtoJsonList } from '../output/output.ts'
import {
  failureFilterOptions,
  parseTaskFilter,
  taskFilterOptions,
  stateWords,
} from '../options/task-filter.ts'
import { parseDuration, msToSpan } from '../input/times.ts'
import { parseOptionalName, parseOptionalNames } from '../input/values.ts'
import { stepKind } from '../views/step-kinds.ts'

/** The duration of one long poll, which is well below the default timeout of a call. */
const pollMs = 3_000
const kindPollMs = 250

const orders = { NEWEST: 'create_time desc', NEXT: 'next_attempt_time' } as const

/** Gives snoozed tasks their own row, as the dashboard does. Its name works as a filter. */
function splitSnoozed({ state, count, snoozedCount = '0' }: MessageOutputs['TaskStateCount']) {
  return [
    { state, count: Number(count) - Number(snoozedCount) },
    { state: snoozedWords.join(), count: Number(snoozedCount) },
  ].filter((row) => row.count > 0)
}

export const taskReadCommands = [
  command({
    usage: 'get <id>',
    summary: 'show a task',
    async run({ call, show, namespace }, _, taskId) {
      const { task } = await call('GetTask', { namespace, taskId })
      await show(taskKind, task)
    },
  }),
  command({
    usage: 'list',
    summary: 'list tasks',
    options: {
      ...taskFilterOptions,
      ...flags.limit('500'),
      '--order <order>':
        'newest (by creation time), or next (only tasks with a next attempt, soonest first)',
      '--full': 'include payloads, headers, metadata and results',
    },
    examples: [
      'task list --state failed --status 5xx --ended-from "2027-01-31T00:00:00Z"',
      'task list -l team=a --due-until "in 1h" -o wide',
    ],
    async run({ list, namespace }, options) {
      const filter = await parseTaskFilter(options)
      const view = options.full ? 'VIEW_FULL' : 'VIEW_BASIC'
      const order = parseOptionalName(options.order, '--order', ['NEWEST', 'NEXT'] as const)
      const orderBy = order === undefined ? '' : orders[order]
      const kind = options.parent === undefined ? taskKind : childKind
      await list(kind, 'ListTasks', 'tasks', { namespace, filter, view, orderBy })
    },
  }),
  command({
    usage: 'count',
    summary: 'count tasks by state',
    options: taskFilterOptions,
    examples: ['task count --queue mail --state ready,retrying'],
    async run({ call, out, checkNamespace, namespace }, options) {
      const filter = await parseTaskFilter(options)
      const { count, byState, lowerBound } = await call('CountTasks', { namespace, filter })
      if (count === '0') await checkNamespace()
      const rows = out.isTable
        ? byState.flatMap(splitSnoozed)
        : await toProtoJsonList('TaskStateCount', byState)
      await out.list(countKind, [[...rows, { state: 'ALL', count }]])
      if (lowerBound) out.note('these are lower bounds: counting stopped at a limit')
    },
  }),
  command({
    usage: 'failures',
    summary: 'count failed, retrying and expired tasks by cause',
    options: failureFilterOptions,
    examples: ['task failures --ended-from "1h ago"'],
    notes: 'To retry the tasks of a row, give its CAUSE to "dlq redrive --cause".',
    async run({ call, out, checkNamespace, namespace }, options) {
      // Only `--failure expired` sets states here, and CountFailures takes none.
      const { states = [], ...filter } = await parseTaskFilter(options)
      const counted = await call('CountFailures', { namespace, filter, byCause: true })
      const { lowerBound } = counted
      const groups = counted.groups.filter((one) => states.length === 0 || one.expiredCount !== '0')
      if (groups.length === 0) await checkNamespace()
      await out.list(failureGroupKind, [await toProtoJsonList('FailureGroup', groups)])
      if (lowerBound) out.note('these are lower bounds: counting stopped at a limit')
    },
  }),
  command({
    usage: 'attempts <id>',
    summary: 'list the attempts of a task',
    run: ({ list, namespace }, _, taskId) =>
      list(attemptKind, 'ListAttempts', 'attempts', { namespace, taskId, view: 'VIEW_FULL' }),
  }),
  command({
    usage: 'steps <id>',
    summary: 'list the stored and running steps of a job',
    options: { '--step <name>': 'show this step, with its whole result and its log' },
    examples: ['task steps order-1'],
    async run({ call, out, show, namespace }, options, taskId) {
      const { steps } = await call('GetTaskSteps', { namespace, taskId, view: 'VIEW_FULL' })
      if (options.step === undefined)
        return await out.list(stepKind, [await toProtoJsonList('JobStep', steps)])
      const step = steps.find(({ name }) => name === options.step)
      if (step !== undefined) return await show(stepKind, step)
      out.note(`task ${taskId} has no step ${options.step}; leave out --step to list its steps`)
      process.exitCode = exitCodes.notFound
    },
  }),
  command({
    usage: 'wait <id>',
    summary: 'wait until a task ends or reaches a state',
    options: {
      '--for <duration>': { help: 'how long to wait, at most 5m', default: '30s' },
      '--state <states>': 'states to wait for, comma-separated',
    },
    examples: ['task wait order-1 --for 2m'],
    async run({ call, show, out, namespace, interrupted }, options, taskId) {
      const untilMs = Date.now() + parseDuration(options.for, '--for')
      const words = parseOptionalNames(options.state, '--state', stateWords) ?? []
      const { states: names, retryingKinds: kinds } = parseStateWords<TaskState>(words)
      const states = names.map((name) => `TASK_STATE_${name}` as const)
      let response: MessageOutputs['WaitTaskResponse']
      let state: string
      do {
        const timeout = msToSpan(Math.max(0, Math.min(untilMs - Date.now(), pollMs)))
        response = await call('WaitTask', { namespace, taskId, timeout, states })
        state = nameState(response.task ?? {})
        // The server returns every RETRYING task at once, so only polling sees its kind change.
        const kind = state === 'RETRYING' ? 'BACKOFF' : state
        const isRetrying = response.task?.state === 'TASK_STATE_RETRYING'
        if (isRetrying && kinds.length > 0 && !kinds.some((one) => one === kind)) {
          response = { ...response, timedOut: true }
          if (await interrupted(kindPollMs)) break
        }
      } while (response.timedOut && Date.now() < untilMs)
      await show(taskKind, response.task)
      if (response.timedOut) {
        out.note(`task ${taskId} is still ${state} after ${options.for}`)
        process.exitCode = exitCodes.deadline
      } else if (states.length > 0 && !states.some((one) => one === response.task?.state)) {
        out.note(`task ${taskId} has ended ${state}, not ${options.state}`)
        process.exitCode = exitCodes.conflict
      }
    },
  }),
  command({
    usage: 'explain <id>',
    summary: 'explain why a task has or has not run',
    examples: ['task explain order-1'],
    async run({ call, out, namespace }, _, taskId) {
      const { explanations } = await call('ExplainTask', { namespace, taskId })
      await out.list(explanationKind, [await toProtoJsonList('Explanation', explanations)])
    },
  }),
  command({
    usage: 'result <id>',
    summary: 'show the result of a COMPLETED task',
    examples: ['task result order-1 -o json'],
    async run({ call, show, namespace }, _, taskId) {
      const { result } = await call('GetTaskResult', { namespace, taskId })
      await show(resultKind, result)
    },
  }),
]
