// Starts a single node with its clock set to a given date, on a data directory that persists
// between starts.

import { execFile } from 'node:child_process'
import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { promisify } from 'node:util'
import { ProcessCluster } from '#cli/local-cluster'
import { compileCache } from '../../cli/testing/compile-cache.ts'
import { configure } from '../operations/backup/operator.ts'

const hook = join(import.meta.dirname, './clock-hook.ts')
const schedctl = join(import.meta.dirname, '../../cli/main.ts')

export interface NodeAtOptions {
  /** The folder for the node's data and the key that encrypts its secrets. */
  readonly directory: string
  /** The time on the node's clock when it starts. */
  readonly atMs: number
  /** The source folder of another version to run. The default is the current code. */
  readonly program?: string
  /** The cluster's name. A restored cluster needs another one than the recorded one. */
  readonly name?: string
  /** The section `backup` of its configuration. */
  readonly backup?: object
  /** Before the start, this version restores the node's data from the location of `backup`. */
  readonly restoresFirst?: boolean
}

export interface NodeAt {
  readonly cluster: ProcessCluster
  /** The address of the node's REST API. */
  readonly address: string
  /** Returns the time on the node's clock. */
  readonly nowMs: () => number
}

export const shardCount = 2

/** A made-up root key. A cluster without one cannot have API keys. */
export const rootKey: string = 'for-tests-only'.repeat(3)

export async function startNodeAt(options: NodeAtOptions): Promise<NodeAt> {
  const { directory, atMs, program, backup } = options
  const aheadMs = Math.round(atMs - Date.now())
  const execArguments = ['--import', pathToFileURL(hook).href]
  const env = { SCHEDD_TEST_CLOCK_AHEAD_MS: String(aheadMs) }
  const cluster = await ProcessCluster.create({
    nodes: 1,
    shards: shardCount,
    directory,
    name: options.name ?? 'released',
    access: { rootKeyFile: writeRootKey(directory) },
    execArguments,
    env,
    ...(program === undefined ? {} : { of: () => ({ program: () => program }) }),
  })
  if (backup !== undefined) configure(cluster, backup)
  if (options.restoresFirst === true) {
    const args = [
      ...execArguments,
      schedctl,
      'backup',
      'restore',
      '-c',
      cluster.process(1).configPath,
    ]
    await promisify(execFile)(process.execPath, args, {
      env: { ...env, ...compileCache, XDG_CONFIG_HOME: directory },
    })
  }
  await cluster.start()
  return { cluster, address: cluster.nodes[0]?.admin ?? '', nowMs: () => Date.now() + aheadMs }
}

/** Writes the root key to a file and returns the file's path. */
export function writeRootKey(directory: string): string {
  const path = join(directory, 'root.key')
  mkdirSync(directory, { recursive: true })
  writeFileSync(path, rootKey)
  return path
}
