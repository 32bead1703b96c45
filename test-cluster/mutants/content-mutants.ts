// Mutants that let a task complete although its present content was dropped as a repeat.

import type { Mutant } from './mutant.ts'

export const contentMutants: readonly Mutant[] = [
  {
    id: 'debounce-reuses-key',
    rule: 'CONTENT-1',
    file: 'engine/machine/tasks/revisions.ts',
    find: 'return mayKeyBeUsed(task) || mayHaveRunBeforeRestore(state, task)',
    replace: 'return false',
    effect: 'a receiver drops the last debounced edit as a repeat',
  },
  {
    id: 'revision-keeps-deduplication-id',
    rule: 'CONTENT-2',
    file: 'engine/dispatch/executors/build-attempt.ts',
    find: 'const revision = task.extra?.revision',
    replace: 'const revision = undefined as { index: number } | undefined',
    effect: 'a broker drops a corrected message as a repeat',
  },
]
