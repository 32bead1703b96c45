// A steady flow of jobs for streaming and polling workers that behave well. Some jobs are cancelled
// just as their handlers return. Under any faults, every job ends and its record counts every run.
// If there are only planned handovers, every job has exactly one run and one attempt.

import { SchedulerError } from '#engine/kernel/errors'
import type { MessageOutputs } from '#proto'
import { endStates } from '../checkers/endings.ts'
import type { ExtraWorkload, ShardAwareContext } from './extra-workload.ts'
import { type HeldLease, StreamingWorker } from './streaming-worker.ts'
import { duration, timestamp } from './wire.ts'

const queue = 'default'
const jobsMax = 400
const cancelsOneIn = 8

export class Jobs implements ExtraWorkload {
  readonly tasks = { describeUnfinished: (): string => this.#describeUnfinished() }
  readonly #sim: ShardAwareContext
  readonly #acknowledged: string[] = []
  readonly #runCounts = new Map<string, number>()

  constructor(sim: ShardAwareContext) {
    this.#sim = sim
  }

  async run(isOver: () => boolean): Promise<void> {
    const { api, openStream } = this.#sim
    const handler = (lease: HeldLease): Promise<void> => this.#handle(lease)
    const streaming = ['a', 'b', 'c'].map((workerId) =>
      new StreamingWorker({
        api,
        workerId,
        queues: [queue],
        isOlder: workerId === 'c',
        capacity: 8,
        openStream,
        handler,
      }).run(),
    )
    await Promise.all([...streaming, this.#poll(), this.#createAll(isOver)])
  }

  arrived(): void {}

  judge(): void {
    const { recordOf, violated, isCalm } = this.#sim
    for (const taskId of this.#acknowledged) {
      if (!this.#runCounts.has(taskId)) violated(`${taskId} has ended, and no worker ran it`)
    }
    for (const [taskId, runCount] of this.#runCounts) {
      const { attemptCount = 0, attempts = [] } = recordOf(`default/${taskId}`) ?? {}
      if (runCount <= attemptCount && (!isCalm || attemptCount === 1)) continue
      const listed = attempts.map(({ outcome, error }) => `${outcome} ${error}`).join('; ')
      violated(`${taskId} ran ${runCount} time(s), and has ${attemptCount} attempt(s): ${listed}`)
    }
  }

  #describeUnfinished(): string {
    for (const taskId of this.#acknowledged) {
      const state = this.#sim.recordOf(`default/${taskId}`)?.state ?? 'gone'
      if (!endStates.includes(state)) return `${taskId} is ${state}`
    }
    return ''
  }

  async #createAll(isOver: () => boolean): Promise<void> {
    const { api } = this.#sim
    for (let number = 1; number <= jobsMax && !isOver(); number += 1) {
      void this.#create(`job-${number}`)
      await api.sim.pause(api.prng.range(1, 60))
    }
  }

  async #create(taskId: string): Promise<void> {
    const { api } = this.#sim
    const task = {
      taskId,
      queue,
      target: { worker: {} },
      scheduleTime: timestamp(Math.ceil(api.nowMs)),
      attemptTimeout: duration(60_000),
      retryPolicy: { minBackoff: duration(100), maxBackoff: duration(500), maxAttempts: 100 },
      retention: duration(86_400_000),
    }
    const { outcome } = await api.write('TaskService/CreateTask', { task })
    if (outcome === 'done') this.#acknowledged.push(taskId)
  }

  async #handle({ taskId, leaseToken }: HeldLease): Promise<void> {
    const { api } = this.#sim
    api.say(`runs ${taskId} under token ${leaseToken}`)
    api.sim.history.saw('job run')
    this.#runCounts.set(taskId, (this.#runCounts.get(taskId) ?? 0) + 1)
    await api.sim.pause(api.prng.pick([1, 200, 1_000]))
    if (api.prng.range(0, cancelsOneIn) > 0) return
    void api.write('TaskService/CancelTask', { taskId })
    await api.sim.pause(api.prng.range(0, 4))
  }

  /** Polls as the Python and Go workers do. */
  async #poll(): Promise<void> {
    const { api } = this.#sim
    for (;;) {
      const answer = await this.#callUntilAnswered('LeaseTasks', {
        workerId: 'polling',
        queues: [queue],
        requestId: api.newRequestId(),
        maxTasks: 4,
        wait: duration(1_000),
        leaseTtl: duration(15_000),
      })
      const { assignments = [] } = answer as Partial<MessageOutputs['LeaseTasksResponse']>
      for (const { task, attempt } of assignments) {
        api.sim.history.saw('job polled')
        const report = { taskId: task?.taskId ?? '', leaseToken: attempt?.leaseToken ?? '' }
        void this.#handle(report).then(() => this.#callUntilAnswered('CompleteTask', { report }))
      }
    }
  }

  async #callUntilAnswered(method: string, request: object): Promise<object> {
    const { api } = this.#sim
    for (;;) {
      try {
        return await api.call(`WorkerService/${method}`, request)
      } catch (error) {
        await api.sim.pause(api.prng.range(20, 400))
        if (error instanceof SchedulerError && error.tryAgain === 'no') return {}
      }
    }
  }
}
