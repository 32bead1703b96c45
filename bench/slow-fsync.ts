// Imitates a cloud's network disk, by preloading slow-fsync.c into the processes that a benchmark
// starts. Nodes, Redis and PostgreSQL all inherit it from this process's environment.

import { execFileSync } from 'node:child_process'
import { chmodSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'

export const syncDelayMs = 2

let counterFile: string | undefined

/** Delays the syncs of every process that is started from now on. It needs a C compiler. */
export function delaySyncs(): void {
  const folder = mkdtempSync(join(tmpdir(), 'schedd-slow-fsync-'))
  process.once('exit', () => rmSync(folder, { recursive: true, force: true }))
  const library = join(folder, 'slow-fsync.so')
  counterFile = join(folder, 'count')
  writeFileSync(counterFile, Buffer.alloc(8))
  const source = join(import.meta.dirname, 'slow-fsync.c')
  const macros = [`-DDELAY_US=${syncDelayMs * 1_000}`, `-DCOUNTER_FILE="${counterFile}"`]
  execFileSync('cc', ['-O2', '-shared', '-fPIC', ...macros, '-o', library, source, '-ldl'])
  // PostgreSQL may run as another user.
  for (const path of [folder, library]) chmodSync(path, 0o755)
  chmodSync(counterFile, 0o666)
  process.env['LD_PRELOAD'] = `${library} ${process.env['LD_PRELOAD'] ?? ''}`.trim()
}

/** Returns how many syncs all processes have delayed so far, or NaN if syncs are not delayed. */
export function countDelayedSyncs(): number {
  if (counterFile === undefined) return Number.NaN
  return Number(readFileSync(counterFile).readBigUInt64LE())
}
