// The backup commands that read the location from this machine and need no running cluster.

import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import { readTime } from '#proto/read'
import { exitCodes } from '../exit-codes.ts'
import { errorMessage, UsageError } from '../failure.ts'
import { jsonListOf, type MessageKind, type Output } from '../output.ts'

export interface SourceOptions {
  readonly location?: string
  readonly config?: string
  readonly identity?: string
}

export function listOffline(out: Output, kind: MessageKind, options: SourceOptions): Promise<void> {
  return failingAs('the backups were not listed', async () => {
    const { tools, source } = await openSource(options)
    const backups: object[] = []
    for (const id of await tools.listBackups(source)) {
      const backup = await tools.describeBackup(source, id)
      if (backup !== undefined) backups.push(backup)
    }
    await out.list(kind, [await jsonListOf(kind.message, backups)])
  })
}

export function verifyOffline(
  out: Output,
  backupId: string | undefined,
  options: SourceOptions & { readonly scratch?: string },
): Promise<void> {
  return failingAs('the backup was not verified', async () => {
    const opened = await openSource(options)
    const { tools, source, s3, identities } = opened
    const manifest = await tools.wholeBackup(source, backupId ?? (await newestId(opened)))
    const { backupId: id, clusterName, shards } = manifest
    const contents = await withScratch(options.scratch ?? tmpdir(), (scratch) => {
      out.note(`restoring backup/${id} into a scratch node in ${scratch}`)
      const say = (message: string): void => out.verbose(message)
      return tools.verifyByRestoring({ source, s3, manifest, identities, scratch, say })
    })
    // A reader without the right to write has verified the backup all the same.
    await tools.noteVerified(source, id, Date.now()).catch((error: unknown) => {
      out.note(`the verification was not recorded: ${errorMessage(error)}`)
    })
    if (await out.document({ backupId: id, clusterName, shards, ...contents })) return
    if (out.format === 'name') return out.line(`backup/${id}`)
    const states = Object.entries(contents.tasksByState).map(([state, n]) => `${n} ${state}`)
    out.line(`backup/${id} of cluster ${clusterName} restores whole`)
    out.line(`  shards:    ${shards} (${contents.rows} rows)`)
    out.line(`  tasks:     ${contents.tasks}${states.length > 0 ? ` (${states.join(', ')})` : ''}`)
    out.line(`  schedules: ${contents.schedules}`)
    out.line(`  queues:    ${contents.queues}`)
  })
}

export function restoreOffline(
  backupId: string,
  options: SourceOptions & { readonly config: string; readonly expireOverdue?: string },
): Promise<void> {
  const { expireOverdue } = options
  const expireUntilMs = expireOverdue === undefined ? undefined : sameTime(expireOverdue)
  return failingAs('the backup was not restored', async () => {
    const { loadConfig, restoreBackup } = await import('#engine')
    const { source, identities } = await openSource(options)
    const { clusterName, groups, rows } = await restoreBackup({
      ...{ location: source.location, backupId, identities, expireUntilMs },
      config: loadConfig(options.config, process.env),
      say: (message) => void process.stderr.write(`${message}\n`),
    })
    process.stdout.write(
      `backup/${backupId} restored for cluster ${clusterName}: ${groups.length} groups, ` +
        `${rows} rows; restore the other nodes, then start all of them\n`,
    )
  })
}

async function openSource(options: SourceOptions) {
  const { backupTools: tools, loadConfig } = await import('#engine')
  const config = options.config === undefined ? undefined : loadConfig(options.config, process.env)
  const given = options.location ?? config?.backup.location
  if (given === undefined) {
    const remedy = 'give --location, or --config with a file that sets backup.location'
    throw new UsageError(`no location is named: ${remedy}`, 'backups are read from there', remedy)
  }
  const location = /^[a-z\d]+:\/\//i.test(given) ? given : resolve(given)
  const problem = tools.locationProblem(location)
  if (problem !== undefined) throw new UsageError(`--location ${problem}`, 'it is none', problem)
  const s3 = config?.backup.s3 ?? { addressing: 'path' }
  const { identity } = options
  const identities = identity === undefined ? undefined : tools.readIdentities(identity)
  // What is restored holds secrets in task headers: keep other users out.
  process.umask(0o077)
  const source = tools.openBackupStore(location, s3)
  return { tools, source, s3, identities, clusterName: config?.cluster.name }
}

/** Of the configuration's cluster, if there is one. A damaged manifest is an error, not skipped. */
async function newestId(opened: Awaited<ReturnType<typeof openSource>>): Promise<string> {
  const { tools, source, clusterName } = opened
  for (const id of await tools.listBackups(source)) {
    const manifest = await tools.readManifest(source, id)
    if (manifest && manifest.clusterName === (clusterName ?? manifest.clusterName)) return id
  }
  const whose = clusterName === undefined ? '' : ` of cluster ${clusterName}`
  throw new Error(`there is no complete backup${whose} at ${source.location}`)
}

/** The directory holds decrypted data, so it is removed on a signal too. */
async function withScratch<T>(parent: string, use: (scratch: string) => Promise<T>): Promise<T> {
  const scratch = mkdtempSync(join(parent, 'schedd-verify-'))
  const remove = (): void => rmSync(scratch, { recursive: true, force: true, maxRetries: 3 })
  const interrupt = (): void => {
    remove()
    process.exit(exitCodes.interrupted)
  }
  const signals = ['SIGINT', 'SIGTERM', 'SIGHUP'] as const
  for (const signal of signals) process.on(signal, interrupt)
  try {
    return await use(scratch)
  } finally {
    remove()
    for (const signal of signals) process.off(signal, interrupt)
  }
}

async function failingAs(what: string, act: () => Promise<void>): Promise<void> {
  const { ConfigError } = await import('#engine')
  try {
    await act()
  } catch (error) {
    process.stderr.write(`schedctl: ${what}: ${errorMessage(error)}\n`)
    const isUsage = error instanceof ConfigError || error instanceof UsageError
    process.exitCode = isUsage ? exitCodes.usage : exitCodes.failed
  }
}

/** Accepts absolute times only: "now" would differ from node to node. */
function sameTime(text: string): number {
  const reading = readTime(text)
  if (reading.ok) return reading.value
  const why = 'every node of the new cluster needs the same time'
  throw new UsageError(`--expire-overdue: ${reading.wrong}`, why, reading.mend)
}
