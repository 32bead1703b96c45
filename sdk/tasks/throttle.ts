// Slows a producer down when an overloaded cluster asks for it. The wait begins once all tasks of
// the call have their results, and takes none of the client's slots, so it holds up no other call.

import { setTimeout as sleep } from 'node:timers/promises'
import { type Budget, leftMs } from '../calls/call-retry-state.ts'

const throttleMsMax = 5_000

/** Waits for at most half of the call's remaining time. An abort only ends the wait. */
export async function waitForThrottle(askedMs: number, budget: Budget): Promise<void> {
  const waitMs = Math.min(askedMs, throttleMsMax, leftMs(budget) / 2)
  if (waitMs >= 1) await sleep(waitMs, undefined, { signal: budget.signal }).catch(() => {})
}
