// The interface of a peer, which is another scheduler that the benchmarks compare with schedd.
// bullmq.ts and graphile-worker.ts implement it.

import type { ServerProcess } from '../../test-cluster/rig/servers/server-process.ts'
import type { DueTask } from '../subject.ts'

/** Sends a task's webhook. Rejects unless the response has the status 200. */
export type Deliver = (task: DueTask, payload: string, attempt?: number) => Promise<void>

export interface Peer {
  /** The name that selects this peer on the command line. */
  readonly id: string
  readonly name: string
  /**
   * When a write is acknowledged: before its fsync (D1), after its fsync (D2), or after a replica's
   * fsync as well (D3).
   */
  readonly durability: 'D1' | 'D2' | 'D3'
  /** The number of worker processes to start. */
  readonly workers: number
  startServer(): Promise<ServerProcess>
  /** Starts a replica of the server at `port`. It is called twice. */
  startReplica?(port: number): Promise<ServerProcess>
  /** Called once, before any worker runs. */
  connect(port: number): Promise<PeerClient>
  /**
   * Starts a worker, which runs due tasks until the process ends. It is called in a separate
   * process.
   */
  work(port: number, deliver: Deliver, concurrency?: number): Promise<void>
}

export interface PeerClient {
  addMany(tasks: readonly DueTask[]): Promise<void>
  /** Creates a task, and resolves to the peer's id for it. */
  add(task: DueTask): Promise<string>
  /** Creates a daily schedule. It is absent if the peer cannot schedule to the second. */
  addDaily?(schedule: DueTask): Promise<void>
  /** Cancels a task, given the id that `add` returned. */
  cancel(ownId: string): Promise<void>
  /** Counts the tasks that are due or running. */
  openCount(): Promise<number>
  /** Lists the ids of all tasks that are not due yet. */
  waitingIds(): AsyncIterable<string>
  close(): Promise<void>
}
