// The entry point of `schedctl` and of `schedd`, which is `schedctl serve`. Runs on import, and
// prepares the process before the commands are loaded.

import { enableCompileCache, getCompileCacheDir } from 'node:module'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { findCacheFolder } from './process/cache-folder.ts'

const userCache = findCacheFolder(process.env)
if (userCache !== undefined) enableCompileCache(userCache)

// A node replaces its process at the start. Doing that here saves loading the commands twice.
if (process.argv[2] === 'serve') {
  const { restartWithTunedMalloc } = await import('./process/malloc-tuning.ts')
  restartWithTunedMalloc()
  const { handleSignalsDuringStart } = await import('./process/start-signals.ts')
  handleSignalsDuringStart()
}

// A closed pipe (`schedctl task list | head`) is not an error.
for (const stream of [process.stdout, process.stderr]) {
  stream.on('error', (error: NodeJS.ErrnoException) => {
    if (error.code === 'EPIPE') process.exit(0)
    throw error
  })
}

// The test runner bundles the sources of its own checkout, so that processes start faster.
const testBundle = process.env['SCHEDD_TEST_BUNDLE'] ?? ''
const isTested = testBundle.startsWith(join(import.meta.dirname, '..', 'node_modules', '.cache'))
const isBuilt = import.meta.filename.endsWith('.js')

// A node does not use the bundle of the build, or it would keep a second copy of its libraries.
if (isBuilt && process.argv[2] !== 'serve') await runBuiltBundle()
else await (await loadProgram()).runProgram()

interface Program {
  readonly runProgram: () => Promise<string>
}

async function loadProgram(): Promise<Program> {
  return isTested ? await import(pathToFileURL(testBundle).href) : await import('./program.ts')
}

async function runBuiltBundle(): Promise<void> {
  const { CachedScript } = await import('./process/cached-script.ts')
  const cacheFolder = getCompileCacheDir()
  const file = join(import.meta.dirname, 'commands.cjs')
  const script = new CachedScript(file, cacheFolder && join(cacheFolder, 'commands'))
  const command = await (script.exports as Program).runProgram()
  // A command that has failed may have used only a small part of its code.
  script.remember(process.exitCode ? `${command} (failed)` : command)
}
