// What a simulation does besides its clients: work of one kind, with a checker of its own.
// Owns: the shape, and how arrivals find their extra workload.  Does not: know any of them.

import type { TaskRecord } from '#machine'
import type { Arrival } from '../receivers.ts'
import type { RecordingClient, Told } from './recording-client.ts'
import { duration, timestamp } from './wire.ts'

export interface ExtraWorkload {
  /** Makes its tasks, until no more are to be made. */
  run(isOver: () => boolean): Promise<void>
  arrived(arrival: Arrival): void
  /** In the end. */
  judge(): void
}

/** A task of an extra workload; its body names it, since its id may be the server's. */
export interface ExtraTask {
  readonly body: string
  readonly dueMs: number
  /** Known when its creation was answered. */
  key: string
  readonly arrivals: Arrival[]
}

export interface WorkloadContext {
  readonly api: RecordingClient
  /** In the newest replica. */
  readonly recordOf: (key: string) => TaskRecord | undefined
  /** Nothing goes wrong in it. */
  readonly isCalm: boolean
  readonly violated: (what: string) => void
}

export interface WorkloadSight extends WorkloadContext {
  readonly shardOf: (key: string) => number
  /** Attempts under way at a place, by the newest replica of each shard. */
  readonly underWay: (place: string) => number
  /** When the attempt under this token began. */
  readonly beganMs: (key: string, token: number) => number
}

const mark = 'extra '

/** A digest's body is a list of such. */
export const isExtra = (body: string): boolean =>
  body.startsWith(mark) || body.startsWith(`["${mark}`)

/** As a request has it. */
export function extraTask(
  api: RecordingClient,
  { body, dueMs }: Pick<ExtraTask, 'body' | 'dueMs'>,
): object {
  return {
    target: { webhook: { url: api.sim.targets.task } },
    payload: Buffer.from(body),
    scheduleTime: timestamp(dueMs),
    attemptTimeout: duration(2_000),
    retryPolicy: { minBackoff: duration(100), maxBackoff: duration(500), maxAttempts: 100 },
    retention: duration(86_400_000),
  }
}

export class ExtraTasks {
  readonly all = new Map<string, ExtraTask>()
  private readonly sim: WorkloadContext

  constructor(sim: WorkloadContext) {
    this.sim = sim
  }

  /** Makes a task, and says whether that is sure. */
  async make(name: string, dueMs: number, more: object): Promise<ExtraTask | undefined> {
    const { api } = this.sim
    const made: ExtraTask = { body: `${mark}${name}`, dueMs, key: '', arrivals: [] }
    this.all.set(made.body, made)
    const task = { ...extraTask(api, made), ...more }
    const told: Told = await api.write('TaskService/CreateTask', { task })
    if (told.outcome !== 'done') return undefined
    const { taskId } = (told.answer as { task: { taskId: string } }).task
    made.key = `default/${taskId}`
    return made
  }

  arrived(arrival: Arrival): ExtraTask | undefined {
    const task = this.all.get(arrival.body)
    if (task === undefined) this.sim.violated(`${arrival.key} arrived, and nobody made it`)
    task?.arrivals.push(arrival)
    return task
  }

  /** Those that are there for sure. */
  sure(): ExtraTask[] {
    return [...this.all.values()].filter(({ key }) => key !== '')
  }

  /** '' when all have ended. */
  whatIsOpen(): string {
    for (const { key, body } of this.sure()) {
      const state = this.sim.recordOf(key)?.state ?? 'gone'
      if (state !== 'COMPLETED' && state !== 'FAILED') return `${body} (${key}) is ${state}`
    }
    return ''
  }
}
