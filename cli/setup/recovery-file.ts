// The recovery file holds everything that `schedd restore` needs besides the backups: the cluster's
// shared settings, the files that they name, the service's environment, and the private keys of
// encrypted backups. It names no machines, so the same file serves for any.
//   SETUP-3. Writing a recovery file loses no key. An earlier file at that path is kept under
//       another name, unless the new one is of the same cluster and has all of its keys.

import { chmodSync, existsSync, renameSync } from 'node:fs'
import { dirname, resolve } from 'node:path'
import { parseEnv } from 'node:util'
import { Document, parse } from 'yaml'
import { z } from 'zod'
import { defined } from '#base/assert'
import { backupTools, type NodeConfig, setupTools } from '#engine'
import type { Output } from '../output/output.ts'
import { errorMessage, UsageError } from '../process/failure.ts'
import { adoptS3Variables, isBucket } from './backup-location.ts'
import { MachineFiles, readProtectedFile, writeWholeFile } from './machine-files.ts'
import { detachFiles, isClusterKey, type Settings } from './named-files.ts'
import { readEnvironment } from './service-environment.ts'

const { keyFileNames } = setupTools

export const { recoveryFileName } = setupTools

const heading = [
  ' The recovery file of a schedd cluster: "schedd restore FILE" rebuilds it from its backups.',
  ' It holds all keys of the cluster. Keep it secret, away from the machines and from the backups.',
  ' After a change of settings or keys, "schedd recovery-file" writes it again.',
].join('\n')

// The field `end` comes last, so that a truncated copy is refused.
const recoverySchema = z.object({
  recoveryFormat: z.literal(1),
  // A YAML tool that rewrites the file may spell the time with a space and an offset.
  writtenTime: z.coerce.date().transform((time) => time.toISOString()),
  settings: z.looseObject({ cluster: z.looseObject({ name: z.string() }) }),
  backupIdentities: z.array(z.string()),
  files: z
    .record(z.string(), z.string())
    .refine((files) => keyFileNames.authority in files && keyFileNames.rootKey in files),
  end: z.literal(true),
})

export type Recovery = z.infer<typeof recoverySchema>

/** Returns undefined unless the text is a whole recovery file. */
function parseRecovery(text: string): Recovery | undefined {
  try {
    return recoverySchema.parse(parse(text, { logLevel: 'error' }))
  } catch {
    // The parser's message is dropped, because it would quote the keys.
    return undefined
  }
}

export function readRecoveryFile(path: string): Recovery {
  const recovery = parseRecovery(readProtectedFile(path))
  if (recovery !== undefined) return recovery
  throw new UsageError(
    `${path} is not a whole recovery file`,
    'it is something else, was cut off or edited wrongly, or is from a newer version',
    `give the ${recoveryFileName} that "schedd init" or "schedd recovery-file" wrote`,
  )
}

/** Reads the private backup keys from a recovery file, or from a file that age-keygen wrote. */
export function readBackupIdentities(path: string | undefined): string[] {
  if (path === undefined) return []
  try {
    return backupTools.readIdentities(path)
  } catch (error) {
    throw new UsageError('--identity gives no backup key', errorMessage(error), 'correct it')
  }
}

/** Builds the recovery file's contents from a node's settings, as written and as parsed. */
export function buildRecovery(
  machine: MachineFiles,
  { written, config }: { readonly written: object; readonly config: NodeConfig },
  identities: readonly string[],
): Recovery {
  const document = new Document(written, { aliasDuplicateObjects: false })
  const local = ['node', 'cluster.nodes', 'cluster.addressesFrom', 'client', 'admin.listenHost']
  for (const path of local.map((setting) => setting.split('.'))) {
    if (document.hasIn(path)) document.deleteIn(path)
  }
  let { settings, files } = detachFiles(document.toJS() as Settings, config)
  if (isBucket(config.backup.location ?? '') && machine.has('environment')) {
    const env = parseEnv(readProtectedFile(machine.pathOf('environment')))
    const plan = adoptS3Variables({ backup: settings['backup'] as Settings, files }, env)
    settings = { ...settings, backup: plan.backup }
    files = plan.files
  }
  return recoverySchema.parse({
    recoveryFormat: 1,
    writtenTime: new Date().toISOString(),
    settings,
    backupIdentities: [...new Set(identities)],
    files: { ...files, ...readEnvironment(machine) },
    end: true,
  })
}

/** Writes the file so that only its owner can read it, and keeps an earlier one (SETUP-3). */
export function writeRecoveryFile(out: Output, path: string, recovery: Recovery): void {
  const earlier = existsSync(path) ? readRecoveryFile(path) : undefined
  if (earlier !== undefined && !supersedes(recovery, earlier)) {
    const kept = `${path}.${earlier.writtenTime.replaceAll(/[-:]/g, '')}`
    renameSync(path, kept)
    out.note(`the earlier recovery file has other keys or another cluster, and is now ${kept}`)
  }
  const document = new Document(recovery, { aliasDuplicateObjects: false })
  document.commentBefore = heading
  writeWholeFile(path, document.toString({ lineWidth: 0 }))
}

/** Tells this machine's nodes which settings and keys the new recovery file has. */
export function stampRecoveryFile(config: NodeConfig): void {
  const stamp = setupTools.buildRecoveryStamp(config, Date.now())
  const rootKeyFile = defined(config.access?.rootKeyFile, 'a recovery file has the root key')
  const path = resolve(dirname(rootKeyFile), setupTools.recoveryStampName)
  writeWholeFile(path, `${JSON.stringify(stamp)}\n`, (temporary) => chmodSync(temporary, 0o644))
}

function supersedes(recovery: Recovery, earlier: Recovery): boolean {
  const listKeys = ({ files, backupIdentities }: Recovery): string[] => [
    ...Object.entries(files).flatMap(([name, text]) => (isClusterKey(name) ? [text.trim()] : [])),
    ...backupIdentities,
  ]
  const keys = listKeys(recovery)
  const isSameCluster = recovery.settings.cluster.name === earlier.settings.cluster.name
  return isSameCluster && listKeys(earlier).every((key) => keys.includes(key))
}

interface RewriteOptions {
  readonly directory: string
  readonly identity?: string
  readonly withoutIdentity?: boolean
}

/** Implements `schedd recovery-file`. */
export async function rewriteRecoveryFile(
  out: Output,
  options: RewriteOptions,
  given: string | undefined,
): Promise<void> {
  const machine = new MachineFiles(options.directory)
  const config = machine.requireFirstConfig()
  const usual = machine.pathOf(recoveryFileName)
  const path = resolve(given ?? usual)
  const earlier = [usual, path].filter((file) => existsSync(file)).map(readRecoveryFile)
  const identities = [
    ...earlier.flatMap(({ backupIdentities }) => backupIdentities),
    ...readBackupIdentities(options.identity),
  ]
  if (options.withoutIdentity !== true) await assertOpensBackups(identities, config)
  const written = setupTools.readConfigFile(machine.configFile(1)) as object
  const recovery = buildRecovery(machine, { written, config }, identities)
  writeRecoveryFile(out, path, recovery)
  stampRecoveryFile(config)
  out.line(`Copy ${path} to a safe place, away from the machines and the backups.`)
  const { location, s3 } = config.backup
  const hasLogin = s3.nodeRole || setupTools.backupFileNames.s3Secret in recovery.files
  if (location === undefined) {
    out.note('warning: backup.location is not set, so there is nothing to restore from')
  } else if (isBucket(location) && !hasLogin) {
    out.note('warning: the file has no S3 access key; a restore needs one in AWS_* variables')
  }
}

/** Refuses to write a file that could replace the only copy of the backups' key with none. */
async function assertOpensBackups(identities: readonly string[], config: NodeConfig) {
  const { encryptTo } = config.backup
  if (encryptTo.length === 0) return
  const { identityToRecipient } = await import('age-encryption')
  const recipients = await Promise.all(identities.map((identity) => identityToRecipient(identity)))
  if (recipients.some((recipient) => encryptTo.includes(recipient))) return
  throw new UsageError(
    'the backups are encrypted, and their private key is not on this machine',
    'a recovery file without it could not restore them',
    'give --identity with your saved recovery file or age key, or else --without-identity',
  )
}
