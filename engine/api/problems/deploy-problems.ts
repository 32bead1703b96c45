// Finds the entries of the problem list that concern a deploy: a declaration that keeps waiting,
// workers whose revision was never declared, and tasks that no worker can read whole.

import {
  decodeDeclaration,
  isWaiting,
  revisionLabel,
  rolloutMsMax,
  type StoredDeclaration,
} from '#engine/catalog/declaration-record'
import { applicationLabel } from '#engine/catalog/job-record'
import { keyPrefix } from '#machine'
import type { ListedWorker } from '../workers/list-workers.ts'
import { formatCount, formatNames, type Problem, type ProblemText } from './problem.ts'
import { queueSubject } from './queue-problems.ts'
import type { ProblemInputs } from './scene.ts'
import type { QueueTotals } from './survey.ts'

/** A deploy that has had no workers for this long was given up, and needs no more attention. */
const abandonedAfterMs = 86_400_000

/** In an ordinary deploy, a fitting worker takes a refused task within this time. */
const unreadableGraceMs = 10_000

type Finding = Pick<Problem, 'count' | 'sinceMs' | 'words'>

export function findWaitingDeploys(namespace: string, scene: ProblemInputs): Problem[] {
  const all = scene.table.list('declaration', keyPrefix(namespace)).map(decodeDeclaration)
  const byApplication = Map.groupBy(all, ({ application }) => application)
  return [...byApplication].flatMap(([subject, declarations]): Problem[] => {
    const workers = scene.survey
      .workersOf(namespace)
      .filter(({ labels }) => labels[applicationLabel] === subject)
    const finding =
      findStalled(declarations, workers, scene.nowMs) ??
      findUndeclared(declarations, workers, scene.nowMs)
    if (finding === undefined) return []
    const name = { namespace, id: `deploy-waiting/${subject}`, subject }
    const kind = 'DEPLOY_WAITING'
    return [{ ...name, ...finding, kind, severity: 'WARNING', subjectKind: 'application' }]
  })
}

const revisionOf = ({ labels }: ListedWorker): string => labels[revisionLabel] ?? ''

function findStalled(
  declarations: readonly StoredDeclaration[],
  workers: readonly ListedWorker[],
  nowMs: number,
): Finding | undefined {
  // The old instances have a waiting declaration too, which would undo the deploy.
  const waiting = declarations.filter((one) => isWaiting(one) && one.deferredCount !== 0)
  const [deploy] = waiting.toSorted(
    (a, b) => Number(b.isAhead) - Number(a.isAhead) || b.record.version - a.record.version,
  )
  if (deploy === undefined) return undefined
  const { application, revision, record, deferredCount: count = 1 } = deploy
  const sinceMs = deploy.waitingSinceMs ?? record.updatedMs
  const others = workers.filter((worker) => revisionOf(worker) !== revision)
  const hasWorkers = others.length < workers.length
  if (nowMs < sinceMs + rolloutMsMax) return undefined
  if (!hasWorkers && nowMs > record.updatedMs + abandonedAfterMs) return undefined
  const names = formatNames([...new Set(others.map(({ workerId }) => workerId))].sort())
  const waitsFor = hasWorkers ? `these workers have gone: ${names}` : 'its workers have started'
  const words = (): ProblemText => ({
    title: `a deploy of application ${application} is still waiting`,
    detail: `Revision ${revision} has ${formatCount(count, 'change')} to make once ${waitsFor}.`,
    remedy: hasWorkers
      ? 'Stop the workers of the other revisions, or make them declare the same.'
      : 'Finish the deploy, or acknowledge this problem if you have given it up.',
    command: `worker list --selector ${applicationLabel}=${application}`,
  })
  return { count, sinceMs, words }
}

/** Finds workers that do not declare, and whose deploy step has not run. */
function findUndeclared(
  declarations: readonly StoredDeclaration[],
  workers: readonly ListedWorker[],
  nowMs: number,
): Finding | undefined {
  const current = declarations.find(({ state }) => state === 'current')
  const known = new Set(declarations.map(({ revision }) => revision))
  if (current === undefined || workers.some((one) => known.has(revisionOf(one)))) return undefined
  const sinceMs = Math.min(...workers.map(({ connectedAtMs }) => connectedAtMs))
  if (nowMs < sinceMs + rolloutMsMax) return undefined
  const { application, revision } = current
  const running = formatNames([...new Set(workers.map(revisionOf))].sort())
  const words = (): ProblemText => ({
    title: `the workers of application ${application} run code that was not declared`,
    detail: `They have revision ${running}, but the last declaration was that of ${revision}.`,
    remedy: 'Run the deploy step that declares the application, with the code of these workers.',
    command: `worker list --selector ${applicationLabel}=${application}`,
  })
  return { count: workers.length, sinceMs, words }
}

export function findUnreadableTasks(queue: QueueTotals, { nowMs }: ProblemInputs): Problem[] {
  const { id, unreadable } = queue
  const sinceMs = Math.min(...unreadable.map((one) => one.sinceMs))
  if (nowMs < sinceMs + unreadableGraceMs) return []
  const count = unreadable.reduce((sum, one) => sum + one.count, 0)
  const jobs = formatNames([...new Set(unreadable.map(({ handler }) => handler))].sort())
  const [reason] = unreadable.flatMap((one) => one.reason || []).sort()
  const example = reason === undefined ? '' : ` One says: ${reason}.`
  const words = (): ProblemText => ({
    title: `${formatCount(count, 'task waits', 'tasks wait')} for another version in queue ${id}`,
    detail: `Its workers cannot read the whole input of ${jobs}, or do not know a wait.${example}`,
    remedy:
      'Start workers of the version that knows it, or pause the queue. Otherwise the tasks fail ' +
      'within about 15 minutes, or run without a field that no newer version has declared.',
    command: `worker list --queue ${id}`,
  })
  const subject = queueSubject(queue, 'unreadable')
  return [{ ...subject, kind: 'UNREADABLE', severity: 'ERROR', count, sinceMs, words }]
}
