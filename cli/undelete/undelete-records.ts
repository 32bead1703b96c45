// Sends the records of removed tasks from the archive to the running cluster, in their order, and
// in batches of bounded size.

import type { RemovedRecord } from '#engine'
import { apiLimits } from '#proto'
import { catchRefusal, Refusal, type UndeleteRun, type Verdict } from './undelete-run.ts'

/** A batch becomes one log entry. Only a single large record makes it larger than this. */
const batchBytesMax = 512 << 10

export async function* undeleteRecords(
  run: UndeleteRun,
  records: AsyncIterable<RemovedRecord>,
): AsyncGenerator<readonly Verdict[]> {
  let batch: RemovedRecord[] = []
  let bytes = 0
  for await (const record of records) {
    bytes += record.bytes.length
    if (batch.length === apiLimits.undoItemsMax || bytes > batchBytesMax) {
      yield await sendBatch(run, batch)
      batch = []
      bytes = record.bytes.length
    }
    batch.push(record)
  }
  yield await sendBatch(run, batch)
}

async function sendBatch(run: UndeleteRun, batch: readonly RemovedRecord[]): Promise<Verdict[]> {
  const { call, namespace } = run.session
  const sent = batch.filter(({ exists, obstacle }) => !exists && obstacle === undefined)
  const records = sent.map(({ bytes }) => bytes)
  const answer =
    run.isDryRun || sent.length === 0
      ? undefined
      : await catchRefusal(call('UndeleteTasks', { namespace, records }))
  return batch.map((record): Verdict => {
    const { id, state, cancelledBy, obstacle } = record
    if (record.exists) return { id, result: 'exists', detail: '' }
    if (obstacle !== undefined) return { id, result: 'skipped', detail: obstacle }
    if (answer instanceof Refusal) return { id, result: 'failed', detail: answer.message }
    const { exists, refusal } = answer?.results[sent.indexOf(record)] ?? {}
    if (exists) return { id, result: 'exists', detail: '' }
    if (refusal) return { id, result: 'failed', detail: refusal }
    const by = cancelledBy === undefined ? '' : ` by operation/${cancelledBy}`
    return {
      id,
      result: 'undeleted',
      detail: state === 'FAILED' ? 'as a dead letter' : `as ${state}${by}`,
    }
  })
}
