// Tests that a spinning loop fails a simulation, instead of hanging it or going unnoticed.
// Run: slow, own process

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { EventQueue } from './event-queue.ts'
import { runEvents } from './run.ts'

/** Runs a loop that never ends and ignores errors, and returns the violations. */
async function simulate(delayMs: number | undefined): Promise<string> {
  const queue = new EventQueue()
  const violations: string[] = []
  const wait = (resolve: () => void): void =>
    delayMs === undefined ? resolve() : void queue.after(delayMs, resolve)
  async function retryForEver(): Promise<void> {
    for (;;) await new Promise<void>(wait).catch(() => {})
  }
  // The first event shares its turn with the test runner, whose promises must not be frozen.
  queue.after(0, () => {})
  queue.after(0, () => void retryForEver())
  const violated = (what: string): void => void violations.push(what)
  await runEvents({ queue, violations, violated, observe: () => {} }, () => queue.count > 20_000)
  return violations.join('\n')
}

test('a loop over settled promises is ended and named', async () => {
  assert.match(await simulate(undefined), /spins without yielding.*retryForEver/s)
})

test('a loop that yields, but never waits, is named', async () => {
  for (const delayMs of [0, 0.05])
    assert.match(await simulate(delayMs), /spins without waiting.*retryForEver/s)
})

test('a loop that waits is no violation', async () => {
  assert.equal(await simulate(1), '')
})
