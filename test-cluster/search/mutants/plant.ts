// Applies a mutant (a deliberate bug) to the source text of its file.
//   MUTANT-2. A mutant whose text does not occur exactly once is stale, and using it fails until it
//       is updated.

import type { Mutant } from './mutant.ts'

export function plant({ id, file, find, replace }: Mutant, text: string): string {
  const parts = text.split(find)
  if (parts.length !== 2) {
    throw new Error(`mutant ${id} is stale: its text stands ${parts.length - 1} times in ${file}`)
  }
  return parts.join(replace)
}
