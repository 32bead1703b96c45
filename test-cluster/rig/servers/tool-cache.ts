// The cache of downloaded test tools, which all of a user's checkouts share. An entry is either
// complete or absent, and only one process downloads it at a time. SCHEDD_FETCH=0 forbids
// downloads.

import { createHash } from 'node:crypto'
import { once } from 'node:events'
import { existsSync, mkdirSync, renameSync, rmSync } from 'node:fs'
import { createServer } from 'node:net'
import { homedir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import { MissingTool } from './missing-tool.ts'

export interface CacheEntry {
  /** The name to report if the tool is missing. */
  readonly tool: string
  /** Everything that the entry's content depends on. */
  readonly key: readonly string[]
  /** Creates and fills the folder, which is then moved into place. */
  readonly fetch: (folder: string) => Promise<void>
  /** Throws a {@link MissingTool} if this machine has nothing to fetch it with. */
  readonly checkFetcher: () => void
}

/** Options for a test that on a new machine first waits minutes for downloads or compilations. */
export const withColdCache = { timeout: 570_000 } as const

const lockRetryMs = 200
/** Failed downloads are remembered too, so that offline tests do not each wait for a timeout. */
const fetches = new Map<string, Promise<void>>()

export function cacheFolder(): string {
  const { SCHEDD_TOOL_CACHE, XDG_CACHE_HOME = join(homedir(), '.cache') } = process.env
  // Root's home folder is not readable by the users that some servers run as.
  const parent = process.getuid?.() === 0 ? '/var/cache' : XDG_CACHE_HOME
  return SCHEDD_TOOL_CACHE ?? join(parent, 'schedd-tools')
}

/** Returns the entry's folder, downloading it if necessary. Rejects with {@link MissingTool}. */
export async function fetchIntoCache(entry: CacheEntry): Promise<string> {
  const folder = join(cacheFolder(), `${entry.tool}-${shortHash(entry.key.join(' '))}`)
  if (existsSync(folder)) return folder
  entry.checkFetcher()
  if (process.env['SCHEDD_FETCH'] === '0') {
    throw new MissingTool(entry.tool, 'not on this machine, and SCHEDD_FETCH=0 forbids fetching it')
  }
  const fetched = fetches.get(folder) ?? withFolderLock(folder, () => fill(folder, entry))
  fetches.set(folder, fetched)
  await fetched
  return folder
}

async function fill(folder: string, { tool, fetch }: CacheEntry): Promise<void> {
  if (existsSync(folder)) return
  const partial = `${folder}.${process.pid}`
  try {
    mkdirSync(cacheFolder(), { recursive: true })
    await fetch(partial)
    renameSync(partial, folder)
  } catch (error) {
    const { stderr, message } = error as { stderr?: string; message: string }
    const why = (stderr || message).trim().split('\n').slice(-3).join(' ')
    // If the lock does not work on this system, the first process to finish wins.
    if (!existsSync(folder)) throw new MissingTool(tool, `fetching it failed: ${why}`)
  } finally {
    if (existsSync(partial)) rmSync(partial, { recursive: true })
  }
}

/**
 * Runs `work` under a cross-process lock for the folder. The lock is an abstract socket, so it is
 * released even if its process crashes. Only Linux has such sockets, and other systems run without
 * a lock.
 */
export async function withFolderLock(folder: string, work: () => Promise<void>): Promise<void> {
  const lock = createServer()
  const isTaken = (): Promise<boolean> =>
    once(lock.listen(`\0schedd-tools-${shortHash(folder)}`), 'listening').then(
      () => false,
      (error: NodeJS.ErrnoException) => error.code === 'EADDRINUSE',
    )
  while (await isTaken()) await delay(lockRetryMs)
  try {
    await work()
  } finally {
    lock.close()
  }
}

function shortHash(text: string): string {
  return createHash('sha256').update(text).digest('hex').slice(0, 8)
}
