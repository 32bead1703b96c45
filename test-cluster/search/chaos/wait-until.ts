// Lets a chaos run wait for a condition, so that a busy machine only makes the run longer.

import { setTimeout as delay } from 'node:timers/promises'

const waitMsMax = 60_000
const lookEveryMs = 50

/** Returns false if the condition does not come true within a minute. */
export async function waitUntil(isMet: () => boolean | Promise<boolean>): Promise<boolean> {
  const untilMs = performance.now() + waitMsMax
  while (!(await isMet())) {
    if (performance.now() > untilMs) return false
    await delay(lookEveryMs)
  }
  return true
}
