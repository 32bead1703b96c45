// Helpers with which backup tests act as an operator: they edit configurations, run schedctl and
// read metrics.

import assert from 'node:assert/strict'
import { execFile } from 'node:child_process'
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { TestContext } from 'node:test'
import { generateX25519Identity, identityToRecipient } from 'age-encryption'
import type { ClusterOptions, ProcessCluster } from '#cli/local-cluster'
import { temporaryDirectory } from '#engine/testing/solo-shard'
import type { SchedulerClient } from '#sdk'
import { compileCache } from '../../cli/testing/compile-cache.ts'
import { clientFor, clusterFor } from '../rig/cluster-fixture.ts'

const main = join(import.meta.dirname, '../../cli/main.ts')
export const patiently = { timeoutMs: 90_000, everyMs: 200 } as const

export function schedctl(
  t: TestContext,
  ...args: string[]
): Promise<{ code: unknown; text: string }> {
  return schedctlWith(t, '', args)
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
