// What a peer has to offer to be measured beside schedd.
// Owns: the contract of bullmq.ts, graphile-worker.ts and pg-boss.ts.  Does not: start processes.

import type { ServerProcess } from '../../test-cluster/servers/server-process.ts'
import type { DueTask } from '../subject.ts'

/** Makes the call that a task is for; rejects if it was not answered with 200. */
export type Deliver = (task: DueTask, payload: string) => Promise<void>

export interface Peer {
  /** For the command line. */
  readonly id: string
  readonly name: string
  /** What an acknowledgement is worth: D1 precedes the fsync, D2 follows it, D3 a replica's too. */
  readonly durability: 'D1' | 'D2' | 'D3'
  /** Processes of its workers. */
  readonly workers: number
  startServer(): Promise<ServerProcess>
  /** Resolves with a server that follows the one at `port`. It is called twice. */
  startReplica?(port: number): Promise<ServerProcess>
  /** Called once, before any worker runs. */
  connect(port: number): Promise<PeerClient>
  /** In a process of its own: takes due tasks until the process ends. */
  work(port: number, deliver: Deliver, concurrency?: number): Promise<void>
}

export interface PeerClient {
  addMany(tasks: readonly DueTask[]): Promise<void>
  /** Absent: it has no groups here. */
  addGroup?(parent: DueTask, children: readonly DueTask[]): Promise<void>
  /** Resolves with its own id of the task. */
  add(task: DueTask): Promise<string>
  /** Absent: it has no schedules to the second. */
  addDaily?(schedule: DueTask): Promise<void>
  /** Takes what `add` resolved with. */
  cancel(ownId: string): Promise<void>
  /** Tasks that are due or run. */
  openCount(): Promise<number>
  /** Ids of all tasks that wait for their time. */
  waitingIds(): AsyncIterable<string>
  close(): Promise<void>
}
