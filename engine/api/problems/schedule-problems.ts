// Finds the entries of the problem list for expired or skipped runs and tasks, and for schedules
// that are failing or paused. If more than a few schedules of a queue have the same problem, they
// are summarized in one problem of that queue.

import { compareText } from '#base/order'
import type { Missed, MissReason } from '#engine/shard/stats/missed-tally'
import type { FailureSample } from '#engine/shard/stats/failure-samples'
import { joinKey } from '#machine'
import {
  formatCount,
  namedMax,
  formatNames,
  type Problem,
  type ProblemKind,
  formatRoughDuration,
  joinSentences,
  type ProblemText,
} from './problem.ts'
import { queueSubject } from './queue-problems.ts'
import type { ProblemInputs } from './scene.ts'
import { laterSample, type QueueTotals } from './survey.ts'

const scheduleSubject = ({ namespace, id: queue }: QueueTotals, name: string, id: string) =>
  ({ namespace, id: `${name}/${id}`, subjectKind: 'schedule', subject: id, queue }) as const

const sumCounts = (all: readonly { readonly count: number }[]): number =>
  all.reduce((sum, { count }) => sum + count, 0)

export function findMissedRuns(queue: QueueTotals, scene: ProblemInputs): Problem[] {
  const { criteria, nowMs, view } = scene
  if (queue.missed.length === 0 || view.queue(queue.namespace, queue.id) === undefined) return []
  const rows = queue.missed
    .filter(({ lastMs }) => nowMs - lastMs <= criteria.missedWithinMs)
    .filter(({ reason }) => reason !== 'overlap' || !criteria.ignoresOverlap)
  const byKind = Map.groupBy(
    rows,
    ({ reason }): ProblemKind => (reason === 'expired' ? 'EXPIRED' : 'SKIPPED'),
  )
  return [...byKind].flatMap(([kind, all]): Problem[] => {
    const name = kind.toLowerCase()
    const common = (own: readonly Missed[], schedule: string) => ({
      kind,
      severity: kind === 'EXPIRED' ? ('ERROR' as const) : ('WARNING' as const),
      count: sumCounts(own),
      sinceMs: own.reduce((first, { firstMs }) => Math.min(first, firstMs), Infinity),
      words: () => describeMissedRuns(own, { queue: queue.id, schedule, nowMs }),
    })
    const bySchedule = Map.groupBy(all, ({ schedule }) => schedule)
    const ofAll = queueSubject(queue, name)
    if (bySchedule.has('') || bySchedule.size > namedMax) return [{ ...ofAll, ...common(all, '') }]
    // A notification rule covers a shorter period than the problem list. It may therefore report
    // single schedules where the list shows a summary. Naming the summary as the cause lets its
    // acknowledgement apply to them.
    const causes = [joinKey(queue.namespace, ofAll.id)]
    return [...bySchedule].map(([id, own]) => ({
      ...scheduleSubject(queue, `${name}-runs`, id),
      ...common(own, id),
      causes,
    }))
  })
}

const reasonWords: Readonly<Record<MissReason, readonly [cause: string, remedy: string]>> = {
  expired: [
    'not started within the start deadline',
    'Find what held them back, or allow a later start. Expired tasks must be created anew.',
  ],
  overlap: [
    'the previous run had not finished',
    'Let runs end sooner or come less often, or change the overlap policy.',
  ],
  downtime: [
    'left out by the catch-up policy after an outage, a backlog or a pause',
    'Backfill them, or change the catch-up policy.',
  ],
  quota: ['a quota of the namespace was reached', 'Raise the quota, and backfill them.'],
}

/** Describes the missed runs of one schedule, or of the whole queue if `schedule` is ''. */
function describeMissedRuns(
  rows: readonly Missed[],
  of: { readonly queue: string; readonly schedule: string; readonly nowMs: number },
): ProblemText {
  const { queue, schedule, nowMs } = of
  const reasons = [...Map.groupBy(rows, ({ reason }) => reason)]
    .map(([reason, own]) => ({ reason, count: sumCounts(own) }))
    .sort((a, b) => b.count - a.count)
  const { reason: main = 'expired' } = reasons[0] ?? {}
  const count = sumCounts(rows)
  const hasTasks = main === 'expired' && rows.some((row) => row.schedule === '')
  const bound = rows.some((row) => row.isLowerBound) ? 'at least ' : ''
  const amount = `${bound}${formatCount(count, hasTasks ? 'task' : 'run')}`
  const verb = main === 'expired' ? 'expired' : `${count === 1 ? 'was' : 'were'} skipped`
  const why = reasons
    .map((one) => `${reasonWords[one.reason][0]}${reasons.length > 1 ? ` (${one.count})` : ''}`)
    .join('; ')
  const agoMs = nowMs - rows.reduce((last, { lastMs }) => Math.max(last, lastMs), 0)
  const worst = rows.toSorted((a, b) => b.count - a.count || compareText(a.schedule, b.schedule))
  const names =
    schedule === '' ? [...new Set(worst.map((row) => row.schedule))].filter(Boolean) : []
  const among = names.length > 0 && `Among them are runs of ${formatNames(names)}.`
  return {
    title: `${amount} of ${schedule === '' ? `queue ${queue}` : `schedule ${schedule}`} ${verb}`,
    detail: joinSentences(
      `Cause: ${why}.`,
      count > 1 && agoMs >= 60_000 && `The latest was ${formatRoughDuration(agoMs)} ago.`,
      among,
    ),
    remedy: reasonWords[main][1],
    command:
      schedule === ''
        ? `task list --queue ${queue} --state ${main === 'expired' ? 'expired' : 'skipped'}`
        : `schedule occurrences ${schedule}`,
    brief: joinSentences(`${amount} ${verb} in the last day (${why})${among ? '.' : ''}`, among),
  }
}

const describeFailureSource = ({ isOfWait, target }: FailureSample): string =>
  isOfWait ? 'The children that it started failed, or took too long.' : `It calls ${target}.`

export function findFailingSchedules(queue: QueueTotals): Problem[] {
  const named = queue.failing
    .flatMap((group) => group.named)
    .map(({ id, failuresInRow: count, sinceMs, sample }): Problem => {
      const runs = count === 1 ? 'run' : formatCount(count, 'run')
      const words = () => ({
        title: `the last ${runs} of schedule ${id} failed`,
        detail: sample === undefined ? '' : describeFailureSource(sample),
        remedy: 'Fix the cause, then retry the run or trigger a new one.',
        command: `schedule occurrences ${id}`,
      })
      const own = scheduleSubject(queue, 'schedule-failing', id)
      return { ...own, kind: 'SCHEDULE_FAILING', severity: 'ERROR', count, sinceMs, sample, words }
    })
  const count = sumCounts(queue.failing)
  return summarizeIfMany(named, { ...queueSubject(queue, 'schedules-failing'), count }, () => ({
    title: `the last runs of ${formatCount(count, 'schedule')} in queue ${queue.id} failed`,
    remedy: 'Fix the cause, then retry their runs.',
    command: `dlq list --queue ${queue.id}`,
  }))
}

export function findPausedSchedules(queue: QueueTotals, { criteria }: ProblemInputs): Problem[] {
  const groups = queue.paused.filter((group) => group.isAutomatic || criteria.includesManualPauses)
  const named = groups.flatMap(({ named: schedules, isAutomatic }) =>
    schedules.map(({ id, reason, sinceMs, sample }): Problem => {
      const cause = isAutomatic ? 'paused itself' : 'paused by a user'
      const words = () => ({
        title: `schedule ${id} ${cause}`,
        detail: reason === '' ? '' : `${reason}.`,
        remedy:
          'Fix the cause, then resume it. Without --catch-up the runs of the pause are skipped.',
        command: `schedule resume ${id}`,
        brief: reason === '' ? cause : `${cause} (${reason})`,
      })
      const own = scheduleSubject(queue, 'schedule-paused', id)
      const weight = Number(isAutomatic)
      return {
        ...own,
        kind: 'SCHEDULE_PAUSED',
        severity: 'ERROR',
        count: 1,
        weight,
        sinceMs,
        sample,
        words,
      }
    }),
  )
  const count = sumCounts(groups)
  return summarizeIfMany(named, { ...queueSubject(queue, 'schedules-paused'), count }, () => ({
    title: `${formatCount(count, 'schedule')} in queue ${queue.id} paused themselves`,
    remedy: 'Fix the cause, then resume them.',
    command: 'schedule list --state paused',
  }))
}

function summarizeIfMany(
  named: readonly Problem[],
  sum: ReturnType<typeof queueSubject> & { readonly count: number },
  words: () => ProblemText,
): Problem[] {
  const [first] = named
  if (first === undefined || sum.count <= namedMax) return [...named]
  const names = named.map(({ subject }) => subject).sort(compareText)
  const ofAll: Problem = {
    ...sum,
    kind: first.kind,
    severity: first.severity,
    unnamedCount: sum.count - named.length,
    sinceMs: Math.min(...named.map(({ sinceMs = 0 }) => sinceMs)),
    sample: named.reduce<FailureSample | undefined>(
      (last, { sample }) => laterSample(last, sample),
      undefined,
    ),
    words: () => ({ ...words(), detail: `They are ${formatNames(names, sum.count)}.` }),
  }
  const causes = [joinKey(sum.namespace, sum.id)]
  return [ofAll, ...named.map((problem) => ({ ...problem, causes }))]
}
