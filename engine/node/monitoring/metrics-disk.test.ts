// Tests the disk metrics. A failure means that a node whose disk hangs stops answering scrapes, and
// looks merely down.

import assert from 'node:assert/strict'
import test from 'node:test'
import type { DiskReport } from '#engine/cluster/metadata/node-status'
import { FrozenClock } from '#engine/testing/solo-raft-group'
import { DiskMetrics } from './metrics-disk.ts'
import { MetricsPage } from './metrics-page.ts'

test('a disk that hangs is asked once, and scrapes report its last answer', async () => {
  const clock = new FrozenClock()
  let asked = 0
  const measure = (): Promise<DiskReport> => {
    asked += 1
    if (asked > 1) return new Promise(() => {})
    return Promise.resolve({ diskFreeBytes: 7, diskUsedBytes: 1 })
  }
  const disk = new DiskMetrics({
    clock,
    diskSpace: { isFull: false },
    environment: { measure },
  } as never)
  for (let scrape = 0; scrape < 3; scrape += 1) {
    await disk.refresh()
    const page = new MetricsPage()
    disk.addTo(page)
    assert.match(await page.text(), /^schedd_disk_free_bytes 7$/m)
    clock.pass(60_000)
  }
  assert.equal(asked, 2)
})
