// Keeps `schedctl apply` from doubling a schedule that 0.6.0 imported under a longer id. That id
// held the values that schedule-id.ts now cuts off, so the same entry would become a second
// schedule, and the job would run twice once that is resumed.

import type { MessageOutputs } from '#proto'
import { UsageError } from '../process/failure.ts'
import type { Session } from '../session/session.ts'

type Schedule = MessageOutputs['Schedule']
type Resource = MessageOutputs['Resource']
type Change = MessageOutputs['ResourceChange']

const cutId = /^(.+)~[\da-f]{10}(?:-\d+)?$/

/**
 * Refuses resources that would double a schedule. In a dry run, or if the old schedule is pruned,
 * it only warns. `plan` returns the changes that applying the resources would make.
 */
export async function checkFormerIds(
  session: Session,
  resources: readonly Resource[],
  { plan, dryRun }: { readonly plan: () => Promise<readonly Change[]>; readonly dryRun: boolean },
): Promise<void> {
  const schedules = resources.flatMap(({ schedule }) => schedule ?? [])
  const cut = schedules.filter((one) => one.labels['imported-from'] && cutId.test(one.scheduleId))
  if (cut.length === 0) return
  const changes = (await plan()).filter(({ kind }) => kind === 'RESOURCE_KIND_SCHEDULE')
  const actions = new Map(changes.map(({ resourceId, action }) => [resourceId, action]))
  for (const schedule of cut) {
    const { scheduleId: id } = schedule
    if (actions.get(id) !== 'CHANGE_ACTION_CREATE') continue
    // The message names only the start of the old id, because the rest may be a secret.
    const prefix = `${cutId.exec(id)?.[1]}-`
    const former = (await listFormerIds(session, schedule, prefix)).filter(
      (one) => !schedules.some(({ scheduleId }) => scheduleId === one),
    )
    if (former.length === 0) continue
    const what = `schedule/${id} was imported before, as ${prefix}…`
    if (former.every((one) => actions.get(one) === 'CHANGE_ACTION_DELETE')) {
      session.out.note(`warning: ${what}; that one is pruned, so resume the new one`)
      continue
    }
    const why = 'ids no longer hold values that may be secret, so the job would have two schedules'
    const remedy =
      `delete the old one ("schedctl schedule list --filter id=${prefix}" shows it), ` +
      'apply again, and resume the new one'
    if (!dryRun) throw new UsageError(what, `${why}; nothing was changed`, remedy)
    session.out.note(`warning: ${what}; ${why}; ${remedy}`)
  }
}

async function listFormerIds(
  { call, namespace }: Session,
  schedule: Schedule,
  scheduleIdPrefix: string,
): Promise<string[]> {
  const labelSelector = `imported-from=${schedule.labels['imported-from']}`
  const request = { namespace, filter: { scheduleIdPrefix, labelSelector }, pageToken: '' }
  const ids: string[] = []
  do {
    const { schedules, nextPageToken } = await call('ListSchedules', request)
    const alike = schedules.filter((one) => describeTarget(one) === describeTarget(schedule))
    ids.push(...alike.map(({ scheduleId }) => scheduleId))
    request.pageToken = nextPageToken
  } while (request.pageToken !== '')
  return ids.filter((id) => /-[\da-f]{10}$/.test(id))
}

/** The query is left out, since its secret may have been rotated between the two imports. */
function describeTarget({ taskTemplate }: Schedule): string | undefined {
  const { webhook, worker } = taskTemplate?.target ?? {}
  return webhook?.url.split('?')[0] ?? worker?.handler
}
