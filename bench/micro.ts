// A micro benchmark measures one component in isolation, inside this process.

import type { Figure } from './distribution.ts'

export interface MicroBench {
  readonly name: string
  readonly summary: string
  /**
   * Runs the benchmark. `directory` is for temporary files, and `tasks` overrides the default
   * number of tasks.
   */
  run(directory: string, tasks: number | undefined): Promise<Figure[]>
}
