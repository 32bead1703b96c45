// Finds what still needs the queues and jobs of an application that is being deleted (RESOURCE-11).

import { decodeDeclaration, outlineOf } from '#engine/catalog/declaration-record'
import type { JobMessage } from '#engine/catalog/job-record'
import { SchedulerError } from '#engine/kernel/errors'
import { idOf, keyPrefix, type ScheduleRecord } from '#machine'
import { formatCount } from '../problems/problem.ts'
import { listQueuesUsedBy } from '../queues/queue-deletion.ts'
import { liveCount, readQueueNumbers } from '../queues/queue-stats-reader.ts'
import type { CallContext, ServiceContext } from '../request/context.ts'
import { findMatchingSchedules } from '../request/schedule-users.ts'
import { type ServingWorker, takesFrom } from '../workers/worker-versions.ts'
import { type Application, findHeir } from './declared-jobs.ts'

interface Surroundings {
  /** The namespace's workers, without those of the application. */
  readonly workers: readonly ServingWorker[]
  readonly call: CallContext
}

export class ApplicationUsers {
  readonly #context: ServiceContext
  readonly #application: Application
  readonly #around: Surroundings
  /** For each queue, the id of one schedule that stays and uses it. */
  readonly #scheduleByQueue = new Map<string, string>()
  /** The number of schedules that stay, by `queue handler`. */
  readonly #scheduleCounts = new Map<string, number>()
  #hasAllSchedules = true

  constructor(context: ServiceContext, application: Application, around: Surroundings) {
    this.#context = context
    this.#application = application
    this.#around = around
  }

  /** Reads the namespace's schedules once, for all queues and jobs. */
  async readSchedules(deletedIds: readonly string[]): Promise<void> {
    const deleted = new Set(deletedIds)
    const note = (schedule: ScheduleRecord): boolean => {
      const id = idOf(schedule.key)
      if (deleted.has(id)) return false
      for (const queue of listQueuesUsedBy(schedule)) {
        // The shards answer in any order, and a dry run should name the same schedule.
        const known = this.#scheduleByQueue.get(queue)
        if (known === undefined || id < known) this.#scheduleByQueue.set(queue, id)
      }
      const name = `${schedule.template.queue} ${schedule.template.extra?.handler}`
      this.#scheduleCounts.set(name, (this.#scheduleCounts.get(name) ?? 0) + 1)
      return false
    }
    const search = { namespace: this.#application.namespace, isUser: note }
    try {
      await findMatchingSchedules(this.#context, search, this.#around.call)
    } catch (error) {
      const limit = error instanceof SchedulerError && error.metadata['limit']
      if (limit !== 'schedulesLookedAtMax') throw error
      this.#hasAllSchedules = false
    }
  }

  /** Counts the schedules whose runs nobody will take once the job is gone. */
  countSchedulesOf(job: JobMessage): number {
    if (findHeir(this.#context, job) !== undefined) return 0
    return this.#scheduleCounts.get(`${job.queue} ${job.jobId}`) ?? 0
  }

  /** `skippedCount` of the queue's tasks end with the schedules that are deleted. */
  async findReasonToKeep(queue: string, skippedCount: number): Promise<string | undefined> {
    const other = this.#findOtherApplication(queue)
    if (other !== undefined) return `the application ${other} uses it`
    const worker = this.#around.workers.find((one) => takesFrom(one, queue))
    if (worker !== undefined) return `the worker ${worker.workerId} takes its tasks`
    const schedule = this.#scheduleByQueue.get(queue)
    if (schedule !== undefined) return `the schedule ${schedule} uses it`
    if (!this.#hasAllSchedules) return 'there are too many schedules to check whether one uses it'
    const name = { namespace: this.#application.namespace, id: queue }
    const numbers = await readQueueNumbers(this.#context, name, this.#around.call)
    const [live, dead] = [liveCount(numbers) - skippedCount, numbers.byState.FAILED]
    if (live > 0) return `it has ${formatCount(live, 'unfinished task')}`
    // Without its queue, a dead letter cannot be rerun, and a redrive ignores the queue's limits.
    return dead === 0 ? undefined : `it has ${formatCount(dead, 'dead letter')}`
  }

  #findOtherApplication(queue: string): string | undefined {
    const { view, store } = this.#context
    const { namespace, name } = this.#application
    const jobs = view.jobs(namespace).map(({ message }) => message)
    const declarations = store.table
      .list('declaration', keyPrefix(namespace))
      .map(decodeDeclaration)
    const users = [
      ...jobs.filter((job) => !job.removed && job.queue === queue),
      ...declarations.filter((one) => one.state !== 'replaced' && outlineOf(one).queues.has(queue)),
    ]
    return users.find(({ application }) => application !== name)?.application
  }
}
