// What the undeletes of tasks and of schedules have in common: their context, their results, and
// the question of how far the running cluster has got.

import type { backupTools } from '#engine'
import { richStatus } from '#proto'
import { SchedulerError } from '#sdk'
import { spanToMs } from '../input/times.ts'
import type { Session } from '../session/session.ts'

/** By default, nginx refuses a request of more than 1 MiB. */
const batchBytesMax = 768 << 10

type ArchivedMoment = Awaited<ReturnType<typeof backupTools.ArchivedMoment.open>>

/** An undo works in the namespace of its operation, which need not be that of the session. */
export type NamespaceCalls = Pick<Session, 'call' | 'namespace'>

export interface UndeleteRun {
  readonly session: NamespaceCalls
  readonly moment: ArchivedMoment
  readonly atMs: number
  readonly isDryRun: boolean
  /** Receives remarks that concern many items. They are printed after the results. */
  readonly remarks: Set<string>
}

/** The result for one task or schedule. Its property names are part of the JSON output. */
export type Verdict = {
  readonly id: string
  /** In a dry run, `undeleted` means that a real run would put the item back. */
  readonly result: 'undeleted' | 'exists' | 'skipped' | 'failed'
  readonly detail: string
}

/** Reads the cluster's time and each shard's commit index, which the archive must then reach. */
export async function readPresent({ call }: NamespaceCalls) {
  const { shards, answerTime } = await call('GetClusterStatus', {})
  const led = shards.filter(({ available }) => available)
  const commitIndexes = new Map(led.map((shard) => [shard.shardId, Number(shard.commitIndex)]))
  return { nowMs: spanToMs(answerTime), commitIndexes }
}

/**
 * Runs calls that concern one item, and returns the error if the cluster refuses that item. Other
 * errors, such as an outage, end the command, which can then be run again.
 */
export async function catchRefusal<T>(calls: Promise<T>): Promise<T | Refusal> {
  try {
    return await calls
  } catch (error) {
    if (!(error instanceof SchedulerError) || !error.answered || error.tryAgain !== 'no')
      throw error
    if (error.code === 'PERMISSION_DENIED' || error.code === 'UNAUTHENTICATED') throw error
    return new Refusal(error.code, error.message)
  }
}

/** Converts the error of one item of a batch. */
export function toRefusal(error: Parameters<typeof richStatus>[0] | null | undefined): Refusal {
  const { message, details } = richStatus(error ?? {})
  return new Refusal(details.find((one) => one.type === 'ErrorInfo')?.reason ?? '', message)
}

export class Refusal {
  readonly code: string
  readonly message: string

  constructor(code: string, message: string) {
    this.code = code
    this.message = message
  }
}

/** Splits items into batches of at most `countMax` items and about `batchBytesMax` bytes. */
export function* splitIntoBatches<Item>(
  items: Iterable<Item>,
  countMax: number,
  measure: (item: Item) => number = () => 0,
): Generator<Item[]> {
  let batch: Item[] = []
  let bytes = 0
  for (const item of items) {
    const size = measure(item)
    if (batch.length === countMax || (batch.length > 0 && bytes + size > batchBytesMax)) {
      yield batch
      batch = []
      bytes = 0
    }
    batch.push(item)
    bytes += size
  }
  if (batch.length > 0) yield batch
}
