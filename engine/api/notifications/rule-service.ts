// Implements the methods of NotificationService that manage rules. A rule says which problems raise
// an alert and which channels receive it. evaluator.ts evaluates the rules.

import {
  type Alert,
  readState,
  ruleCodec,
  type RuleMessage,
  decodeRule,
} from '#engine/catalog/notification-records'
import { SchedulerError } from '#engine/kernel/errors'
import { invalid, Violations } from '#engine/kernel/violations'
import { toTimestamp } from '#engine/kernel/wire-time'
import { keyPrefix } from '#machine'
import type { MessageOutputs } from '#proto'
import { callerHasRole } from '../access/guard.ts'
import { findBrokenChannels, findMissingReferences } from '../problems/rule-problems.ts'
import type { CallContext, ResourceContext } from '../request/context.ts'
import type { Methods } from '../request/methods.ts'
import {
  createResource,
  deleteResource,
  type EditableType,
  findRecord,
  getResource,
  listMethod,
  noRecordFields,
  type ResourceName,
  updateResource,
  withRecordFields,
} from '../service/crud.ts'
import { checkRule, ruleLimits } from './rule-input.ts'

const partial = 'not every shard can be read: problems may be missed, and no alert is resolved'

const rules: EditableType<RuleMessage> = {
  kind: 'rule',
  message: 'NotificationRule',
  find: findRecord('rule', decodeRule),
  check: checkRule,

  encode: ({ namespace, id: ruleId }, next) =>
    ruleCodec.encode({ ...next, ...noRecordFields, namespace, ruleId, alerts: [], warnings: [] }),

  toWire(resource, context) {
    const { alerts, isPartial } = readState(context.store.table, resource.record?.key ?? '')
    const { message } = resource
    const warnings = findMissingReferences(catalogOf(context), message.namespace, message).map(
      ({ problem }) => problem,
    )
    warnings.push(...findBrokenChannels(context.store.table, message))
    if (isPartial) warnings.push(partial)
    return { ...withRecordFields(resource), alerts: alerts.map(alertToWire), warnings }
  },

  /**
   * Rejects references to resources that do not exist, because a misspelt name would leave the rule
   * silent. An update may keep a reference that was already broken.
   */
  admit(context, name, next, call) {
    assertStorable(context, name, next, call)
    const { namespace, key } = name
    const record = context.store.table.get('rule', key)
    const before =
      record === undefined
        ? []
        : findMissingReferences(catalogOf(context), namespace, decodeRule(record))
    const v = new Violations()
    for (const { field, problem } of findMissingReferences(catalogOf(context), namespace, next)) {
      if (!before.some((known) => known.problem === problem)) v.add(field, problem)
    }
    v.check()
  },
}

/**
 * Rules from an applied configuration file may name a channel that does not exist yet, because
 * exported files never include channels.
 */
const appliedRules: EditableType<RuleMessage> = { ...rules, admit: assertStorable }
const chooseResourceType = (call: CallContext) => (call.isApplied === true ? appliedRules : rules)

export const ruleMethods: Methods<'NotificationService', ResourceContext> = {
  CreateNotificationRule: async (context, request, call) => ({
    rule: (await createResource(chooseResourceType(call), context, request, call)).resource,
  }),
  GetNotificationRule: async (...args) => ({ rule: await getResource(rules, ...args) }),
  ListNotificationRules: listMethod(rules, 'rules'),
  UpdateNotificationRule: async (context, request, call) => ({
    rule: await updateResource(chooseResourceType(call), context, request, call),
  }),
  DeleteNotificationRule: (...args) => deleteResource(rules, ...args),
}

/** Only a caller who may see the cluster's problems may have them sent somewhere. */
function assertMayWatch(
  before: RuleMessage | undefined,
  next: RuleMessage,
  { caller }: CallContext,
): void {
  const scope = next.problems?.scope ?? 'PROBLEM_SCOPE_NAMESPACE'
  const isAdded =
    (scope !== 'PROBLEM_SCOPE_NAMESPACE' && scope !== before?.problems?.scope) ||
    (next.lowDisks && !before?.lowDisks) ||
    (next.failingBackups && !before?.failingBackups)
  if (!isAdded || caller === undefined || callerHasRole(caller, 'ROLE_VIEWER', undefined)) return
  const message =
    `${caller.actor} may not watch the disks, the backups or problems outside its namespace: ` +
    'it needs the role viewer in all namespaces'
  const metadata = { role: 'viewer', namespace: '' }
  throw new SchedulerError('PERMISSION_DENIED', message, { metadata })
}

function assertStorable(
  { store }: ResourceContext,
  name: ResourceName,
  next: RuleMessage,
  call: CallContext,
): void {
  const stored = store.table.get('rule', name.key)
  assertMayWatch(stored && decodeRule(stored), next, call)
  if (next.queue !== '') return
  const max = ruleLimits.namespaceRulesMax
  const wide = store.table
    .list('rule', keyPrefix(name.namespace))
    .filter((one) => !decodeRule(one).queue)
  if (wide.length < max || wide.some(({ key }) => key === name.key)) return
  const problem = `${max} rules watch the whole namespace already, which is the limit`
  throw invalid('rule.queue', `is required: ${problem}; a rule can have several channels`)
}

const catalogOf = ({ store, view }: ResourceContext) => ({ table: store.table, view })

function alertToWire(alert: Alert): MessageOutputs['Alert'] {
  return {
    condition: `ALERT_CONDITION_${alert.condition}`,
    startTime: toTimestamp(alert.startedMs),
    endTime: alert.status === 'firing' ? null : toTimestamp(alert.revisedMs),
    subjectCount: alert.subjectCount,
    subjects: alert.subjects.map((subject) => ({ kind: '', ...subject })),
    deliveries: alert.deliveries.map(({ channel, isSent, error, failingSinceMs }) => ({
      channel,
      delivered: isSent,
      lastError: error,
      failingSinceTime: toTimestamp(failingSinceMs),
    })),
  }
}
