// Applies load before a measurement, so that V8 has optimized the code. With three nodes on two
// cores, creating a task in a batch costs a fifth more CPU after one second of load than after
// fifteen. Systems that are not written in JavaScript get the same warm-up time.

import type { ScenarioOptions } from './scenario.ts'

const warmUpMs = 15_000

/**
 * Repeats `round`, which should apply the load that will be measured, until the warm-up time is
 * over.
 */
export async function warmUp(
  { smoke }: ScenarioOptions,
  round: (turn: number) => Promise<void>,
): Promise<void> {
  if (smoke) return
  const untilMs = performance.now() + warmUpMs
  for (let turn = 0; turn === 0 || performance.now() < untilMs; turn += 1) await round(turn)
}
