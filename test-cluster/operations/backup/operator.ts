// Helpers with which backup tests act as an operator: they edit configurations, run schedctl and
// read metrics.

import assert from 'node:assert/strict'
import { execFile, spawnSync } from 'node:child_process'
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { TestContext } from 'node:test'
import { generateX25519Identity, identityToRecipient } from 'age-encryption'
import type { ClusterOptions, ProcessCluster } from '#cli/local-cluster'
import { temporaryDirectory } from '#engine/testing/solo-shard'
import type { SchedulerClient } from '#sdk'
import { compileCache } from '../../../cli/testing/compile-cache.ts'
import { clientFor, clusterFor, eventually } from '#test-cluster/rig/cluster-fixture'
import { runSchedctl } from '#test-cluster/rig/reused-schedctl'
import { MissingTool } from '#test-cluster/rig/servers/missing-tool'

const main = join(import.meta.dirname, '../../../cli/main.ts')
export const patiently = { timeoutMs: 90_000, everyMs: 500 } as const
/** A schedule whose next due time is half a year away, so that only its first backup is made. */
export const onlyOnce: { readonly every: string; readonly offset: string } = {
  every: '360d',
  offset: `${(Date.now() + 180 * 86_400_000) % (360 * 86_400_000)}ms`,
}

export async function schedctl(
  t: TestContext,
  ...args: string[]
): Promise<{ code: unknown; text: string }> {
  const { code, stdout, stderr } = await runSchedctl(t, args, {
    XDG_CONFIG_HOME: temporaryDirectory(t),
  })
  return { code, text: stderr + stdout }
}

export function schedctlWith(
  t: TestContext,
  input: string,
  args: readonly string[],
): Promise<{ code: unknown; text: string }> {
  const home = temporaryDirectory(t)
  const env = { ...compileCache, XDG_CONFIG_HOME: home }
  return new Promise((resolve) => {
    execFile(process.execPath, [main, ...args], { env }, (error, stdout, stderr) =>
      resolve({ code: error?.code ?? 0, text: stderr + stdout }),
    ).stdin?.end(input)
  })
}

/** Sets the `backup` section of every node's configuration. It takes effect at the next start. */
export function configure(cluster: ProcessCluster, backup: object): void {
  for (const { configPath } of cluster.processes) {
    const config = JSON.parse(readFileSync(configPath, 'utf8')) as object
    writeFileSync(configPath, JSON.stringify({ ...config, backup }))
  }
}

/** Sets the `backup` section of running nodes. */
export function reload(cluster: ProcessCluster, backup: object): void {
  configure(cluster, backup)
  for (const node of cluster.processes) node.signal('SIGHUP')
}

export async function startWith(t: TestContext, options: ClusterOptions, backup: object) {
  const cluster = await clusterFor(t, options)
  configure(cluster, backup)
  await cluster.start()
  return { cluster, client: clientFor(t, cluster, { deadlineMs: 60_000 }) }
}

export async function readBackupMetric(
  cluster: ProcessCluster,
  name: string,
  node = 1,
): Promise<number> {
  const page = await (await fetch(`http://${cluster.nodes[node - 1]?.admin}/metrics`)).text()
  return Number(new RegExp(`^schedd_backup_${name} (.*)$`, 'm').exec(page)?.[1])
}

/** Waits until a scheduled backup has succeeded after a time, and returns its own time. */
export function awaitScheduledBackup(
  cluster: ProcessCluster,
  afterMs = 0,
  node = 1,
): Promise<number> {
  const ask = async (): Promise<number | string> => {
    const ms = 1_000 * (await readBackupMetric(cluster, 'last_success_timestamp_seconds', node))
    return ms > afterMs ? ms : `the last was at ${ms}`
  }
  return eventually('a scheduled backup', ask, patiently)
}

/** Waits until the archive has everything that was acknowledged before this call. */
export async function awaitArchive(cluster: ProcessCluster): Promise<void> {
  const ms = Date.now()
  const ask = async (): Promise<true | string> => {
    const askedMs = Date.now()
    const ageMs = 1_000 * (await readBackupMetric(cluster, 'archive_age_seconds'))
    return askedMs - ageMs > ms || `it is ${ageMs} ms old`
  }
  await eventually('the archive has caught up', ask, patiently)
}

/** Returns a launcher that gives a node a private disk of 20 MiB at `path`. */
export async function mountPrivately(path: string): Promise<string[]> {
  const script = 'mount -t tmpfs -o size=20m own "$0" && exec "$@"'
  const args = ['--map-root-user', '--mount', 'sh', '-c', script, path]
  if (spawnSync('unshare', [...args, 'true']).status !== 0) {
    throw new MissingTool('namespaces', 'a file system can not be mounted here')
  }
  return ['unshare', ...args]
}

export async function createEncryptionKey(
  t: TestContext,
): Promise<{ recipient: string; flag: string[] }> {
  const file = join(temporaryDirectory(t), 'key')
  const identity = await generateX25519Identity()
  writeFileSync(file, `# a comment\n${identity}\n`)
  return { recipient: await identityToRecipient(identity), flag: ['--identity', file] }
}

/** Waits for an operation to end. Returns its error message, or '' if it succeeded. */
export async function awaitOperation(client: SchedulerClient, operationId = ''): Promise<string> {
  for (;;) {
    const { operation } = await client.call('WaitOperation', { operationId })
    if (operation?.state === 'OPERATION_STATE_SUCCEEDED') return ''
    if (operation?.state === 'OPERATION_STATE_FAILED') return operation.error?.message ?? 'failed'
  }
}

export async function backUp(client: SchedulerClient, location: string): Promise<string> {
  const { operation, backup } = await client.call('CreateBackup', { location })
  assert.equal(await awaitOperation(client, operation?.operationId), '')
  return backup?.backupId ?? ''
}
