// Tests the detection of slow disks. A failure means that a leader with a slow disk delays
// everyone, or that leadership bounces between equally slow disks (PITFALL-26).

import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import type { Clock } from '#base/clock'
import type { LogStore } from '#raft/host/ports'
import { DiskHealth, hangMsMin, pausesPerWriteMax, slowMsMin, windowMs } from './disk-health.ts'

const slowWriteMs = 300

/** A disk whose write time the test sets, on a virtual clock. */
class HandDisk {
  nowMs = 1_000_000
  tookMs = 0
  failure: Error | undefined
  private readonly clock: Clock = {
    monotonicMs: () => this.nowMs,
    wallMs: () => 0,
    after: () => ({ cancel: () => {} }),
    soon: () => {},
  }
  readonly health = new DiskHealth(this.clock, slowWriteMs)
  private readonly log: LogStore = this.health.watch({
    recovered: () => [],
    damagedRaftGroups: () => [],
    write: async () => {
      this.nowMs += this.tookMs
      if (this.failure !== undefined) throw this.failure
    },
    release: () => {},
    close: async () => {},
  })

  async write(tookMs: number): Promise<void> {
    this.tookMs = tookMs
    await this.log.write([])
  }

  /** A write that does not return. */
  hang(): void {
    this.health
      .watch({
        recovered: () => [],
        damagedRaftGroups: () => [],
        write: () => new Promise(() => {}),
        release: () => {},
        close: async () => {},
      })
      .write([])
      .catch(() => {})
  }

  /**
   * Lets time pass while polling as often as a node does. Returns whether the disk ever counted as
   * slow.
   */
  rest(ms: number, { ticks } = { ticks: true }): boolean {
    let wasSlow = false
    for (const untilMs = this.nowMs + ms; this.nowMs < untilMs; this.nowMs += 100) {
      if (ticks) this.health.tick()
      wasSlow = this.health.isStalling || wasSlow
    }
    return wasSlow
  }
}

describe('a disk', () => {
  test('whose writes are slow for long is slow', async () => {
    const disk = new HandDisk()
    let writes = 0
    for (; !disk.health.isStalling; writes += 1) await disk.write(slowWriteMs + 1)
    assert.equal(writes, Math.ceil(slowMsMin / (slowWriteMs + 1)))
  })

  test('with one write that hangs is slow', () => {
    const disk = new HandDisk()
    disk.hang()
    disk.nowMs += slowMsMin - 1
    assert.equal(disk.health.isStalling, false)
    disk.nowMs += 1
    assert.equal(disk.health.isStalling, true)
  })

  test('is not blamed for a pause of the process (ASIDE-1)', async () => {
    const disk = new HandDisk()
    disk.health.tick()
    await disk.write(hangMsMin)
    assert.equal(disk.rest(100), false)
    // After a pause, timers may run before the end of the write is seen.
    disk.hang()
    disk.nowMs += hangMsMin
    assert.deepEqual([disk.rest(100), disk.health.isHanging], [false, false])
  })

  test('that hangs is found without delay while the process runs', () => {
    const disk = new HandDisk()
    disk.hang()
    assert.deepEqual([disk.rest(slowMsMin), disk.health.isStalling], [false, true])
    disk.rest(hangMsMin - slowMsMin)
    assert.equal(disk.health.isHanging, true)
  })

  test('that hangs is found although the process keeps pausing', () => {
    const disk = new HandDisk()
    disk.hang()
    for (let count = 0; count <= pausesPerWriteMax; count += 1) {
      assert.equal(disk.rest(100), false)
      disk.nowMs += slowMsMin
    }
    assert.equal(disk.health.isStalling, true)
  })

  test('with an occasional slow write is healthy', async () => {
    const disk = new HandDisk()
    for (let i = 0; i < 20; i += 1) {
      await disk.write(slowWriteMs + 100)
      assert.equal(disk.rest(windowMs / 2, { ticks: false }), false)
    }
  })

  test('that is busy is not slow: many writes, each fast enough', async () => {
    const disk = new HandDisk()
    for (let i = 0; i < 200; i += 1) {
      await disk.write(i % 10 === 0 ? slowWriteMs + 50 : slowWriteMs - 10)
      assert.equal(disk.health.isStalling, false, `write ${i}`)
    }
  })

  test('whose write failed is measured like any other', async () => {
    const disk = new HandDisk()
    disk.failure = new Error('EIO')
    await assert.rejects(disk.write(slowMsMin), disk.failure)
    assert.equal(disk.health.isStalling, true)
  })
})
