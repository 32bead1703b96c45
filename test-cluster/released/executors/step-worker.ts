// A worker that stores steps over REST, for the jobs of fill/level-14.ts and level-15.ts.

import { randomUUID } from 'node:crypto'
import { eventually } from '#test-cluster/rig/cluster-fixture'
import { level14Home } from '../fill/level-14.ts'
import { getList } from '../answers/questions.ts'
import { asString, type JsonObject, write } from '../rest.ts'

export interface RunningJob {
  /** The stored steps that the worker was given, each as its name, state and result. */
  readonly steps: readonly string[]
  /** The text from which the idempotency keys of the job's steps are derived. */
  readonly stepScope: string
  /** Calls a method that takes the lease token, such as `saveStep`. */
  send(verb: string, body: object): Promise<JsonObject>
  /** Ends the attempt with `complete`, `fail` or `snooze`. */
  report(verb: string, body?: object): Promise<JsonObject>
  /** Ends the attempt, and lets the job wait for its sleeps and calls. */
  suspend(): Promise<JsonObject>
}

export async function startJob(
  address: string,
  handler: string,
  home: string = level14Home,
): Promise<RunningJob> {
  const post = (path: string, body: object): Promise<JsonObject> =>
    write(address, `POST ${home}/${path}`, body)
  // Only a worker of the second level gets jobs with signals.
  const labels = { 'schedd/steps': home === level14Home ? '1' : '2' }
  const worker = { workerId: handler, labels, leaseTtl: '43200s' }
  const assignment = await eventually(`a worker has the job ${handler}`, async () => {
    const answer = await post('tasks:lease', {
      ...worker,
      queues: ['default'],
      handlers: [handler],
    })
    return getList(answer, 'assignments')[0] ?? 'not yet'
  })
  const path = `tasks/${asString((assignment['task'] as JsonObject)['taskId'])}`
  const { leaseToken } = assignment['attempt'] as JsonObject
  const report = (verb: string, body = {}): Promise<JsonObject> =>
    post(`${path}:${verb}`, { ...body, report: { leaseToken } })
  return {
    steps: getList(assignment, 'steps').map(formatStep),
    stepScope: asString(assignment['stepScope']),
    send: (verb, body) => post(`${path}:${verb}`, { ...body, leaseToken, requestId: randomUUID() }),
    report,
    suspend: () => report('snooze', { snoozed: { awaitsSteps: true } }),
  }
}

function formatStep({ name, state, result }: JsonObject): string {
  return [name, state, result].map(asString).join(' ').replace('STEP_STATE_', '').trim()
}
