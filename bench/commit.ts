// Names the code that a report is about.

import { spawnSync } from 'node:child_process'

/** Returns the commit that is being measured, with `+` appended if the working tree has changes. */
export function describeCommit(): string {
  const options = { cwd: import.meta.dirname, encoding: 'utf8' } as const
  const asked = spawnSync('git', ['describe', '--always', '--dirty=+', '--exclude=*'], options)
  return asked.status === 0 ? asked.stdout.trim() : 'unknown'
}
