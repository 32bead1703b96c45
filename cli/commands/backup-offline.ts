// Listing and verifying backups from this machine, without a running cluster.

import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import { exitCodes } from '../process/exit-codes.ts'
import { errorMessage, UsageError } from '../process/failure.ts'
import { toProtoJsonList, type MessageKind, type Output } from '../output/output.ts'

export interface SourceOptions {
  readonly location?: string
  readonly config?: string
  readonly identity?: string
}

export function listOffline(out: Output, kind: MessageKind, options: SourceOptions): Promise<void> {
  return runAndReportFailure('the backups were not listed', async () => {
    const { tools, source } = await openSource(options)
    const backups: object[] = []
    for (const id of await tools.listBackups(source)) {
      const backup = await tools.describeBackup(source, id)
      if (backup !== undefined) backups.push(backup)
      else out.note(`backup/${id} is left out: it is empty, damaged or can not be read`)
    }
    await out.list(kind, [await toProtoJsonList(kind.message, backups)])
  })
}

export function verifyOffline(
  out: Output,
  backupId: string | undefined,
  options: SourceOptions & { readonly scratch?: string },
): Promise<void> {
  return runAndReportFailure('the backup was not verified', async () => {
    const opened = await openSource(options)
    const { tools, source, s3, identities, config } = opened
    const manifest = await tools.readCompleteManifest(
      source,
      backupId ?? (await findNewestBackupId(opened)),
    )
    const { backupId: id, clusterName, shards } = manifest
    const contents = await withScratch(options, (scratch) => {
      out.note(`restoring backup/${id} into a scratch node in ${scratch}`)
      const secrets = config?.secrets
      const say = (message: string): void => out.verbose(message)
      return tools.verifyByRestoring({ source, s3, secrets, manifest, identities, scratch, say })
    })
    // The user may only have read access to the location. The verification has still succeeded.
    await tools.noteVerified(source, id, Date.now()).catch((error: unknown) => {
      out.note(`the verification was not recorded: ${errorMessage(error)}`)
    })
    if (contents.uncheckedKeys.length > 0) {
      const keys = contents.uncheckedKeys.join(' and ')
      out.note(`its secrets need the key ${keys}; give --config to check that you have it`)
    }
    if (await out.printDocument({ backupId: id, clusterName, shards, ...contents })) return
    if (out.format === 'name') return out.line(`backup/${id}`)
    const states = Object.entries(contents.tasksByState).map(([state, n]) => `${n} ${state}`)
    out.line(`backup/${id} of cluster ${clusterName} restores whole`)
    out.line(`  shards:    ${shards} (${contents.rows} rows)`)
    out.line(`  tasks:     ${contents.tasks}${states.length > 0 ? ` (${states.join(', ')})` : ''}`)
    out.line(`  schedules: ${contents.schedules}`)
    out.line(`  queues:    ${contents.queues}`)
    const { archive } = contents
    if (archive === undefined) return
    const isPostdated = tools.isInFuture(Date.parse(archive.completeTime), Date.now())
    const until = isPostdated ? 'an unknown time, because a clock is wrong' : archive.completeTime
    out.line(`  archive:   ${archive.entries} entries, until ${until}`)
    out.line('Tasks, schedules and queues are counted as of the backup, without its archive.')
  })
}

export async function openSource(options: SourceOptions) {
  const { backupTools: tools, loadConfig } = await import('#engine')
  const config = options.config === undefined ? undefined : loadConfig(options.config, process.env)
  const given = options.location ?? config?.backup.location
  if (given === undefined) {
    const remedy = 'give --location, or --config with a file that sets backup.location'
    throw new UsageError(`no location is named: ${remedy}`, 'backups are read from there', remedy)
  }
  const location = /^[a-z\d]+:\/\//i.test(given) ? given : resolve(given)
  const problem = tools.locationProblem(location)
  if (problem !== undefined)
    throw new UsageError(`--location ${problem}`, 'it is not a valid backup location', problem)
  if (config === undefined) assertEnvironmentNamesServer(location)
  const s3 = config?.backup.s3 ?? { addressing: 'path' }
  const { identity } = options
  const identities = identity === undefined ? undefined : tools.readIdentities(identity)
  // Restored task headers may contain secrets, so other users must not be able to read the files.
  process.umask(0o077)
  const source = tools.openBackupStore(location, s3)
  return { tools, source, s3, identities, config }
}

/**
 * Without a configuration, only the environment can name the S3 server. The S3 client's own error
 * would ask for a setting that the nodes already have, instead of for the missing option.
 */
function assertEnvironmentNamesServer(location: string): void {
  const { AWS_ENDPOINT_URL_S3, AWS_ENDPOINT_URL } = process.env
  if (!location.startsWith('s3:') || AWS_ENDPOINT_URL_S3 || AWS_ENDPOINT_URL) return
  throw new UsageError(
    `no S3 server is named for ${location}`,
    'this command reads the bucket itself, so it needs the S3 settings',
    'give --config /etc/schedd/schedd.yaml, or set AWS_ENDPOINT_URL and the other AWS_* variables',
  )
}

/**
 * Finds the newest complete backup (BACKUP-22). If a configuration was given, only the backups of
 * its cluster count. It throws if the manifest with the latest date is damaged, or if the newest
 * backup is in doubt (BACKUP-32).
 */
async function findNewestBackupId(opened: Awaited<ReturnType<typeof openSource>>): Promise<string> {
  const { tools, source, config } = opened
  const clusterName = config?.cluster.name
  const all = await tools.listCandidates(source, { fromCluster: clusterName })
  const newest = all.find((one) => one.clusterName === (clusterName ?? one.clusterName))
  if (newest !== undefined) {
    const own = all.filter((one) => one.clusterName === newest.clusterName)
    const howToChoose = 'Give its id as the argument, with --offline or --config'
    const doubt = await tools.explainRivalBackup(source, own, Date.now(), howToChoose)
    if (doubt !== undefined) throw new Error(doubt)
    return newest.backupId
  }
  const others = new Set(all.map((one) => one.clusterName))
  const whose = clusterName === undefined ? '' : ` of cluster ${clusterName}`
  const hint = others.size > 0 ? `; give an id to verify one of ${[...others].join(' or ')}` : ''
  throw new Error(`there is no complete backup${whose} at ${source.location}${hint}`)
}

/**
 * Calls `use` with a new directory inside --scratch, and removes it afterwards. The directory holds
 * decrypted data, so it is also removed if a signal ends the process.
 */
export async function withScratch<T>(
  { scratch: parent = tmpdir() }: { readonly scratch?: string | undefined },
  use: (scratch: string) => Promise<T>,
): Promise<T> {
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

export async function runAndReportFailure(what: string, act: () => Promise<void>): Promise<void> {
  const { ConfigError } = await import('#engine')
  try {
    await act()
  } catch (error) {
    process.stderr.write(`schedctl: ${what}: ${errorMessage(error)}\n`)
    const isUsage = error instanceof ConfigError || error instanceof UsageError
    process.exitCode = isUsage ? exitCodes.usage : exitCodes.failed
  }
}
