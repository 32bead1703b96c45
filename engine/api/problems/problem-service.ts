// Implements the methods of NotificationService that list problems and acknowledge them.
//   PROBLEM-5. A caller sees only the problems of namespaces that it may view, and node problems
//       only if it may view the cluster. A receiver's response body is included only if the caller
//       may read the responses of that namespace's tasks.

import { decodeRuleState } from '#engine/catalog/notification-records'
import { buildRemovals } from '#engine/catalog/resource-table'
import { toSingleLine } from '#engine/delivery/notifications/notification'
import { SchedulerError } from '#engine/kernel/errors'
import { Violations } from '#engine/kernel/violations'
import { timestampMs, toDuration, toTimestamp } from '#engine/kernel/wire-time'
import type { Output } from '#engine/kernel/wire-types'
import { sampleLimits } from '#engine/shard/stats/failure-samples'
import { redactText } from '#engine/kernel/redaction'
import { namespaceOf } from '#machine'
import { apiLimits } from '#proto'
import { callerHasRole } from '../access/guard.ts'
import type { CallContext, ResourceContext, Role } from '../request/context.ts'
import type { Methods } from '../request/methods.ts'
import { checkPaging } from '../request/paging.ts'
import { checkText } from '../request/policy-input.ts'
import { commitChanges, paginateMessages } from '../request/resource-calls.ts'
import { checkNamespace, checkRequestId } from '../request/validate.ts'
import { checkNamespaceOrAll } from '../service/checks.ts'
import {
  type Acknowledgement,
  acknowledgementLimits,
  decodeAcknowledgement,
  computeAcknowledgementBounds,
  encodeAcknowledgement,
} from './acknowledgements.ts'
import type { RankedProblem, ProblemList } from './problem-list.ts'
import type { ProblemReader } from './problem-reader.ts'
import { formatCommand, problemKey, type Problem } from './problem.ts'

interface ProblemContext extends ResourceContext {
  readonly reader: ProblemReader
}

export const problemMethods: Methods<'NotificationService', ProblemContext> = {
  async ListProblems({ reader }, request, call) {
    const v = new Violations()
    const namespace = checkNamespaceOrAll(v, request.namespace)
    const paging = checkPaging(v, request)
    v.check()
    assertViewsAny(call)
    const { list } = await reader.read()
    const visible = list.listRanked().filter(({ problem }) => isVisible(problem, call))
    const asked = visible.filter(
      ({ problem }) => namespace === '-' || ['', namespace].includes(problem.namespace),
    )
    const page = paginateMessages(asked, paging, ({ rank }) => rank, {
      message: 'Problem',
      toWire: ({ problem, acknowledgement }) => toWire(problem, acknowledgement, call),
    })
    const summaries = summarizeByNamespace(list, visible, call)
    return { problems: page.items, nextPageToken: page.nextPageToken, summaries }
  },

  async AcknowledgeProblem(context, request, call) {
    const { store, clock, reader } = context
    const v = new Violations()
    const { key, requestId } = checkProblem(v, request)
    checkText({ v, field: 'note' }, request.note, apiLimits.reasonCharsMax)
    const untilMs = checkEnd(v, timestampMs(request.until), clock.wallMs())
    v.check()
    const problem = findProblem(await reader.lookFor(key), key)
    const given = {
      actor: call.actor ?? 'anonymous',
      note: request.note,
      atMs: clock.wallMs(),
      untilMs,
      ...computeAcknowledgementBounds(problem),
    }
    await commitChanges(context, { call, requestId, method: 'AcknowledgeProblem' }, () => {
      const expected = store.table.get('acknowledgement', key)?.version ?? 'absent'
      return [{ kind: 'acknowledgement', key, expected, value: encodeAcknowledgement(given) }]
    })
    // Read the record back, because a retried request keeps the original acknowledgement.
    const record = store.table.get('acknowledgement', key)
    return { problem: toWire(problem, record && decodeAcknowledgement(record), call) }
  },

  async UnacknowledgeProblem(context, request, call) {
    const { store, reader } = context
    const v = new Violations()
    const { key, requestId } = checkProblem(v, request)
    v.check()
    await store.refresh(call.timeoutMs)
    if (store.table.get('acknowledgement', key) === undefined) {
      findProblem(await reader.lookFor(key), key)
      return {}
    }
    await commitChanges(context, { call, requestId, method: 'UnacknowledgeProblem' }, () =>
      buildRemovals([store.table.get('acknowledgement', key) ?? []].flat()),
    )
    return {}
  },
}

const hasRole = ({ caller }: CallContext, role: Role, namespace: string | undefined): boolean =>
  caller === undefined || callerHasRole(caller, role, namespace)

/**
 * Rejects a caller that may view no namespace, such as a worker's API key. An empty list would
 * wrongly suggest that there are no problems.
 */
function assertViewsAny({ caller }: CallContext): void {
  if (
    caller === undefined ||
    caller.grants.some(({ namespace }) => callerHasRole(caller, 'ROLE_VIEWER', namespace))
  )
    return
  const message = `${caller.actor} may not list problems: it needs the role viewer in a namespace`
  throw new SchedulerError('PERMISSION_DENIED', message, {
    metadata: { role: 'viewer', namespace: '' },
  })
}

function isVisible({ namespace, kind }: Problem, call: CallContext): boolean {
  if (namespace !== '') return hasRole(call, 'ROLE_VIEWER', namespace)
  return kind !== 'CLUSTER_DEGRADED' || hasRole(call, 'ROLE_VIEWER', undefined)
}

function checkProblem(
  v: Violations,
  request: { readonly namespace: string; readonly problemId: string; readonly requestId: string },
): { readonly key: string; readonly requestId: string } {
  const namespace = checkNamespace(v, 'namespace', request.namespace)
  const id = request.problemId
  if (id === '') v.add('problem_id', 'is required; "schedctl problems" lists the ids')
  checkText({ v, field: 'problem_id' }, id, apiLimits.descriptionCharsMax)
  return { key: problemKey({ namespace, id }), requestId: checkRequestId(v, request.requestId) }
}

function checkEnd(v: Violations, untilMs: number | undefined, nowMs: number): number {
  const { spanMsDefault, spanMsMax } = acknowledgementLimits
  if (untilMs === undefined) return nowMs + spanMsDefault
  // Allow one extra minute, because the caller's clock may be slightly ahead.
  if (untilMs <= nowMs || untilMs > nowMs + spanMsMax + 60_000) {
    v.add('until', 'must be within the next 30 days; leave it unset for 24 hours')
  }
  return untilMs
}

function findProblem(list: ProblemList, key: string): Problem {
  const problem = list.get(key)
  if (problem !== undefined) return problem
  const id = key.slice(key.indexOf('/') + 1)
  const message =
    list.get(`/${id}`) === undefined
      ? `namespace ${namespaceOf(key)} has no problem ${id}; it may be over`
      : `${id} is a problem of the whole cluster, which cannot be acknowledged`
  throw new SchedulerError('RESOURCE_NOT_FOUND', message, {
    metadata: { kind: 'problem', id: key },
  })
}

function toWire(
  problem: Problem,
  given: Acknowledgement | undefined,
  call: CallContext,
): Output<'Problem'> {
  const { namespace, sample } = problem
  const words = problem.words()
  const { error = '', response = '' } = sample ?? {}
  // A list of all namespaces is not redacted as a whole, because the role differs among them.
  const whole = response.trim() === '' ? error : `${error}: ${response}`
  const shown = hasRole(call, 'ROLE_EDITOR', namespace) ? whole : redactText(error)
  return {
    namespace,
    problemId: problem.id,
    kind: `PROBLEM_KIND_${problem.kind}`,
    severity: `ALERT_SEVERITY_${problem.severity}`,
    subjectKind: problem.subjectKind,
    subject: problem.subject,
    queue: problem.queue ?? '',
    count: String(problem.count),
    title: words.title,
    detail: words.detail ?? '',
    error: toSingleLine(shown, sampleLimits.wordsMax),
    sinceTime: toTimestamp(problem.sinceMs ?? 0),
    remedy: words.remedy,
    command: formatCommand(problem, words),
    acknowledgement:
      given === undefined
        ? null
        : {
            actor: given.actor,
            note: given.note,
            createTime: toTimestamp(given.atMs),
            until: toTimestamp(given.untilMs),
            endCount: String(given.endCount),
          },
  }
}

/** Builds one summary per namespace. `visible` is sorted worst first, and so is the result. */
function summarizeByNamespace(
  { scene }: ProblemList,
  visible: readonly RankedProblem[],
  call: CallContext,
): Output<'ProblemSummary'>[] {
  const byNamespace = Map.groupBy(visible, ({ problem }) => problem.namespace)
  const alertCounts = new Map<string, number>()
  for (const record of scene.table.list('ruleState')) {
    const namespace = namespaceOf(record.key)
    const open = decodeRuleState(record).alerts.filter(({ status }) => status === 'firing')
    if (open.length === 0 || !hasRole(call, 'ROLE_VIEWER', namespace)) continue
    alertCounts.set(namespace, (alertCounts.get(namespace) ?? 0) + open.length)
  }
  return [...new Set([...byNamespace.keys(), ...alertCounts.keys()])].map((namespace) => {
    const all = byNamespace.get(namespace) ?? []
    const open = all.filter(({ acknowledgement }) => acknowledgement === undefined)
    const worst = open[0]?.problem
    const queues = [...scene.survey.queuesOf(namespace).values()]
    return {
      namespace,
      problemCount: open.length,
      acknowledgedCount: all.length - open.length,
      severity: `ALERT_SEVERITY_${worst?.severity ?? 'UNSPECIFIED'}`,
      title: worst?.words().title ?? '',
      deadLetterCount: String(queues.reduce((sum, { dead, settled }) => sum + dead + settled, 0)),
      delay: toDuration(queues.reduce((most, { lateMs }) => Math.max(most, lateMs), 0)),
      openAlertCount: alertCounts.get(namespace) ?? 0,
    }
  })
}
