// Tells the operator beforehand what a redrive will refuse or leave out. The server has the last
// word, so a dead letter that cannot be read here is left to it. Nothing here asks a question,
// because a script may run at a terminal and could not answer.

import type { MessageOutputs, TaskFilter } from '#proto'
import { errorMessage, UsageError } from '../process/failure.ts'
import type { Session } from '../session/session.ts'

type DeadLetter = MessageOutputs['DeadLetter']

export const forceOption = {
  '--force': 'run it even if that may repeat work, or continue a job that has compensated',
} as const

export const repairOptions = {
  ...forceOption,
  '--skip-compensated': 'with --force, still leave out jobs that took steps after a failure',
} as const

interface RepairOptions {
  readonly force?: boolean
  readonly newKey?: boolean
  readonly skipCompensated?: boolean
}

/** A bulk redrive reads at most this many dead letters to count those that it leaves out. */
const pageSize = 500
const listedIdsMax = 20

export function refuseSkipWithIds(options: RepairOptions): void {
  if (options.skipCompensated)
    throw new UsageError(
      '--skip-compensated was given with ids',
      'it only narrows a filter',
      'select the tasks with a filter, or leave the option out',
    )
}

export async function findDeadLetter(
  { call, out, namespace }: Session,
  taskId: string,
  view: 'VIEW_BASIC' | 'VIEW_FULL' = 'VIEW_BASIC',
): Promise<DeadLetter | undefined> {
  const found = await call('GetDeadLetter', { namespace, taskId, view }).catch((error: unknown) =>
    out.verbose(`not checked beforehand: ${errorMessage(error)}`),
  )
  return found?.deadLetter ?? undefined
}

/** Throws the error with which the server would refuse the redrive, or warns of what is forced. */
export async function checkDeadLetter(
  { out }: Session,
  { task, hazard, callerMovedOn }: DeadLetter,
  { force, newKey }: RepairOptions,
): Promise<void> {
  if (hazard && !(newKey && hazard.allowsNewKey)) {
    if (force) return out.note(`warning: task/${task?.taskId} is forced despite ${hazard.code}`)
    const { SchedulerError } = await import('#sdk')
    throw new SchedulerError('REPAIR_REFUSED', hazard.message, { tryAgain: 'no' })
  }
  if (!callerMovedOn) return
  out.note(
    `warning: the job that called task/${task?.taskId} has moved on, and will not get its result`,
  )
}

/** Returns a task's destination without what a new one keeps, such as its headers. */
function nameTarget(task: DeadLetter['task']): string {
  const { webhook, worker, queue } = task?.target ?? {}
  const { connection, rabbitmq, nats, redisStream, kafka, sqs } = queue ?? {}
  const places = [nats?.subject, redisStream?.key, kafka?.topic, sqs?.queueUrl]
  const ofBroker = [connection, rabbitmq?.exchange, rabbitmq?.routingKey, ...places]
  return JSON.stringify([webhook?.url, worker?.handler, ...ofBroker])
}

const overwritten = [
  ['url', 'URLs', nameTarget],
  ['message', 'targets', nameTarget],
  ['host', 'hosts', (task) => URL.parse(task?.target?.webhook?.url ?? '')?.host],
  ['data', 'payloads', (task) => Buffer.from(task?.payload ?? []).toString('latin1')],
] as const satisfies readonly (readonly [string, string, (task: DeadLetter['task']) => unknown])[]

/** Ids are redriven by one call each, so only schedctl can compare them as a bulk redrive does. */
export function assertAlike(
  letters: readonly DeadLetter[],
  options: Partial<Record<(typeof overwritten)[number][0], unknown>>,
): void {
  for (const [option, values, valueOf] of overwritten) {
    if (options[option] === undefined) continue
    if (new Set(letters.map(({ task }) => valueOf(task))).size < 2) continue
    throw new UsageError(
      `--${option} would overwrite ${values} that differ from task to task`,
      "one customer's data could reach another, and the old values would be lost",
      'redrive the tasks one by one, or add --overwrite',
    )
  }
}

const reasonsToLeaveOut = {
  superseded: 'a rerun has taken over; "dlq get" shows their copies',
  succeeded: 'succeeded late, because the work is done',
  dependent: 'failed because of other tasks, and will resume when those are redriven',
  abandoned: 'were called by a job which has moved on',
  compensated: 'may have compensated; redrive each by its id, with --new-key or --force',
  cancelled: 'would repeat a failed call that somebody has cancelled',
  forgotten: 'may have succeeded too long ago for a receiver to drop the repeat, without --force',
} as const

type Reason = keyof typeof reasonsToLeaveOut

function findReasonToLeaveOut(letter: DeadLetter, options: RepairOptions): Reason | undefined {
  const { force, newKey, skipCompensated } = options
  if (letter.supersededBy) return 'superseded'
  if (letter.lateSuccessTime) return 'succeeded'
  if (letter.task?.endReason === 'END_REASON_DEPENDENCY_FAILED') return 'dependent'
  if (letter.callerMovedOn) return 'abandoned'
  if (letter.mayHaveCompensated && (!force || skipCompensated)) return 'compensated'
  if (letter.hazard?.code === 'CALL_CANCELLED' && !force) return 'cancelled'
  return letter.hazard?.code === 'OUTCOME_FORGOTTEN' && !force && !newKey ? 'forgotten' : undefined
}

/**
 * Counts the dead letters that a bulk redrive leaves out, and explains why. If they cannot all be
 * read at once, the count is 0 and the note refers to the operation.
 */
export async function findLeftOut(
  { call, out, namespace }: Session,
  selected: { queueId: string; filter: TaskFilter },
  options: RepairOptions,
): Promise<{ count: number; notes: string[] }> {
  const page = await call('ListDeadLetters', { namespace, ...selected, pageSize }).catch(
    (error: unknown) => out.verbose(`not listed: ${errorMessage(error)}`),
  )
  if (page?.nextPageToken !== '') {
    const note = 'the redrive leaves out any whose work is or may be done; "op get" lists them'
    return { count: 0, notes: [note] }
  }
  const byReason = Map.groupBy(page.deadLetters, (one) => findReasonToLeaveOut(one, options))
  const notes = Object.entries(reasonsToLeaveOut).flatMap(([reason, why]) => {
    const ids = byReason.get(reason as Reason)?.map(({ task }) => task?.taskId) ?? []
    const listed = ids.slice(0, listedIdsMax).join(', ') + (ids.length > listedIdsMax ? ', …' : '')
    return ids.length === 0 ? [] : [`the redrive leaves out ${ids.length} that ${why} (${listed})`]
  })
  return { count: page.deadLetters.length - (byReason.get(undefined)?.length ?? 0), notes }
}
