// Decides what an unfinished run takes from its schedule's new template, if the update asks for
// that. A customer who moves to a cheaper plan while a declined charge waits for its retry must not
// be charged the old price, whether that run was scheduled, triggered or backfilled.

import { compareBytes } from '#base/order'
import { isRuleActive } from '../level.ts'
import type { TaskDefinition, TaskRecord } from '../records/records.ts'
import { isOwn, type ScheduleRecord } from '../records/schedule-records.ts'
import type { State } from '../state.ts'
import { hasSameContent, readPayload } from '../tasks/spec-content.ts'
import { buildRunDefinition } from './run-age.ts'

/** Returns the run's new definition, or undefined if it keeps the one that it has. */
export function planRunUpdate(
  state: State,
  { definition, origin }: TaskRecord,
  schedule: ScheduleRecord,
  oldTemplate: TaskDefinition,
): TaskDefinition | undefined {
  const { fireAtMs } = definition
  if (isOwn(origin?.run?.source ?? 'MANUAL'))
    return buildRunDefinition(schedule, origin?.nominalMs ?? fireAtMs, fireAtMs)
  const { template } = schedule
  if (!isRuleActive(state, 'manualRunsTakeContent') || hasSameContent(template, oldTemplate))
    return undefined
  // Whoever starts a manual or backfilled run can override the template, and the record does not
  // say what was overridden. So the run keeps its queue and policy, and takes the new spec only in
  // place of an exact copy of the old one. Another handler might not be served in that queue.
  const isCopy = compareBytes(definition.spec, oldTemplate.spec) === 0
  if (!isCopy || template.extra?.handler !== definition.extra?.handler) return undefined
  return { ...definition, spec: template.spec, extra: template.extra }
}

/** Returns whether the run has the payload that the update has replaced in the template. */
export function hasReplacedPayload(
  { definition }: TaskRecord,
  { template }: ScheduleRecord,
  oldTemplate: TaskDefinition,
): boolean {
  const hasOldPayload = ({ spec }: TaskDefinition): boolean =>
    compareBytes(readPayload(spec), readPayload(oldTemplate.spec)) === 0
  return hasOldPayload(definition) && !hasOldPayload(template)
}
