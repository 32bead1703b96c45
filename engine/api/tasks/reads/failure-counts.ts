// Implements CountFailures, which counts dead letters, retrying tasks and expired tasks by receiver
// and error. Each row comes with filters that select its tasks, for example for a bulk redrive
// (FAILURE-1).

import { Violations } from '#engine/kernel/violations'
import { toTimestamp } from '#engine/kernel/wire-time'
import type { Output } from '#engine/kernel/wire-types'
import { causeId, otherCausesId, formatSymptom } from '#engine/shard/query/failure-cause'
import {
  type FailureGroup,
  type FailureGroups,
  type FailureQuery,
  groupName,
  joinFailures,
} from '#engine/shard/query/failure-groups'
import { type MessageOutputs, wholeMessage } from '#proto'
import type { Methods } from '#engine/api/request/methods'
import { isStale, onEveryShard } from '#engine/api/request/shard-calls'
import { checkNamespace } from '#engine/api/request/validate'
import { parseTaskFilter } from './filter-input.ts'
import { resolveFilter } from './filter-resolution.ts'
import { scanLimitPerShard } from './newest-order.ts'

type WireFilter = MessageOutputs['TaskFilter'] | null

export const failureMethods: Methods<'TaskService'> = {
  async CountFailures(context, request, call) {
    const v = new Violations()
    const namespace = checkNamespace(v, 'namespace', request.namespace)
    const given = parseTaskFilter({ v, field: 'filter' }, request.filter)
    if (given.states !== undefined) {
      v.add('filter.states', 'has to be empty: failed and retrying tasks are counted apart')
    }
    v.check()
    const filter = await resolveFilter(context, namespace, given, call)
    const { byCause } = request
    const scanMax = scanLimitPerShard(context.shardCount())
    const query = { namespace, filter, scanMax, byCause, stale: isStale(request) }
    const countOnAllShards = async (more: Pick<FailureQuery, 'listed'>): Promise<FailureGroups> =>
      joinFailures(
        await onEveryShard(context, call, (shard, deadlineMs) =>
          context.router.call(shard, 'failures', { ...query, ...more }, deadlineMs),
        ),
      )
    const first = await countOnAllShards({})
    const listed = first.groups.filter(({ cause }) => cause !== undefined)
    // Each shard lumps its rare causes together as "others", so a cause that one shard lists may be
    // hidden there on another. In that case all shards count again, with one common list.
    const hasOthers = byCause && listed.length < first.groups.length
    const { groups, lowerBound } = hasOthers
      ? await countOnAllShards({ listed: listed.map(groupName) })
      : first
    const toWire = (group: FailureGroup): Output<'FailureGroup'> =>
      groupToWire(group, request.filter, byCause ? buildCauseId(group, listed) : '')
    return { groups: groups.map(toWire), lowerBound: lowerBound || first.lowerBound }
  },
}

function buildCauseId(group: FailureGroup, listed: readonly FailureGroup[]): string {
  if (group.cause !== undefined) return causeId(group, group.cause.hash)
  const siblings = listed.filter((other) => formatSymptom(other) === formatSymptom(group))
  return otherCausesId(group, siblings.flatMap(({ cause }) => cause?.hash ?? []).sort())
}

function groupToWire(group: FailureGroup, given: WireFilter, id: string): Output<'FailureGroup'> {
  const { target, targetKind, status, deadCount, retryingCount, cause } = group
  const isExpired = group.kind === 'EXPIRED'
  const kind = `FAILURE_KIND_${group.kind === 'EXPIRED' ? 'UNSPECIFIED' : group.kind}` as const
  const causeId = id || (given?.causeId ?? '')
  const ofCause = wholeMessage('TaskFilter', {
    ...given,
    target,
    targetKinds: [targetKind],
    causeId,
  })
  // Status 0 (no response) is selected as 0 to 99, which contains no real status. In JSON, 0 to 0
  // would be an empty range, which bulk calls reject.
  const httpStatuses = [{ first: status, last: status || 99 }]
  const filter = { ...ofCause, failureKinds: [kind], httpStatuses }
  // Limit the end time, so that the filter excludes tasks that fail after this count, such as a
  // redriven task that fails again.
  const endTime = { from: given?.endTime?.from ?? null, until: toTimestamp(group.lastDeadMs + 1) }
  const states = ['TASK_STATE_RETRYING', 'TASK_STATE_READY'] as const
  return {
    target,
    targetKind,
    url: group.url,
    kind,
    httpStatus: status,
    deadLetterCount: String(isExpired ? 0 : deadCount),
    retryingCount: String(retryingCount),
    readyCount: String(group.readyCount ?? 0),
    settledCount: String(group.settledCount ?? 0),
    dependentCount: String(group.dependentCount ?? 0),
    expiredCount: String(isExpired ? deadCount : 0),
    firstTime: toTimestamp(group.firstMs),
    lastTime: toTimestamp(group.lastMs),
    lastError: group.lastError,
    lastResponse: Buffer.from(group.lastResponse ?? ''),
    lastTaskId: group.lastTaskId,
    causeId: id,
    path: cause?.path ?? '',
    errorType: cause?.errorType ?? '',
    queue: cause?.queue ?? '',
    otherCauses: id !== '' && cause === undefined,
    deadLetterFilter: isExpired || deadCount === 0 ? null : { ...filter, endTime },
    retryingFilter:
      retryingCount === 0
        ? null
        : { ...filter, endTime: null, states, retryingKinds: ['RETRYING_KIND_BACKOFF'] },
    expiredFilter: isExpired ? { ...ofCause, endTime, states: ['TASK_STATE_EXPIRED'] } : null,
  }
}
