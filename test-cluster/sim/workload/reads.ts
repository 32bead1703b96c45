// The reads of a simulated client: single tasks (linearizable or stale), paged lists and counts.
// checkers/readings.ts checks the results.

import { SchedulerError } from '#engine/kernel/errors'
import type { TaskStory } from '../history.ts'
import type { RecordingClient } from './recording-client.ts'
import type { WireTask } from './wire.ts'

const pagesMax = 50

export class Reads {
  private readonly api: RecordingClient

  constructor(api: RecordingClient) {
    this.api = api
  }

  /** Reads a random task of any client. */
  async get(how: { readonly isStale: boolean }): Promise<void> {
    const { api } = this
    const stories = [...api.sim.history.tasks.values()]
    if (stories.length === 0) return
    // Prefer recent tasks, which change most and are the likeliest to expose a bug.
    const recent = stories.slice(-20)
    await this.read(api.prng.pick(api.prng.range(0, 2) === 0 ? recent : stories), how)
  }

  async read(story: TaskStory, how: { readonly isStale: boolean }): Promise<void> {
    const { api } = this
    const { history, readings } = api.sim
    const atLeast = story.versionSeen
    const invokedMs = api.nowMs
    const consistency = how.isStale ? 'READ_CONSISTENCY_STALE' : 'READ_CONSISTENCY_LINEARIZABLE'
    const request = { taskId: story.taskId, view: 'VIEW_FULL', consistency }
    const seen = { atLeast, isStale: how.isStale, invokedMs, isFull: true }
    try {
      const answer = await api.call('TaskService/GetTask', request)
      readings.read(story, (answer as { task: WireTask }).task, seen)
      history.wasDone(how.isStale ? 'staleRead' : 'read')
    } catch (error) {
      const isGone = error instanceof SchedulerError && error.code === 'TASK_NOT_FOUND'
      if (isGone) readings.missing(story, seen)
    }
  }

  async list(): Promise<void> {
    const { api } = this
    const { history, readings } = api.sim
    const invokedMs = api.nowMs
    const owner = api.prng.range(0, 2) === 0 ? 0 : api.prng.range(1, api.sim.plan.clients + 1)
    const filter = owner === 0 ? {} : { labelSelector: `client=${owner}` }
    const found: WireTask[] = []
    try {
      for (let pageToken = '', pages = 0; pages < pagesMax; pages += 1) {
        const answer = (await api.call('TaskService/ListTasks', {
          pageSize: api.prng.pick([3, 50, 500]),
          pageToken,
          filter,
        })) as { tasks: WireTask[]; nextPageToken: string }
        found.push(...answer.tasks)
        pageToken = answer.nextPageToken
        if (pageToken !== '') continue
        history.wasDone('list')
        readings.listed(found, { invokedMs, owner })
        return
      }
    } catch {
      // An incomplete list cannot be checked.
    }
  }

  async count(): Promise<void> {
    const { api } = this
    const { history, readings } = api.sim
    const invokedMs = api.nowMs
    const owner = api.prng.range(1, api.sim.plan.clients + 1)
    const filter = { labelSelector: `client=${owner}` }
    try {
      const answer = await api.call('TaskService/CountTasks', { filter })
      history.wasDone('count')
      const { count, lowerBound } = answer as { count: string; lowerBound: boolean }
      readings.counted(Number(count), { invokedMs, owner, isBound: lowerBound })
    } catch {
      // A failed call leaves nothing to check.
    }
  }
}
