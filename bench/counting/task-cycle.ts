// A workload that takes tasks from creation to completion in the state machine alone. It covers the
// work that every replica does, including decoding log entries, but uses no disk or network.

import { DueTasks } from '#engine/dispatch/lanes/due-tasks'
import { commandToFields, decodeBatch, encodeBatch } from '#engine/shard/codec/command-codec'
import {
  type Command,
  createMachine,
  emptyShardMeta,
  type Machine,
  type RecordReader,
} from '#machine'
import { buildCreateTask, buildTaskKey } from '../sample-tasks.ts'

const perEntry = 250
export const startMs = 1_800_000_000_000
const sessionId = 1
const nothing = (): undefined => undefined

export class Shard {
  readonly machine: Machine
  readonly due: DueTasks
  private index = 0

  constructor(readSchedule: RecordReader['readSchedule'] = nothing) {
    const records = {
      readTask: nothing,
      readSchedule,
      readReservation: nothing,
      readOutcomeList: nothing,
    }
    this.due = new DueTasks(createMachine({ records, meta: emptyShardMeta }))
    this.machine = this.due.machine
    this.machine.beginLoad(startMs + 3_600_000)
    this.machine.endLoad()
  }

  /** Encodes the commands as a log entry, then decodes and applies it as a follower would. */
  entry(commands: readonly Command[]): number {
    const batch = decodeBatch(encodeBatch(startMs, commands.map(commandToFields)))
    this.index += 1
    this.machine.apply({ index: this.index, term: 1 }, batch)
    return this.index
  }

  openAt(clockMs: number): void {
    this.entry([
      { type: 'AdvanceClock', clockMs, sparesSessions: false },
      { type: 'OpenSession', sessionId, nodeId: 1, ttlMs: 600_000 },
    ])
  }

  /** Grants the tasks, and reports their success. */
  complete(keys: readonly string[]): void {
    const token = this.entry([{ type: 'GrantLeases', sessionId, start: true, keys }])
    const results = this.machine
      .leasesOf(sessionId)
      .map((lease) => buildSuccessResult(lease.number, token))
    this.entry([{ type: 'CompleteAttempts', sessionId, results }])
  }
}

/** Creates, grants and completes `count` tasks. */
export function cycle(count: number): void {
  const shard = new Shard()
  shard.openAt(startMs)
  for (const positions of splitIntoEntries(count)) {
    shard.entry(positions.map((i) => buildCreateTask(i, startMs + 1_000)))
  }
  shard.machine.takeChanges()
  shard.entry([{ type: 'AdvanceClock', clockMs: startMs + 1_000, sparesSessions: false }])
  shard.due.collectDue(count)
  for (const positions of splitIntoEntries(count)) {
    shard.due.takeReady(positions.length)
    shard.complete(positions.map(buildTaskKey))
  }
  if (shard.machine.leaseCount !== 0) throw new Error('a lease is left')
  if (shard.due.readyCount !== 0) throw new Error('a task was not granted')
}

function buildSuccessResult(task: number, token: number) {
  const response = new Uint8Array(0)
  const times = { startedAtMs: startMs, endedAtMs: startMs + 3, retryAfterMs: 0, jitter: 1 }
  return { task, token, outcome: 'SUCCEEDED', status: 200, error: '', response, ...times } as const
}

function splitIntoEntries(count: number): number[][] {
  return Array.from({ length: count / perEntry }, (_, group) =>
    Array.from({ length: perEntry }, (_, i) => group * perEntry + i),
  )
}
