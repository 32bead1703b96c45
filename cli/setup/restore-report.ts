// Prints what a restore keeps, loses and may repeat, before it takes effect.

import { open } from 'node:fs/promises'
import { createInterface } from 'node:readline'
import type { restoreBackup } from '#engine'
import type { Output } from '../output/output.ts'
import type { RestoreOptions } from './restore-options.ts'

export type Restored = Awaited<ReturnType<typeof restoreBackup>>
type Outlook = Omit<Restored, 'clusterName' | 'rows' | 'entries'>
type LostTask = Restored['lostTasks']['tasks'][number]

/** The number of lost tasks that the report names. The file of --lost-tasks has all of them. */
const namedTasksMax = 20
const linesPerWrite = 1_000
/** A running cluster writes to its archive every few seconds. */
const recentWriteMs = 30_000

const formatIsoTime = (ms: number): string => new Date(ms).toISOString()
const formatRow = (name: string, text: string): string =>
  `  ${(name === '' ? '' : `${name}:`).padEnd(12)}${text}`

/** Returns the callbacks of a `RestoreRequest` that print the report, and ask if `asks` is true. */
export function createRestoreReporter(out: Output, options: RestoreOptions, asks: boolean) {
  return {
    say: (message: string): void => out.note(message),
    // A line for each shard would split the report on a screen. Logs and scripts still get them.
    sayDetail: (message: string): void =>
      process.stderr.isTTY ? out.verbose(message) : out.note(message),
    onPoint: (point: Restored['point']): void => printPoint(out, point, options),
    async onOutlook(outlook: Outlook): Promise<void> {
      printOutlook(out, outlook, options)
      await reportLostTasks(out, outlook, options)
      for (const id of outlook.lackedKeys) {
        out.line(formatRow('warning', `secrets under the key ${id} can not be opened`))
      }
      if (asks && options.dryRun !== true) await confirm()
    },
  }
}

function printPoint(out: Output, point: Restored['point'], options: RestoreOptions): void {
  const { manifest, archive, completeMs, endMs, passedOver, misdated } = point
  const warn = (text: string): void => out.line(formatRow('warning', text))
  const what = archive === undefined ? 'without an archive' : 'and its archive'
  out.line(`backup/${manifest.backupId} of cluster ${manifest.clusterName}, ${what}`)
  // What a cutover keeps is known only when its backup has been checked.
  if (options.cutover !== undefined) return
  if (point.isPostdated) {
    out.line(formatRow('kept', 'all that reached the backups, until an unknown time'))
    out.line(formatRow('lost', 'all after that'))
    warn(`the backups end at ${formatIsoTime(completeMs)}, so their clock or this one is wrong`)
  } else {
    out.line(formatRow('kept', `all that was acknowledged before ${formatIsoTime(completeMs)}`))
    const partly = endMs > completeMs ? ', and perhaps some before' : ''
    out.line(formatRow('lost', `all after ${formatIsoTime(endMs)}${partly}`))
  }
  if (misdated !== undefined) {
    warn(
      `backup ${misdated.backupId} is dated later but is earlier in the log, so a clock was ` +
        'wrong; if it is of another cluster with this name, give its id to restore it instead',
    )
  }
  if (archive?.hasClockGoneBack === true && point.toMs !== undefined) {
    warn('a clock was set back; if it showed the time of --to twice, check which tasks are missing')
  }
  if (archive !== undefined && Math.abs(Date.now() - archive.endMs) < recentWriteMs) {
    warn(`${manifest.clusterName} wrote to its archive seconds ago; make sure that it has stopped`)
  }
  for (const problem of archive?.problems ?? []) warn(problem)
  if (passedOver === undefined) return
  warn(
    `the archive of backup ${passedOver.manifest.backupId} is not used: it reaches ` +
      `${formatIsoTime(passedOver.endMs)}, but is complete only until ` +
      `${formatIsoTime(passedOver.completeMs)}; to restore it instead, give that id`,
  )
  for (const problem of passedOver.archive?.problems ?? []) warn(problem)
}

/** Says which shards the counts are of, unless this node has all of them. */
function describeScope({ shardCount, groups }: Outlook): string {
  const [own, all] = [groups.length - 1, shardCount]
  return own === all ? '' : ` in this node's ${own} of ${all} shards`
}

function printOutlook(out: Output, outlook: Outlook, options: RestoreOptions): void {
  const { point, tasks, shardCount } = outlook
  const { shards, clusterName, createdMs } = point.manifest
  if (options.cutover !== undefined) {
    const since = formatIsoTime(createdMs)
    out.line(formatRow('kept', `everything, unless ${clusterName} was resumed after ${since}`))
  }
  if (shardCount !== shards) out.line(formatRow('shards', `${shardCount}, instead of ${shards}`))
  const where = describeScope(outlook)
  const fate = options.expireOverdue === undefined ? '' : ', before --expire-overdue'
  out.line(formatRow('overdue', `${tasks.overdue} tasks${where}${fate}`))
  out.line(formatRow('may repeat', `${tasks.mayRepeat} tasks${where}`))
  const inDoubt = `${tasks.inDoubt} at-most-once tasks${where}; they fail as OUTCOME_UNKNOWN`
  out.line(formatRow('in doubt', inDoubt))
  if (options.cutover !== undefined) return
  out.line(formatRow('', '(not counted: tasks due from now on, and runs yet to be created)'))
  const waiting = `${tasks.awaitingSignals} jobs${where} wait for one`
  out.line(formatRow('signals', `later ones are lost, so send them again; ${waiting}`))
  if (tasks.timedOutWaits > 0) {
    const since = `${tasks.timedOutWaits} waits for signals${where} have timed out since the backup`
    out.line(formatRow('warning', `${since}, so a lost signal is now too late;`))
    out.line(formatRow('', 'before you resume, find those jobs with "task list --waits-for NAME",'))
    out.line(formatRow('', 'and cancel the ones whose signal had come'))
  }
  if (options.stoppedAt !== undefined) return
  const lastWrite = formatIsoTime(point.lastWriteMs)
  const after = point.isPostdated ? '' : ` after ${lastWrite}`
  out.line(formatRow('stopped', `at an unknown time${after}; if you know it, give`))
  out.line(formatRow('', '--stopped-at, so that at-most-once tasks that were due later can run'))
}

async function reportLostTasks(out: Output, outlook: Outlook, options: RestoreOptions) {
  const { lostTasks: file, cutover } = options
  const { tasks, incompleteFromMs } = outlook.lostTasks
  // An empty list is written too, so that the file is never that of an earlier restore.
  if (file !== undefined) await writeLostTasks(file, tasks)
  if (tasks.length === 0) {
    if (file === undefined || cutover !== undefined) return
    out.line(formatRow('unlisted', `${file} is empty, but tasks may be lost:`))
    return out.line(formatRow('', 'it cannot list those that never reached the backups'))
  }
  const started = tasks.filter(({ fate }) => fate === 'started')
  const unsure = tasks.filter(({ fate }) => fate === 'may have started')
  const counts = `${started.length} had started, and ${unsure.length} more may have`
  out.line(
    formatRow('missing', `${tasks.length} tasks${describeScope(outlook)} were created later`),
  )
  out.line(formatRow('', `${counts}; these run again if they are created again`))
  const risky = [...started, ...unsure].sort((a, b) => +b.isAtMostOnce - +a.isAtMostOnce)
  for (const { namespace, taskId, fate, isAtMostOnce } of risky.slice(0, namedTasksMax)) {
    const guarantee = isAtMostOnce ? ', at most once' : ''
    out.line(formatRow('', `  ${namespace}/${taskId} (${fate}${guarantee})`))
  }
  const rest = file === undefined ? '--lost-tasks FILE lists all of them' : `${file} lists them`
  out.line(formatRow('', rest))
  if (incompleteFromMs === undefined) return
  const from = formatIsoTime(incompleteFromMs)
  out.line(formatRow('warning', `there are too many to list; some from ${from} on are left out`))
}

async function writeLostTasks(path: string, tasks: readonly LostTask[]): Promise<void> {
  const toLine = ({ createdMs, dueMs, isAtMostOnce: atMostOnce, ...task }: LostTask): string => {
    const times = { createTime: formatIsoTime(createdMs), dueTime: formatIsoTime(dueMs) }
    return `${JSON.stringify({ ...task, atMostOnce, ...times })}\n`
  }
  await using file = await open(path, 'w', 0o600)
  for (let at = 0; at < tasks.length; at += linesPerWrite) {
    const lines = tasks.slice(at, at + linesPerWrite).map(toLine)
    await file.writeFile(lines.join(''))
  }
}

/** Asks the user whether to continue, and throws unless the answer is yes. EOF counts as no. */
async function confirm(): Promise<void> {
  process.stdout.write('Continue with this restore? [y/N] ')
  const lines = createInterface({ input: process.stdin })
  const answer = await lines[Symbol.asyncIterator]().next()
  lines.close()
  if (/^y(es)?$/i.test(String(answer.value).trim())) return
  throw new Error('the answer was not "y"; no node starts here until a restore is repeated')
}
