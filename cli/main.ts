// The entry point of `schedctl` and of `schedd`, which is `schedctl serve`. Runs on import, and
// prepares the process before the commands are loaded.

import { enableCompileCache } from 'node:module'
import { join } from 'node:path'

// The compile cache reduces `schedctl --version` from 200 ms to 70 ms. Cached code is executed, so
// it is stored in the user's own directory, never in the shared temporary one.
const { XDG_CACHE_HOME: cacheHome, HOME: home } = process.env
if (cacheHome) enableCompileCache(join(cacheHome, 'schedctl'))
else if (home) enableCompileCache(join(home, '.cache', 'schedctl'))

// A closed pipe (`schedctl task list | head`) is not an error.
for (const stream of [process.stdout, process.stderr]) {
  stream.on('error', (error: NodeJS.ErrnoException) => {
    if (error.code === 'EPIPE') process.exit(0)
    throw error
  })
}

const { runProgram } = await import('./program.ts')
await runProgram()
