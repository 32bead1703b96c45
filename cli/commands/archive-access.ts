// Opens the archive for `schedctl backup undelete` and `op undo`, and prints what they put back.
// The backup location is read from this machine, because the nodes have no private key.

import type { Kind } from '../output/output.ts'
import { exitCodes } from '../process/exit-codes.ts'
import { errorMessage, UsageError } from '../process/failure.ts'
import type { Options } from '../session/command.ts'
import { reportFailure, type Session } from '../session/session.ts'
import type { UndeleteRun, Verdict } from '../undelete/undelete-run.ts'
import { openSource, withScratch } from './backup-offline.ts'

export const archiveOptions = {
  '-d, --location <location>': 'directory or s3://BUCKET/PREFIX (default: backup.location)',
  '-c, --config <file>': 'node configuration with the location and the S3 settings',
  '-i, --identity <file>': 'private age key that opens an encrypted backup',
  '--backup-id <id>': 'scheduled backup to start from (default: the newest before the removals)',
  '--scratch <directory>': 'where the backup is unpacked (default: the temporary directory)',
}

type ArchiveOrder = Options<typeof archiveOptions> & {
  readonly namespace: string
  /** A time before the removals. */
  readonly atMs: number
  readonly dryRun?: boolean
}

export async function withArchive(
  { call, out }: Session,
  order: ArchiveOrder,
  use: (run: UndeleteRun) => Promise<void>,
): Promise<void> {
  const { namespace, atMs, backupId, dryRun: isDryRun = false } = order
  const { clusterId: clusterName } = await call('GetClusterStatus', { omitShards: true })
  const { tools, source, identities } = await openSource(await addLocation(call, order))
  await withScratch(order, async (scratch) => {
    const say = (message: string): void => out.note(message)
    const request = { source, identities, clusterName, atMs, scratch, say, backupId }
    const moment = await tools.ArchivedMoment.open(request)
    try {
      await use({ session: { call, namespace }, moment, atMs, isDryRun, remarks: new Set() })
    } finally {
      await moment.close()
    }
  })
}

/** Runs `act` on the archive, and prints a line for each of its results, and a summary. */
export async function reportUndelete(
  session: Session,
  name: 'task' | 'schedule',
  order: ArchiveOrder,
  act: (run: UndeleteRun) => AsyncIterable<readonly Verdict[]>,
): Promise<void> {
  const { out } = session
  const counts = { undeleted: 0, exists: 0, skipped: 0, failed: 0 }
  async function* countResults(run: UndeleteRun): AsyncGenerator<readonly Verdict[]> {
    for await (const verdicts of act(run)) {
      for (const { result } of verdicts) counts[result] += 1
      // Usually most of the selection still exists, which would bury the other lines.
      yield verdicts.filter(({ result }) => result !== 'exists' || out.format === 'wide')
    }
  }
  try {
    await withArchive(session, order, async (run) => {
      const { isDryRun, remarks } = run
      await out.list(
        createKind(name, isDryRun),
        countResults(run),
        `no matching ${name} is missing`,
      )
      const { undeleted, exists, skipped, failed } = counts
      const summary = isDryRun ? `dry run: ${undeleted} would be put back` : `${undeleted} put back`
      out.note(`${summary}, ${exists} exist, ${skipped} skipped, ${failed} refused by the cluster`)
      for (const remark of remarks) out.note(remark)
      if (failed > 0) process.exitCode = exitCodes.failed
    })
  } catch (error) {
    // The session explains usage errors and failed calls. The rest concern the backup location.
    if (error instanceof UsageError || Object.hasOwn(error as object, 'answered')) throw error
    reportFailure({
      what: `the ${name}s were not put back`,
      why: errorMessage(error),
      remedy: 'fix that and run the command again; it creates nothing twice',
      exitCode: exitCodes.failed,
    })
  }
}

/** Asks the cluster for its backup location, unless the options name one. */
async function addLocation(call: Session['call'], order: ArchiveOrder): Promise<ArchiveOrder> {
  if ((order.location ?? order.config) !== undefined) return order
  const listed = await call('ListBackups', { pageSize: 10 }).catch((error: unknown) => {
    if (!errorMessage(error).includes('without backup.location')) throw error
  })
  const location = listed?.backups[0]?.location
  if (location !== undefined) return { ...order, location }
  const { NoArchiveError } = (await import('#engine')).backupTools
  throw new NoArchiveError('the cluster has no backups')
}

function createKind(name: string, isDryRun: boolean): Kind {
  const words: Readonly<Record<string, string>> = {
    undeleted: isDryRun ? 'would be put back' : 'put back',
    failed: 'refused',
  }
  return {
    name,
    plural: `${name}s`,
    idField: 'id',
    columns: [
      { header: name.toUpperCase(), cell: ({ id }) => String(id) },
      { header: 'RESULT', cell: ({ result }) => words[String(result)] ?? String(result) },
      { header: 'DETAIL', cell: ({ detail }) => String(detail) },
    ],
  }
}
