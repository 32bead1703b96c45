// Tests the scheduler of a node's background jobs. A failure means that background jobs overlap,
// run at the wrong time, or keep calls waiting.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { type Clock, nextTurn, pause, systemClock, type Timer } from '#base/clock'
import { loadLimits } from '../load/load-limits.ts'
import { type BackgroundJob, BackgroundScheduler } from './scheduler.ts'

/** An event loop in virtual time. Work takes time by adding to `nowMs`. */
class VirtualLoop implements Clock {
  nowMs = 0
  readonly #timers = new Set<{ readonly atMs: number; readonly act: () => void }>()
  readonly monotonicMs = (): number => this.nowMs
  readonly wallMs = (): number => this.nowMs

  after(delayMs: number, act: () => void): Timer {
    const timer = { atMs: this.nowMs + delayMs, act }
    this.#timers.add(timer)
    return { cancel: () => void this.#timers.delete(timer) }
  }

  soon(act: () => void): void {
    this.after(0, act)
  }

  async runUntil(untilMs: number): Promise<void> {
    for (;;) {
      const [next] = [...this.#timers].sort((a, b) => a.atMs - b.atMs)
      if (next === undefined || next.atMs > untilMs) return
      this.#timers.delete(next)
      this.nowMs = Math.max(this.nowMs, next.atMs)
      next.act()
      await nextTurn(systemClock)
    }
  }
}

function start() {
  const loop = new VirtualLoop()
  const errors: unknown[] = []
  const scheduler = new BackgroundScheduler(loop, (error) => errors.push(error))
  scheduler.start()
  /** Adds a job, and returns the growing list of its start times. */
  const add = (job: Partial<BackgroundJob> = {}): number[] => {
    const startsMs: number[] = []
    const run = () => {
      startsMs.push(loop.nowMs)
      return job.run?.()
    }
    scheduler.add({ name: 'job', ...job, run })
    return startsMs
  }
  /** Begins work of two slices, and returns the growing list of their start times. */
  const beginLongWork = (sliceMs: number): number[] => {
    const startsMs: number[] = []
    const slice = async (): Promise<void> => {
      await scheduler.nextSlice()
      startsMs.push(loop.nowMs)
      loop.nowMs += sliceMs
    }
    void slice().then(slice)
    return startsMs
  }
  return { loop, errors, scheduler, add, beginLongWork }
}

test('a job keeps its first delay and its interval, and stays due while it is disabled', async () => {
  const { loop, add } = start()
  const plain = add()
  const delayed = add({ firstAfterMs: 200, everyMs: 300 })
  const disabled = add({ everyMs: 1_000, isEnabled: () => loop.nowMs >= 400 })
  await loop.runUntil(500)
  assert.deepEqual([plain, delayed, disabled], [[100, 200, 300, 400, 500], [200, 500], [400]])
})

test('BACKGROUND-1: the interval counts from the end of a run, so runs never overlap', async () => {
  const { loop, add } = start()
  const startsMs = add({ everyMs: 200, run: () => pause(loop, 350) })
  await loop.runUntil(1_300)
  assert.deepEqual(startsMs, [100, 700, 1_300])
})

test('jobs start in order, and let a call through when they have used up a slice', async () => {
  const { loop, add } = start()
  const order: string[] = []
  for (const name of ['a', 'b', 'c']) {
    const run = (): void => {
      order.push(name)
      loop.nowMs += loadLimits.sliceMs / 2
    }
    add({ run })
  }
  loop.after(100, () => order.push('call'))
  await loop.runUntil(150)
  assert.deepEqual(order, ['a', 'b', 'call', 'c'])
})

test('an error of a job is fatal, unless the node is already stopping', async () => {
  const { loop, add, scheduler, errors } = start()
  const [thrown, rejected] = [new Error('thrown'), new Error('rejected')]
  add({ run: () => assert.fail(thrown) })
  add({ run: () => Promise.reject(rejected) })
  add({ run: () => pause(loop, 200).then(() => assert.fail('the store is closed')) })
  await loop.runUntil(200)
  scheduler.stop()
  await loop.runUntil(500)
  assert.deepEqual(errors, [thrown, rejected])
})

test('after a stop no job starts, even in the same tick, but long work finishes', async () => {
  const { loop, add, scheduler, beginLongWork } = start()
  const jobs = [add({ run: () => scheduler.stop() }), add()]
  await loop.runUntil(100)
  const slicesMs = beginLongWork(1)
  await loop.runUntil(500)
  assert.deepEqual(jobs, [[100], []])
  assert.equal(slicesMs.length, 2)
})

/** Keeps the node in a peak until `untilMs`, with this much debt. */
function holdPeak(
  { loop, add, scheduler }: ReturnType<typeof start>,
  untilMs: number,
  flushes = 0,
) {
  const run = (): void => {
    scheduler.load.noteStarts(1_000, loadLimits.lateMs)
    scheduler.load.sample({ utilization: Number(loop.nowMs < untilMs), flushes, entries: 0 })
  }
  add({ run })
  return loop.runUntil(1_000)
}

/** Returns the percentage of a second that endless upkeep gets, beside calls in every turn. */
async function measureShare({ isPeak = true, debt = 0, callMs = 2, isUrgent = false }) {
  const node = start()
  const { loop, scheduler } = node
  await holdPeak(node, isPeak ? Infinity : 0, debt)
  const call = (): void => {
    loop.nowMs += callMs
    loop.soon(call)
  }
  let usedMs = 0
  const work = async (): Promise<void> => {
    for (; ; usedMs += 2, loop.nowMs += 2) await scheduler.nextSlice(() => isUrgent)
  }
  call()
  void work()
  await loop.runUntil(2_000)
  return usedMs / 10
}

test('PEAK-3: the share of upkeep rises with the debt, however long the turns are', async () => {
  const cases = [
    [{ isPeak: false }, 50],
    [{}, 3],
    [{ isUrgent: true }, 50],
    [{ debt: 0.7 }, 11],
    [{ debt: 1 }, 67],
    [{ isPeak: false, callMs: 18 }, 50],
    [{ callMs: 8, debt: 1 }, 67],
  ] as const
  for (const [scene, expected] of cases) {
    const share = await measureShare(scene)
    assert.ok(Math.abs(share - expected) < 2, `${JSON.stringify(scene)}: ${share} %`)
  }
})

test('PEAK-7: long scans share a small part of a peak, and do not rest otherwise', async () => {
  for (const [untilMs, expectedMs] of [
    [Infinity, 340],
    [0, 2_000],
  ] as const) {
    const node = start()
    await holdPeak(node, untilMs)
    let usedMs = 0
    for (const rest of [node.scheduler.beginScan(), node.scheduler.beginScan()]) {
      const scan = async (): Promise<void> => {
        for (let page = 0; page < 200; page += 1, usedMs += 5) await rest(5)
      }
      void scan()
    }
    await node.loop.runUntil(11_000)
    assert.ok(Math.abs(usedMs - expectedMs) <= 10, `the scans got ${usedMs} ms`)
  }
})

test('PEAK-2: a job waits for the calm after a peak, but not for ever', async () => {
  const { calmMs, postponeMsMax } = loadLimits
  for (const untilMs of [5_000, Infinity]) {
    const node = start()
    await holdPeak(node, untilMs)
    const startsMs = node.add({ waitsForPeak: true })
    const expectedMs = Math.min(untilMs + calmMs, postponeMsMax)
    await node.loop.runUntil(expectedMs + 1_000)
    assert.ok((startsMs[0] ?? 0) >= expectedMs, `it began at ${startsMs[0]}`)
    assert.equal(node.scheduler.load.defers('interruptible'), false)
  }
})
