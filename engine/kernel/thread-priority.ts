// Lets the main thread run before the process's other busy threads. Calls and Raft need the main
// thread. When a peak begins, it competes for the cores with the webhook thread and with V8's
// compilers, and on a small machine 25 ms of its work then took over 100 ms.
//
// A lower priority costs nothing while a core is free. Only Linux has a priority for each thread.
// The threads that write the log keep theirs, because every call waits for them.

import { readdirSync, readFileSync } from 'node:fs'
import { getPriority, setPriority } from 'node:os'

/** Ten steps of niceness give a thread about a tenth of the main thread's share of a busy core. */
export const nicenessSteps = 10
const nicenessMax = 19
const threadsFolder = '/proc/self/task'

/** Lowers the priority of the calling thread. */
export function lowerOwnPriority(): void {
  ifPossible(() => setPriority(lowNiceness()))
}

/** Lowers the priority of the threads on which V8 compiles code and marks live objects. */
export function lowerPriorityOfV8Helpers(): void {
  ifPossible(() => {
    for (const id of readdirSync(threadsFolder)) {
      const name = readFileSync(`${threadsFolder}/${id}/comm`, 'latin1').trim()
      if (name === 'V8Worker') setPriority(Number(id), lowNiceness())
    }
  })
}

/** The main thread's id is the process id. */
function lowNiceness(): number {
  return Math.min(getPriority(process.pid) + nicenessSteps, nicenessMax)
}

function ifPossible(change: () => void): void {
  if (process.platform !== 'linux') return
  try {
    change()
  } catch {
    // A sandbox may refuse the calls. A node works at any priority.
  }
}
