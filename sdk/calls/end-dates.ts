// A cluster stores a schedule's end as a date only once its upgrade to 0.13.0 is finalized. Until
// then we send the last instant of that day instead, which stays right unless the zone changes.

import { findEndOfDay, type ScheduleSpec } from '../../proto/index.ts'
import { wireTime } from '../base/wire-values.ts'

export interface RequestWithSpecs {
  readonly spec?: ScheduleSpec | null
  readonly schedule?: RequestWithSpecs | null
  readonly schedules?: readonly RequestWithSpecs[]
  readonly resources?: readonly RequestWithSpecs[]
  readonly updateMask?: { readonly paths?: readonly string[] } | null
}

/** Returns whether the request is an update that leaves the stored schedule's zone as it is. */
export function keepsZone({ schedule, updateMask }: RequestWithSpecs): boolean {
  const paths = updateMask?.paths ?? []
  if (paths.length === 0) return !schedule?.spec?.timeZone
  return !paths.includes('spec') && !paths.includes('spec.time_zone')
}

/** Replaces each end date by a time. `storedZone`, if given, overrules the zones of the request. */
export function replaceEndDates<Request extends RequestWithSpecs>(
  request: Request,
  storedZone?: string,
): Request {
  const { spec, schedule, schedules, resources, updateMask } = request
  const replace = (inner: RequestWithSpecs) => replaceEndDates(inner, storedZone)
  const paths = updateMask?.paths?.map((path) => path.replace('spec.end_date', 'spec.end_time'))
  return {
    ...request,
    ...(spec && { spec: replaceEndDate(spec, storedZone ?? spec.timeZone) }),
    ...(schedule && { schedule: replace(schedule) }),
    ...(schedules && { schedules: schedules.map(replace) }),
    ...(resources && { resources: resources.map(replace) }),
    ...(paths && { updateMask: { paths: [...new Set(paths)] } }),
  }
}

/** An end that is invalid, or given twice, stays as it is, so that the request is refused. */
function replaceEndDate(spec: ScheduleSpec, timeZone: string | undefined): ScheduleSpec {
  const { endDate, ...rest } = spec
  if (!endDate || spec.endTime) return spec
  const endMs = findEndOfDay(endDate, timeZone || 'UTC')
  return Number.isNaN(endMs) ? spec : { ...rest, endTime: wireTime(new Date(endMs), 'endTime') }
}
