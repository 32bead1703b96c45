// Counts the records that a list of schedules reads from sixteen shards. A failure means that listing
// and exporting have become more expensive, or that a page is short or leaves schedules out.
// Run: slow

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { type MessageOutputs, shardOf } from '#proto'
import type { CountedCluster } from './counted-cluster.ts'
import { sendAllRequests, startCluster } from './loads.ts'

const pageSize = 100
const readsPerPageMax = 280

async function listPages(cluster: CountedCluster, query: object): Promise<string[][]> {
  const pages: string[][] = []
  let pageToken = ''
  do {
    const request = { ...query, pageSize, pageToken }
    const [answer] = await sendAllRequests(cluster, 'ScheduleService/ListSchedules', [request])
    const { schedules, nextPageToken } = answer as MessageOutputs['ListSchedulesResponse']
    pages.push(schedules.map(({ scheduleId }) => scheduleId))
    pageToken = nextPageToken
  } while (pageToken !== '')
  return pages
}

const splitIntoPages = (ids: readonly string[]): string[][] =>
  Object.values(Object.groupBy(ids, (_, at) => Math.floor(at / pageSize))) as string[][]

test('a list of schedules has full pages, and reads few records beyond them', async (t) => {
  const cluster = await startCluster()
  const create = async (ids: readonly string[]): Promise<void> => {
    const definition = { spec: { cron: ['0 0 1 6 *'] }, taskTemplate: { target: { worker: {} } } }
    const schedules = ids.map((scheduleId) => ({ scheduleId, ...definition }))
    await sendAllRequests(cluster, 'ScheduleService/BatchCreateSchedules', [{ schedules }])
    await cluster.until(() => cluster.isAtRest)
  }
  const spread = Array.from({ length: 600 }, (_, at) => `spread-${at}`).sort()
  await create(spread)

  await t.test('if the ids are spread over the shards', async () => {
    const before = cluster.scannedRowCount
    await sendAllRequests(cluster, 'ScheduleService/ListSchedules', [{ pageSize }])
    const reads = cluster.scannedRowCount - before
    t.diagnostic(`${reads} reads`)
    assert.ok(reads >= pageSize && reads <= readsPerPageMax, `${reads} reads for one page`)
    assert.deepEqual(await listPages(cluster, {}), splitIntoPages(spread))
  })

  await t.test('if they are ordered by their next run, which reads each of them once', async () => {
    const before = cluster.counts().reads
    const pages = await listPages(cluster, { orderBy: 'next_run_time' })
    assert.equal(cluster.counts().reads - before, 0, 'point reads besides the scans')
    assert.deepEqual(pages, splitIntoPages(spread))
  })

  await t.test('if one shard has all the schedules of a page', async () => {
    const crowded = Array.from({ length: 2_500 }, (_, at) => `crowded-${at}`)
      .filter((id) => shardOf('default', id, 16) === 1)
      .sort()
    await create(crowded)
    const all = [...crowded, ...spread]
    assert.deepEqual(await listPages(cluster, {}), splitIntoPages(all))
    const searched = await listPages(cluster, { filter: { scheduleIdContains: 'd-' } })
    assert.deepEqual(searched, splitIntoPages(all))
  })
})
