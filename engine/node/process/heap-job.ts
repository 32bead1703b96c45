// Tunes the garbage collector for throughput during a lasting overload. Calls are slow then anyway,
// and the node needs the CPU in order to catch up. A burst keeps the short pauses for as long as it
// may postpone other work.

import type { BackgroundJob, BackgroundScheduler } from '#engine/kernel/background/scheduler'
import type { NodeEnvironment } from './environment.ts'
import type { HeapGoal } from './heap.ts'

export function createHeapJob(
  background: BackgroundScheduler,
  environment: Pick<NodeEnvironment, 'setHeapGoal'>,
): BackgroundJob {
  const name = 'tune the heap'
  let current: HeapGoal = 'shortPauses'
  const run = (): void => {
    const isLasting = background.isOverloaded && !background.postpones(name)
    const goal = isLasting ? 'throughput' : 'shortPauses'
    if (goal !== current) environment.setHeapGoal?.(goal)
    current = goal
  }
  return { name, everyMs: 1_000, run }
}
