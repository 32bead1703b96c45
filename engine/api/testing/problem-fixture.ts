// A fixture for tests of ListProblems. It has helpers that cause problems, and formats the
// resulting list as lines.

import type { TestContext } from 'node:test'
import type { MessageOutputs } from '#proto'
import { NotificationFixture, target } from './notification-fixture.ts'

type Listing = MessageOutputs['ListProblemsResponse']
type Problem = MessageOutputs['Problem']

export class ProblemFixture {
  readonly f: NotificationFixture

  private constructor(f: NotificationFixture) {
    this.f = f
  }

  static async start(t: TestContext): Promise<ProblemFixture> {
    return new ProblemFixture(await NotificationFixture.start(t))
  }

  list(namespace = '', more: object = {}): Promise<Listing> {
    return this.f.ask<Listing>('ListProblems', { namespace, ...more })
  }

  /** Formats each problem as `id count`, followed by `(known)` if it is acknowledged. */
  async lines(namespace = ''): Promise<string[]> {
    return (await this.list(namespace)).problems.map(
      ({ problemId, count, acknowledgement }) =>
        `${problemId} ${count}${acknowledgement ? ' (known)' : ''}`,
    )
  }

  async get(id: string, namespace = ''): Promise<Problem> {
    const { problems } = await this.list(namespace)
    const found = problems.find(({ problemId }) => problemId === id)
    if (found !== undefined) return found
    throw new Error(`${id} is not among ${problems.map(({ problemId }) => problemId).join()}`)
  }

  acknowledge(problemId: string, more: object = {}): Promise<object> {
    return this.f.ask('AcknowledgeProblem', { problemId, ...more })
  }

  addQueue(queueId: string, more: object = {}): Promise<object> {
    return this.f.ask('QueueService/CreateQueue', { queue: { queueId, ...more } })
  }

  /** Creates a schedule, which by default runs every minute. */
  addSchedule(scheduleId: string, more: object = {}, template: object = {}): Promise<object> {
    const spec = { intervals: [{ every: { seconds: 60 } }] }
    const schedule = { scheduleId, spec, taskTemplate: { target, ...template }, ...more }
    return this.f.cluster.schedules('CreateSchedule', { schedule })
  }

  async dueIds(): Promise<string[]> {
    const request = { filter: { states: ['TASK_STATE_READY'] }, pageSize: 1_000 }
    const { tasks } = await this.f.ask<{ tasks: { taskId: string }[] }>(
      'TaskService/ListTasks',
      request,
    )
    return tasks.map(({ taskId }) => taskId)
  }

  /** Advances the clock and expires the due tasks that have missed their start deadline. */
  async expireAfter(ms: number): Promise<void> {
    await this.f.cluster.pass(ms)
    const keys = (await this.dueIds()).map((id) => `default/${id}`)
    await this.f.cluster.apply({ type: 'ExpireTasks', keys })
  }

  /** Advances the clock by a minute and runs every due task with the given outcome. */
  async runMinute(outcome: 'SUCCEEDED' | 'FAILED_PERMANENT'): Promise<void> {
    await this.f.cluster.pass(60_000)
    for (const id of await this.dueIds()) await this.f.cluster.run(id, outcome)
  }

  /** Creates a task and fails its attempt with status 400 and the given response body. */
  async failWith(
    taskId: string,
    response: string,
    more: { readonly namespace?: string; readonly outcome?: 'FAILED_RETRYABLE' } = {},
  ): Promise<void> {
    const { namespace = 'default', outcome = 'FAILED_PERMANENT' } = more
    const { cluster } = this.f
    await this.f.ask('TaskService/CreateTask', { task: { namespace, taskId, target } })
    const [key, sessionId, nowMs] = [`${namespace}/${taskId}`, 8, cluster.nowMs]
    await cluster.apply(
      { type: 'AdvanceClock', clockMs: nowMs, sparesSessions: false },
      { type: 'OpenSession', sessionId, nodeId: 1, ttlMs: 10 ** 12 },
      { type: 'GrantLeases', sessionId, start: true, keys: [key] },
    )
    const task = cluster.shard.replica.machine.readTask(key)
    const result = {
      task: task?.number ?? 0,
      token: task?.lease?.token ?? 0,
      outcome,
      status: 400,
      error: 'the receiver answered 400',
      response: Buffer.from(response),
      startedAtMs: nowMs,
      endedAtMs: nowMs,
      retryAfterMs: 0,
      jitter: 0,
    } as const
    await cluster.apply({ type: 'CompleteAttempts', sessionId, results: [result] })
  }
}
