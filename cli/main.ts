// The entry point of `schedctl` and of `schedd`, which is `schedctl serve`. Runs on import, and
// prepares the process before the commands are loaded.

import { enableCompileCache } from 'node:module'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'

// The compile cache reduces `schedctl --version` from 200 ms to 70 ms. Cached code is executed, so
// it is stored in the user's own directory, never in the shared temporary one.
const { XDG_CACHE_HOME: cacheHome, HOME: home } = process.env
if (cacheHome) enableCompileCache(join(cacheHome, 'schedctl'))
else if (home) enableCompileCache(join(home, '.cache', 'schedctl'))

// A node replaces its process at the start. Doing that here saves loading the commands twice.
if (process.argv[2] === 'serve')
  (await import('./process/malloc-tuning.ts')).restartWithTunedMalloc()

// A closed pipe (`schedctl task list | head`) is not an error.
for (const stream of [process.stdout, process.stderr]) {
  stream.on('error', (error: NodeJS.ErrnoException) => {
    if (error.code === 'EPIPE') process.exit(0)
    throw error
  })
}

const { runProgram } = await loadProgram()
await runProgram()

/** The test runner bundles the sources of its own checkout, so that processes start faster. */
async function loadProgram(): Promise<{ runProgram: () => Promise<void> }> {
  const bundle = process.env['SCHEDD_TEST_BUNDLE'] ?? ''
  const isOurs = bundle.startsWith(join(import.meta.dirname, '..', 'node_modules', '.cache'))
  return isOurs ? await import(pathToFileURL(bundle).href) : await import('./program.ts')
}
