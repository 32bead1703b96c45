// Fills a node with the aftermath of an incident, and acts as its only worker. Nothing runs unless
// `work` is called, and all waits last for hours, so only requests change the records.

import type { Prng } from '#base/prng'
import { DrivenNode } from './driven-node.ts'
import { encodeWork, Ledger, workOf } from './ledger.ts'
import type { Task } from './snapshot.ts'

/** No schedule or job uses the queue `spare`, so that it can be deleted. */
export const queues = ['mail', 'billing', 'spare'] as const
export const teams = ['red', 'blue'] as const
export const handlers = ['send', 'charge', 'split'] as const

const retryPolicies = [
  { waits: ['3600s', '7200s'] },
  { waits: ['3600s'], maxAttempts: 4, maxAge: '900000s', jitter: 0.1, maxRetryAfter: '60s' },
  { minBackoff: '3600s', maxBackoff: '9000s', maxAttempts: 2, backoffMultiplier: 1.5 },
  { minBackoff: '3600s', maxBackoff: '9000s', ignoreRetryAfter: true },
]

/** These options change nothing in a run. They are there to be lost by a careless edit. */
const bystanders = [
  { priority: 3 },
  { metadata: { order: '7' } },
  { attemptTimeout: '50s' },
  { startDeadline: '800000s' },
  { concurrencyKey: 'acme' },
  { fairness: { key: 'acme', weight: 2 } },
]

type Outcome = 'success' | 'retry' | 'failure'

function buildPlainTask(work: string, handler: string): object {
  const payload = encodeWork(work)
  return {
    queue: 'billing',
    target: { worker: { handler } },
    payload,
    contentType: 'application/json',
  }
}

export class World {
  readonly node = new DrivenNode()
  readonly ledger = new Ledger()
  readonly prng: Prng
  /** The ids of the operations that have cancelled tasks, and the names of those tasks. */
  readonly cancels = new Map<string, readonly string[]>()
  /** The outcomes of some work's next attempts, where they are not left to chance. */
  readonly #scripts = new Map<string, Outcome[]>()
  #idCount = 0

  constructor(prng: Prng) {
    this.prng = prng
  }

  oneIn(denominator: number): boolean {
    return this.prng.chance({ numerator: 1, denominator })
  }

  nextId(prefix: string): string {
    this.#idCount += 1
    return `${prefix}-${this.#idCount}`
  }

  async start(): Promise<void> {
    const { node } = this
    await node.start()
    for (const queueId of queues) await this.createQueue(queueId)
    const [paused = '', open = ''] = this.oneIn(2) ? queues : queues.toReversed()
    await this.#addScriptedWork(open)
    // The job moves to another queue, and leaves its earlier tasks and schedules behind.
    for (const queue of ['mail', 'billing']) {
      const jobs = [{ jobId: 'charge', taskTemplate: { queue, labels: { revision: queue } } }]
      await node.call('DeclareApplication', { application: 'shop', revision: queue, jobs })
      await this.addWork()
    }
    await node.call('PauseQueue', { queueId: paused })
  }

  async createQueue(queueId: string): Promise<void> {
    const retryPolicy = this.prng.pick(retryPolicies)
    await this.node.call('CreateQueue', {
      queue: { queueId, retryPolicy, labels: { owner: 'shop' } },
    })
  }

  /** Adds work of every shape, and lets some of it fail. */
  async addWork(): Promise<void> {
    const { node, prng } = this
    const once = {
      deliveryGuarantee: 'DELIVERY_GUARANTEE_AT_MOST_ONCE',
      retryPolicy: { maxAttempts: 1 },
    }
    const split = { queue: 'mail', target: { worker: { handler: 'split' } } }
    for (const more of [{}, {}, once, { delay: '50000s', retention: '700000s' }, split]) {
      const taskId = this.nextId('task')
      await node.call('CreateTask', { task: { ...this.#drawTask(taskId), taskId, ...more } })
    }
    const taskId = this.nextId('group')
    await node.call('CreateGroup', {
      task: { ...this.#drawTask(taskId), taskId },
      ...this.#drawMembers(`${taskId}.`),
    })
    const ids = [this.nextId('schedule'), this.nextId('schedule')]
    for (const scheduleId of ids) {
      const schedule = {
        scheduleId,
        labels: { team: prng.pick(teams) },
        spec: { cron: ['0 12 * * *'], times: [node.formatTime(1)] },
        taskTemplate: {
          ...this.#drawTask(scheduleId, queues.slice(0, 2)),
          ...(this.oneIn(4) && split),
        },
        overlapPolicy: 'OVERLAP_POLICY_ALLOW_ALL',
      }
      await node.call('CreateSchedule', { schedule })
    }
    await node.pass(2.5)
    const terms = prng.pick([{}, { reason: 'unpaid' }, { until: node.formatTime(30_000) }])
    await node.call('PauseSchedule', { scheduleId: ids[0], ...terms })
    await this.work({ isHealthy: false })
  }

  /** Adds a job that tolerates its failed children. Its rerun repairs one of them. */
  async addTolerantParent(): Promise<string> {
    const taskId = 'sweep'
    this.#scripts.set(taskId, ['success', 'success'])
    this.#scripts.set('sweep/a', ['failure', 'success'])
    this.#scripts.set('sweep/b', ['failure', 'failure'])
    await this.node.call('CreateTask', { task: { ...buildPlainTask(taskId, 'sweep'), taskId } })
    return taskId
  }

  /** Runs all tasks that are due, and returns how many attempts that took. */
  async work({ isHealthy }: { readonly isHealthy: boolean }): Promise<number> {
    const poll = { workerId: 'worker', queues, maxTasks: 100, wait: '0.3s' }
    for (let count = 0; ;) {
      const { assignments = [] } = await this.node.call('LeaseTasks', poll)
      if (assignments.length === 0) return count
      count += assignments.length
      for (const { task = {}, attempt } of assignments)
        await this.#handle(
          task,
          attempt?.leaseToken ?? '',
          isHealthy ? 'success' : this.#drawOutcome(task),
        )
    }
  }

  /** Adds a task that one rerun repairs, one that two do not, and a job whose last child fails. */
  async #addScriptedWork(queue: string): Promise<void> {
    this.#scripts.set('mild', ['failure', 'success'])
    this.#scripts.set('severe', ['failure', 'failure', 'failure'])
    for (const work of ['bill', 'bill/a', 'bill/b']) this.#scripts.set(work, ['success'])
    this.#scripts.set('bill/c', ['failure'])
    for (const [taskId, handler] of Object.entries({
      mild: 'send',
      severe: 'send',
      bill: 'split',
    })) {
      const task = { ...this.#drawTask(taskId), taskId, queue, target: { worker: { handler } } }
      await this.node.call('CreateTask', { task })
    }
  }

  #drawOutcome(task: Task): Outcome {
    const scripted = this.#scripts.get(workOf(task))?.shift()
    if (scripted !== undefined) return scripted
    if (this.prng.range(0, 5) < 3) return 'success'
    return this.oneIn(4) ? 'retry' : 'failure'
  }

  async #handle(task: Task, leaseToken: string, outcome: Outcome): Promise<void> {
    const succeeds = outcome === 'success'
    const report = { taskId: task.taskId, leaseToken }
    this.ledger.recordAttempt(task, succeeds)
    if (!succeeds) {
      await this.node.call('FailTask', {
        report,
        failed: { message: 'declined', permanent: outcome === 'failure' },
      })
      return
    }
    if (task.target?.worker?.handler === 'split')
      await this.node.call('AddChildren', { ...report, ...this.#drawMembers(`${workOf(task)}/`) })
    if (task.target?.worker?.handler === 'sweep') {
      const children = ['a', 'b'].map((name) => ({
        name,
        task: buildPlainTask(`${workOf(task)}/${name}`, 'send'),
      }))
      await this.node.call('AddChildren', { ...report, children, policy: { toleratedFailures: 2 } })
    }
    await this.node.call('CompleteTask', { report, completed: {} })
  }

  /** Draws the members of a group, or the steps of a chain. */
  #drawMembers(prefix: string): object {
    const isChain = this.oneIn(2)
    const children = ['a', 'b', 'c'].map((name, at, names) => ({
      name,
      task: this.#drawTask(prefix + name),
      after: isChain && at > 0 ? [names[at - 1]] : [],
    }))
    return { children, policy: { toleratedFailures: Number(!isChain && this.oneIn(3)) } }
  }

  #drawTask(work: string, among: readonly string[] = queues): object {
    const { prng } = this
    const handler = prng.pick(['send', 'charge'])
    return {
      target: { worker: { handler } },
      ...(handler === 'send' && { queue: prng.pick(among) }),
      payload: encodeWork(work),
      contentType: 'application/json',
      labels: { team: prng.pick(teams), old: 'yes' },
      ...(!this.oneIn(4) && { retryPolicy: prng.pick(retryPolicies) }),
      ...prng.pick(bystanders),
      ...prng.pick(bystanders),
    }
  }
}
