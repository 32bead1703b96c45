// Turns the backup options of `schedd init` into settings, and checks a backup location before a
// new cluster relies on it.

import * as fs from 'node:fs'
import { resolve } from 'node:path'
import { backupTools, type NodeConfig, setupTools } from '#engine'
import type { Output } from '../output/output.ts'
import { errorMessage, UsageError } from '../process/failure.ts'
import { type MachineFiles, readProtectedFile } from './machine-files.ts'
import type { FileTexts, Settings } from './named-files.ts'
import type { InitOptions } from './options.ts'
import { explainNoWrites } from './service-access.ts'

const { backupFileNames } = setupTools

type Environment = Readonly<Record<string, string | undefined>>
type BackupConfig = NodeConfig['backup']

/** A `backup` section without its file names, and the contents of those files. */
export interface BackupPlan {
  readonly backup: Settings
  readonly files: FileTexts
}

export const isBucket = (location: string): boolean => location.startsWith('s3:')

export const resolveLocation = (given: string): string =>
  /^[a-z\d]+:/i.test(given) ? given : resolve(given)

/**
 * A bucket is run by others, and is often readable by more people than the nodes are. A directory is
 * protected like the data directory, which is not encrypted either.
 */
export const encryptsBackups = ({ backup = '', encryptBackups }: InitOptions): boolean =>
  encryptBackups ?? isBucket(backup)

/** Returns undefined if no backups were asked for. */
export function planBackups(options: InitOptions, env: Environment): BackupPlan | undefined {
  const { backupEvery, encryptBackups, s3SecretFile, s3Authority } = options
  const s3 = {
    endpoint: options.s3Endpoint,
    region: options.s3Region,
    accessKeyId: options.s3AccessKeyId,
    nodeRole: options.s3NodeRole,
    roleArn: options.s3RoleArn,
    externalId: options.s3ExternalId,
  }
  const hasS3Option = [...Object.values(s3), s3SecretFile, s3Authority].some(
    (value) => value !== undefined,
  )
  if (hasS3Option && !isBucket(options.backup ?? '')) {
    const remedy = 'give --backup s3://BUCKET/PREFIX, or leave them out'
    throw new UsageError('the --s3 options have no effect', 'no bucket is named', remedy)
  }
  if (options.backup === undefined) {
    if (backupEvery === undefined && encryptBackups === undefined) return undefined
    const what = '--backup-every and --encrypt-backups have no effect'
    throw new UsageError(what, 'no backup location is named', 'give --backup, or leave them out')
  }
  const location = resolveLocation(options.backup)
  const backup = {
    location,
    every: backupEvery ?? '6h',
    continuous: true,
    keepLast: 8,
    keepDays: 14,
  }
  if (!isBucket(location)) return { backup, files: {} }
  const files = {
    ...(s3SecretFile && { [backupFileNames.s3Secret]: readProtectedFile(s3SecretFile) }),
    ...(s3Authority && { [backupFileNames.s3Authority]: readProtectedFile(s3Authority) }),
  }
  const plan = adoptS3Variables({ backup: { ...backup, s3 }, files }, env)
  const { endpoint, accessKeyId } = plan.backup['s3'] as Settings
  const hasKey = accessKeyId && backupFileNames.s3Secret in plan.files
  if (endpoint && (hasKey || s3.nodeRole)) return plan
  throw new UsageError(
    `${location} needs a server and an access key or role`,
    'the service sees neither the variables of this shell nor temporary credentials',
    'give --s3-endpoint, --s3-access-key-id and --s3-secret-file; --s3-node-role needs no key',
  )
}

/**
 * Fills in the S3 settings that a node would take from its environment, so that they also hold on a
 * machine without those variables. Temporary credentials are left out, because they expire.
 */
export function adoptS3Variables({ backup, files }: BackupPlan, env: Environment): BackupPlan {
  const given = (backup['s3'] ?? {}) as Settings
  const secret = env['AWS_SESSION_TOKEN'] ? '' : env['AWS_SECRET_ACCESS_KEY']
  const takesKey = Boolean(secret) && !given['nodeRole'] && !(backupFileNames.s3Secret in files)
  const hasRole = given['nodeRole'] || given['roleArn']
  const s3 = {
    ...given,
    endpoint: given['endpoint'] ?? (env['AWS_ENDPOINT_URL_S3'] || env['AWS_ENDPOINT_URL']),
    region: given['region'] ?? (env['AWS_REGION'] || env['AWS_DEFAULT_REGION']),
    accessKeyId: given['accessKeyId'] ?? (takesKey ? env['AWS_ACCESS_KEY_ID'] : undefined),
    stsEndpoint: given['stsEndpoint'] ?? (hasRole && env['AWS_ENDPOINT_URL_STS']),
  }
  return {
    backup: { ...backup, s3: Object.fromEntries(Object.entries(s3).filter(([, value]) => value)) },
    files: { ...files, ...(takesKey && { [backupFileNames.s3Secret]: `${secret}\n` }) },
  }
}

export type FoundBackup = backupTools.Manifest

/** Lists the complete backups at the location, newest first. Throws if it cannot be read. */
export async function findBackups({ location = '', s3 }: BackupConfig): Promise<FoundBackup[]> {
  try {
    const store = backupTools.openBackupStore(location, s3)
    const found: FoundBackup[] = []
    for (const id of await backupTools.listBackups(store)) {
      // A restore reports a damaged manifest if it needs that backup.
      const manifest = await backupTools.readManifest(store, id).catch(() => undefined)
      if (manifest) found.push(manifest)
    }
    return await backupTools.orderBackups(store, found, Date.now())
  } catch (error) {
    const remedy = isBucket(location)
      ? 'create the bucket, or correct the S3 settings'
      : 'mount or create the directory, at the same path on every machine'
    throw new UsageError(`${location} can not be read`, errorMessage(error), remedy)
  }
}

/**
 * Gives an empty backup directory to the service's user. It warns if the service cannot write
 * there, or if the backups would be lost together with the data. Returns false if they will fail.
 */
export async function prepareBackupDirectory(
  out: Output,
  files: MachineFiles,
  { node: { dataDirectory }, backup: { location } }: NodeConfig,
): Promise<boolean> {
  if (location === undefined || isBucket(location)) return true
  if (files.user !== undefined) adoptIfEmpty(location, files.user)
  const obstacle = explainNoWrites(files, location)
  if (obstacle !== undefined)
    out.note(`warning: backups fail until this machine can write to ${location}: ${obstacle}`)
  if (await setupTools.areOnOneFileSystem(location, dataDirectory)) {
    out.note(
      `warning: ${location} is on the same file system as ${dataDirectory}, so the backups are ` +
        'lost with that disk; if a share belongs there, it is not mounted',
    )
  }
  return obstacle === undefined
}

/** A missing directory is never created, because it may be a share that is not mounted. */
function adoptIfEmpty(location: string, user: NonNullable<MachineFiles['user']>): void {
  try {
    const { uid, gid, mode } = fs.statSync(location)
    const isShared = (mode & 0o002) !== 0 || (gid === user.gid && (mode & 0o020) !== 0)
    if (uid === 0 && !isShared && fs.readdirSync(location).every((name) => name === 'lost+found'))
      fs.chownSync(location, user.uid, user.gid)
  } catch {
    // The caller then finds out what this means for the service.
  }
}
