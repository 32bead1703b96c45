// Tests the scheduler of a node's background jobs. A failure means that background jobs overlap,
// run at the wrong time, or keep calls waiting.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { type Clock, nextTurn, pause, systemClock, type Timer } from '#base/clock'
import { peakLimits } from './peak.ts'
import { type BackgroundJob, backgroundLimits, BackgroundScheduler } from './scheduler.ts'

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
      loop.nowMs += backgroundLimits.sliceMs / 2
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

test('BACKGROUND-2: long jobs take turns, and together use a third of the time', async () => {
  const { loop, beginLongWork } = start()
  const [first, second] = [beginLongWork(2), beginLongWork(2)]
  await loop.runUntil(100)
  assert.deepEqual({ first, second }, { first: [0, 12], second: [6, 18] })
  const later = beginLongWork(2)
  await loop.runUntil(200)
  assert.deepEqual(later, [100, 106])
})

test('PEAK-1: a peak slows long work, and postpones only the jobs that wait for it', async () => {
  const { loop, add, scheduler, beginLongWork } = start()
  scheduler.noteLateStarts(peakLimits.lateCount)
  const jobs = [add({ everyMs: 60_000 }), add({ everyMs: 60_000, waitsForPeak: true })]
  const slicesMs = beginLongWork(1)
  await loop.runUntil(peakLimits.windowMs + peakLimits.calmMs)
  assert.deepEqual(jobs, [[100], [peakLimits.windowMs + peakLimits.calmMs]])
  assert.deepEqual(slicesMs, [0, 1 + backgroundLimits.restMsMax])
})
