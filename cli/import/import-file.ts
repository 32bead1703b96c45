// Runs one import: reads the file, hands it to its source's importer and prints the report.

import { existsSync, readdirSync, statSync } from 'node:fs'
import { basename, join } from 'node:path'
import { namePatterns } from '#proto'
import { readText } from '#proto/text'
import { exitCodes } from '../process/exit-codes.ts'
import { UsageError } from '../process/failure.ts'
import type { Output } from '../output/output.ts'
import { readInputBytes } from '../input/values.ts'
import { importBullmq } from './bullmq.ts'
import { importCelery } from './celery.ts'
import { importCloudScheduler } from './cloud-scheduler.ts'
import { isSystemPath } from './crontab-lines.ts'
import { importCrontab } from './crontab.ts'
import { type Imported, type ImportOptions, Refusal, refuse } from './draft.ts'
import { importEventBridge } from './eventbridge.ts'
import { importGithubActions } from './github-actions.ts'
import { importKubernetes } from './kubernetes.ts'
import { refuseOtherFormat } from './other-formats.ts'
import { importQuartz } from './quartz.ts'
import { formatRefusal, type Report, buildReport } from './report.ts'
import { importVercel } from './vercel.ts'

export const importers = {
  crontab: importCrontab,
  kubernetes: importKubernetes,
  eventbridge: importEventBridge,
  'cloud-scheduler': importCloudScheduler,
  bullmq: importBullmq,
  quartz: importQuartz,
  celery: importCelery,
  vercel: importVercel,
  'github-actions': importGithubActions,
}

export type SourceName = keyof typeof importers
export type GivenOptions = Partial<ImportOptions>

/** Throws a {@link Refusal} if the text as a whole cannot be read. */
export function importText(
  source: SourceName,
  text: string,
  given: GivenOptions,
  nowMs: number,
): Report {
  return buildReportForSource(source, translateText(source, text, given), given, nowMs)
}

/**
 * Chooses the queue of the imported schedules. Celery's entries go to `default`, which always
 * exists, because the Python client's jobs use that queue unless they name another.
 */
const chooseQueue = (source: SourceName, { queue }: GivenOptions): string =>
  queue ?? (source === 'celery' ? 'default' : source)

function translateText(source: SourceName, text: string, given: GivenOptions): Imported {
  let imported: Imported | undefined
  try {
    imported = importers[source](text, { ...given, queue: chooseQueue(source, given) })
  } finally {
    if (!imported?.entries.some(({ type }) => type === 'taken')) refuseOtherFormat(text)
  }
  return imported
}

function buildReportForSource(
  source: SourceName,
  all: Imported,
  given: GivenOptions,
  nowMs: number,
): Report {
  if (all.entries.length === 0)
    refuse('it holds nothing to import', 'check the file and the source')
  const queue = chooseQueue(source, given)
  const definesQueue = given.queue === undefined && queue === source
  return buildReport(all, { source, queue, definesQueue, nowMs })
}

async function translateFile(source: SourceName, file: string, given: GivenOptions) {
  const text = readText(await readInputBytes(file, 'the file'))
  if (!text.ok) refuse(text.wrong, text.howToFix)
  const isSystem = given.isSystem ?? (isSystemPath(file) || undefined)
  const fileName = file === '-' ? undefined : basename(file)
  return translateText(source, text.value, { ...given, isSystem, fileName })
}

/**
 * Translates all GitHub workflows in a repository or in its folder of workflows. A file that is
 * refused does not stop the others.
 */
async function translateWorkflows(path: string, given: GivenOptions): Promise<Imported> {
  const folder = [join(path, '.github/workflows'), join(path, 'workflows')].find(existsSync) ?? path
  const names = readdirSync(folder).filter((name) => /\.ya?ml$/.test(name))
  const parts: Imported[] = []
  for (const origin of names.sort()) {
    try {
      parts.push(await translateFile('github-actions', join(folder, origin), given))
    } catch (error) {
      if (!(error instanceof Refusal)) throw error
      const { message: reason, nearest } = error
      parts.push({ notes: [], entries: [{ type: 'refused', origin, reason, nearest }] })
    }
  }
  const notes = new Set(parts.flatMap((part) => part.notes))
  return { notes: [...notes], entries: parts.flatMap((part) => part.entries) }
}

export async function importFile(
  out: Output,
  source: SourceName,
  file: string,
  given: GivenOptions,
): Promise<void> {
  for (const option of ['queue', 'credential'] as const) {
    if (namePatterns.resourceId.test(given[option] ?? source)) continue
    const why = 'a name has at most 100 letters, digits, "_", "." and "-"'
    throw new UsageError(`--${option} is not a valid name`, why, 'choose another')
  }
  const isFolder = file !== '-' && existsSync(file) && statSync(file).isDirectory()
  let report: Report
  try {
    const imported = await (isFolder && source === 'github-actions'
      ? translateWorkflows(file, given)
      : translateFile(source, file, given))
    report = buildReportForSource(source, imported, given, Date.now())
  } catch (error) {
    if (!(error instanceof Refusal)) throw error
    throw new UsageError(
      `${file === '-' ? 'stdin' : file} cannot be imported`,
      error.message,
      error.nearest,
    )
  }
  const isJson = out.format === 'json' || out.format === 'jsonl'
  if (isJson) await out.printDocument(report.document)
  else out.line(report.text)
  const refused = report.entries.filter((entry) => entry.type === 'refused')
  for (const line of refused.flatMap(formatRefusal)) out.note(line)
  const { length } = report.entries
  const remarks = isJson ? '"x-import"' : 'the comments'
  out.note(`${length - refused.length} of ${length} entries imported; read ${remarks} first`)
  if (refused.length > 0) process.exitCode = exitCodes.failed
}
