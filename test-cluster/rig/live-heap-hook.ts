// Tests preload this module into a node, with `--expose-gc`. On each SIGUSR2 it collects the main
// thread's garbage, and logs how much of the heap is still in use.

import { writeSync } from 'node:fs'
import { getHeapStatistics } from 'node:v8'

let number = 0

process.on('SIGUSR2', () => {
  globalThis.gc?.()
  number += 1
  const bytes = getHeapStatistics().used_heap_size
  writeSync(process.stderr.fd, `${JSON.stringify({ event: 'liveHeap', number, bytes })}\n`)
})
