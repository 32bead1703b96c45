// Puts back the candidates of `backup undelete` that cannot be created anew without repeating work:
// dead letters, and half-finished groups. They come back as records, as with `op undo`.

import { randomUUID } from 'node:crypto'
import type { TaskCandidate } from '#engine'
import { apiLimits } from '#proto'
import { SchedulerError } from '#sdk'
import { isOver } from '../session/operation-wait.ts'
import { undeleteRecords } from './undelete-records.ts'
import { splitIntoBatches, type UndeleteRun, type Verdict } from './undelete-run.ts'

export async function* restoreCandidates(
  run: UndeleteRun,
  candidates: readonly TaskCandidate[],
): AsyncGenerator<readonly Verdict[]> {
  if (candidates.length === 0) return
  const why = await explainIfUnavailable(run)
  if (why !== undefined) {
    run.remarks.add(`Dead letters and half-finished groups cannot come back as they were: ${why}`)
    yield candidates.map(({ id, repeat = '' }) => ({ id, result: 'skipped', detail: repeat }))
    return
  }
  const byId = new Map(candidates.map((candidate) => [candidate.id, candidate]))
  const records = run.moment.listRecords(new Set(candidates.map(({ key }) => key)), false)
  const groups: TaskCandidate[] = []
  for await (const verdicts of undeleteRecords(run, records)) {
    // A group has one line, unless the cluster refuses one of its members.
    yield verdicts.flatMap((verdict) => {
      const candidate = byId.get(verdict.id)
      if (candidate === undefined) return verdict.result === 'failed' ? verdict : []
      if (candidate.cancelledBy === undefined || verdict.result !== 'undeleted') return verdict
      groups.push(candidate)
      return []
    })
  }
  for (const [operationId = '', own] of Map.groupBy(groups, ({ cancelledBy }) => cancelledBy)) {
    for (const batch of splitIntoBatches(own, apiLimits.undoItemsMax)) {
      yield await resumeGroups(
        run,
        operationId,
        batch.map(({ id }) => id),
      )
    }
  }
}

/** An editor, who may not undelete, can still put back all other tasks. */
async function explainIfUnavailable({ session }: UndeleteRun): Promise<string | undefined> {
  try {
    await session.call('UndeleteTasks', { namespace: session.namespace, records: [] })
    return undefined
  } catch (error) {
    if (error instanceof SchedulerError && error.code === 'PERMISSION_DENIED') return error.message
    throw error
  }
}

async function resumeGroups(
  { session: { call, namespace }, isDryRun }: UndeleteRun,
  cancelledBy: string,
  groupIds: string[],
): Promise<Verdict[]> {
  const detail = 'a group that continues where it was'
  const resumed = groupIds.map((id): Verdict => ({ id, result: 'undeleted', detail }))
  if (isDryRun) return resumed
  const options = { requestId: randomUUID() }
  let { operation } = await call('UncancelTasks', { namespace, cancelledBy, groupIds, options })
  while (operation !== null && !isOver(operation)) {
    const wait = { operationId: operation.operationId, timeout: { seconds: '1' } }
    operation = (await call('WaitOperation', wait)).operation
  }
  const remedy = `"schedctl op undo ${cancelledBy}" tries again`
  if (operation?.state !== 'OPERATION_STATE_SUCCEEDED')
    throw new Error(`groups are still cancelled; ${remedy}`)
  const failed = operation.failures.map(({ resourceId, error }): Verdict => {
    const id = resourceId.slice(namespace.length + 1)
    return { id, result: 'failed', detail: `${error?.message}; ${remedy}` }
  })
  return [...resumed.filter(({ id }) => !failed.some((one) => one.id === id)), ...failed]
}
