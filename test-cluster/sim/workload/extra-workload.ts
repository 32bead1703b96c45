// An extra workload runs beside a simulation's random clients. It exercises one feature, such as
// ordering keys or groups, and has its own checks. Its payloads start with "extra ", which routes
// their arrivals to it.

import type { TaskRecord } from '#machine'
import type { Arrival } from '../receivers.ts'
import type { StreamListener, VirtualStream } from '../virtual-stream.ts'
import type { RecordingClient, WriteResult } from './recording-client.ts'
import { duration, timestamp } from './wire.ts'

export interface ExtraWorkload {
  /** Creates tasks until `isOver` returns true or the workload is complete. */
  run(isOver: () => boolean): Promise<void>
  arrived(arrival: Arrival): void
  /** Runs the final checks. */
  judge(): void
}

/** A task of an extra workload. It is identified by its body, because the server chooses its id. */
export interface ExtraTask {
  readonly body: string
  readonly dueMs: number
  /** The key is empty until the creation has been acknowledged. */
  key: string
  readonly arrivals: Arrival[]
}

export interface WorkloadContext {
  readonly api: RecordingClient
  /** Reads a task from the most advanced replica. */
  readonly recordOf: (key: string) => TaskRecord | undefined
  /** True if the run has no faults. */
  readonly isCalm: boolean
  readonly violated: (what: string) => void
}

export interface ShardAwareContext extends WorkloadContext {
  /** Opens a worker's stream to a random node. */
  readonly openStream: (listener: StreamListener) => VirtualStream
  readonly shardOf: (key: string) => number
  /** Counts the running attempts of a queue, such as `default/mail`, across all shards. */
  readonly underWay: (place: string) => number
  /** When the attempt under this token began. */
  readonly beganMs: (key: string, token: number) => number
}

const mark = 'extra '

/** Recognises an extra workload's payload, or a digest's JSON list of such payloads. */
export const isExtra = (body: string): boolean =>
  body.startsWith(mark) || body.startsWith(`["${mark}`)

/** Builds the task for a create request. */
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

  /** Creates a task. Returns undefined unless the creation was acknowledged. */
  async make(name: string, dueMs: number, more: object): Promise<ExtraTask | undefined> {
    const { api } = this.sim
    const made: ExtraTask = { body: `${mark}${name}`, dueMs, key: '', arrivals: [] }
    this.all.set(made.body, made)
    const task = { ...extraTask(api, made), ...more }
    const told: WriteResult = await api.write('TaskService/CreateTask', { task })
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

  /** Returns the tasks whose creation was acknowledged. */
  listAcknowledged(): ExtraTask[] {
    return [...this.all.values()].filter(({ key }) => key !== '')
  }

  /** Describes an unfinished task, or returns '' if all have ended. */
  describeUnfinished(): string {
    for (const { key, body } of this.listAcknowledged()) {
      const state = this.sim.recordOf(key)?.state ?? 'gone'
      if (state !== 'COMPLETED' && state !== 'FAILED') return `${body} (${key}) is ${state}`
    }
    return ''
  }
}
