// The options that `schedd restore` and `schedctl backup restore` share, and their translation into
// a request to the engine.

import { userInfo } from 'node:os'
import { readTime } from '#proto/read'
import { UsageError } from '../process/failure.ts'
import type { Options } from '../session/command.ts'

export const restoreOptions = {
  '--cutover <backup>': 'restore this last backup of a cluster that has refused writes ever since',
  '--to <time>': 'restore to this time (default: the end of the archive)',
  '--stopped-at <time>': 'time after which the old cluster delivered nothing',
  '--from-cluster <name>': 'whose backups to use, if the location has those of several clusters',
  '--lost-tasks <file>':
    'write the tasks that were created after --to into this file, as JSON lines',
  '-i, --identity <file>': 'private age key that opens an encrypted backup',
  '--no-archive': 'restore only the backup, without replaying the log archive',
  '--skip-unreadable': 'treat files of the archive that can not be read as a gap',
  '--expire-overdue <time>': 'expire tasks due between the backup and this time',
  '--without-secrets': 'restore although the key of the secrets is lost',
  '--dry-run': 'restore into a scratch node, and only report',
  '--scratch <directory>': 'directory for --dry-run (default: the temporary directory)',
}

/** `--time-zone` is added to every command that takes a time (program.ts). */
export type RestoreOptions = Options<typeof restoreOptions> & { readonly timeZone?: string }

/** Returns the fields of the engine's `RestoreRequest` that follow from the options alone. */
export function parseRestoreOptions(options: RestoreOptions, backupId: string | undefined) {
  const { cutover } = options
  if (cutover !== undefined && (backupId ?? options.to ?? options.stoppedAt) !== undefined) {
    const what = '--cutover excludes --to, --stopped-at and another backup'
    throw new UsageError(what, 'nothing happened after its backup', 'leave those out')
  }
  return {
    // `backup create` prints the id after "backup/".
    backupId: cutover?.replace(/^backup\//, '') ?? backupId,
    isCutover: cutover !== undefined,
    toMs: parseAbsoluteTime('--to', options.to, options),
    stoppedMs: parseAbsoluteTime('--stopped-at', options.stoppedAt, options),
    expireUntilMs: parseAbsoluteTime('--expire-overdue', options.expireOverdue, options),
    fromCluster: options.fromCluster,
    ignoresArchive: options.archive === false,
    skipsUnreadable: options.skipUnreadable,
    allowsLackedKeys: options.withoutSecrets,
    actor: identifyLocalUser(),
  }
}

/**
 * Identifies who runs the restore. It falls back to the uid, because a user in a container may have
 * no name.
 */
function identifyLocalUser(): string {
  try {
    return `local:${process.env['SUDO_USER'] ?? userInfo().username}`
  } catch {
    return `local:${process.getuid?.()}`
  }
}

/**
 * Parses an absolute time. A relative time such as "now" is refused, because several nodes may each
 * run their own restore, and all of them must use the same time.
 */
function parseAbsoluteTime(
  flag: string,
  text: string | undefined,
  { timeZone }: RestoreOptions,
): number | undefined {
  if (text === undefined) return undefined
  const reading = readTime(text, { timeZone })
  if (reading.ok) return reading.value
  const why = 'every run of the restore needs the same time'
  throw new UsageError(`${flag}: ${reading.wrong}`, why, reading.howToFix)
}
