// Data that needs feature level 16, which came with 0.12.0: waits for signals that end at a date, a
// dead letter that has stored a late signal, a timeout that no signal may replace, an overrun in its
// second period, and a backfill that waits for room in its schedule's buffer.

import { type Step, webhook } from './step.ts'

export const level16Home = '/v1/namespaces/level-16'

const post = (path: string, body: object): Step => ({ call: `POST ${level16Home}/${path}`, body })

export const level16Namespace: Step = {
  call: 'POST /v1/namespaces',
  body: { namespace: { namespace: 'level-16', createQueuesOnUse: true } },
}

/** By default the task has one attempt, and a handler that is named after its id. */
export function makeLevel16Task(taskId: string, more: object = {}): Step {
  const policy = { attemptTimeout: '1800s', retryPolicy: { maxAttempts: 1 } }
  const target = { worker: { handler: taskId } }
  return post('tasks', { task: { taskId, target, ...policy, ...more } })
}

export const listYearlyRuns = (scheduleId: string): readonly string[] =>
  [2021, 2022, 2023, 2024, 2025, 2026].map((year) => `${scheduleId}@${year}0101T060000.000Z`)

/** The schedule and its queue have the same id. Only two runs fit into its buffer. */
export function makeYearlySchedule(id: string): readonly Step[] {
  const schedule = {
    scheduleId: id,
    spec: { cron: ['0 6 1 1 *'] },
    taskTemplate: { queue: id, target: webhook('ok') },
    overlapPolicy: 'OVERLAP_POLICY_BUFFER_ALL',
    bufferLimit: 2,
  }
  return [post('queues', { queue: { queueId: id } }), post('schedules', { schedule })]
}

export function makeBackfill(scheduleId: string, fromYear: number, untilYear: number): Step {
  const [startTime, endTime] = [fromYear, untilYear].map((year) => `${year}-01-01T00:00:00Z`)
  return post(`schedules/${scheduleId}:backfill`, { startTime, endTime })
}

export const level16FridaySteps: readonly Step[] = [
  level16Namespace,
  ...makeYearlySchedule('yearly'),
  // Monday's backfill finds this run, and stores that its time is covered.
  makeBackfill('yearly', 2025, 2026),
  makeLevel16Task('overruns', {
    attemptTimeout: '1s',
    retryPolicy: { maxAttempts: 5, waits: ['1s'] },
  }),
]

export const level16MondaySteps: readonly Step[] = [
  ...['until-tuesday', 'until-summer', 'repaired', 'acted'].map((id) => makeLevel16Task(id)),
  post('queues/yearly:pause', {}),
  makeBackfill('yearly', 2021, 2027),
]
