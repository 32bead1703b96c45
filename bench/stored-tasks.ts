// Lists all tasks in the cluster, to check that every task of a benchmark run was stored.

import type { SchedulerClient } from '#sdk'
import { type Exactness, IdBitmap } from './id-bitmap.ts'

const pageSize = 1_000

export async function storedExactness(
  client: SchedulerClient,
  {
    prefix,
    count,
    names,
  }: {
    readonly prefix: string
    readonly count: number
    /** Maps ids that the client generated to the run's numbered names. */
    readonly names: ReadonlyMap<string, string>
  },
): Promise<Exactness> {
  const bitmap = new IdBitmap(prefix, count)
  for await (const { taskId } of client.tasks({ pageSize, deadlineMs: 60_000 })) {
    const name = names.get(taskId) ?? taskId
    if (name.startsWith(prefix)) bitmap.mark(name)
  }
  return bitmap.exactness()
}
