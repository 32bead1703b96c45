// Mutants of the Node worker's job processes.

import type { Mutant } from './mutant.ts'

export const jobProcessMutants: readonly Mutant[] = [
  {
    id: 'task-waits-for-a-process',
    rule: 'PROCESS-1',
    file: 'sdk/processes/process-pool.ts',
    find: 'if (!one.isIdle) continue',
    replace: 'if (!one.isIdle) return',
    effect: 'a task times out behind a running batch, without having begun',
  },
  {
    id: 'outcome-before-the-kill',
    rule: 'PROCESS-2',
    file: 'sdk/processes/process-handle.ts',
    find: "if (cause === 'WORKER_STOPPED') return",
    replace: "if (cause === 'WORKER_STOPPED') return; running.settle({ failed: {} })",
    effect: 'a retry begins while the job that timed out still computes',
  },
  {
    id: 'orphans-live-on',
    rule: 'PROCESS-3',
    file: 'sdk/processes/process-handle.ts',
    find: 'guard.add(pid)',
    replace: '',
    effect: 'a blocked job goes on after its worker was killed, beside its retry',
  },
  {
    id: 'new-code-gets-tasks',
    rule: 'PROCESS-4',
    file: 'sdk/jobs/pool-processes.ts',
    find: 'code === this.#code || !this.#comparesCode',
    replace: 'true',
    effect: 'a worker runs a newly deployed version under its old revision',
  },
]
