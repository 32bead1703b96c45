// The parameters and the progress that a backfill stores in its operation's record. Version 0.12.0
// may continue the operation during an upgrade. It keeps the fields that it does not know.

import type { OperationRequest } from '#engine/catalog/operation-record'
import type { Overlap } from '#engine/api/schedules/schedule-actions'
import { decodeSchedule, encodeSchedule } from '#engine/shard/codec/schedule-spec'
import { lifeOf, type ScheduleRecord } from '#machine'
import { apiCodec } from '#proto'
import type { Coverage } from './covered-ranges.ts'

export interface BackfillDetails extends Coverage {
  readonly scheduleId: string
  readonly fromMs: number
  readonly untilMs: number
  /** If this is empty, the schedule's policy applies. */
  readonly overlap: Overlap | ''
  readonly newestFirst: boolean
  /**
   * Set if the backfill was restored from a backup. It is a time in the period that the restore
   * lost, during which the old cluster may have continued this backfill.
   */
  readonly lostMs?: number
  /**
   * This is absent if 0.12.0 has accepted the backfill. Such a backfill runs unknown times, and
   * follows the times and the overlap policy of whichever schedule has its id.
   */
  readonly terms?: BackfillTerms
}

/** What was settled when the backfill was accepted, and holds however long it waits. */
export interface BackfillTerms {
  /** Tells the schedule from a later one with the same id. */
  readonly scheduleNumber: number
  /** The schedule's times, in the format of `ScheduleRecord.spec`. */
  readonly times: Uint8Array
  /** If true, the times of which nothing is known run too. */
  readonly force: boolean
  /** True if the caller has named no overlap policy. */
  readonly hasDefaultOverlap: boolean
}

export function detailsOf({ details }: OperationRequest): BackfillDetails {
  return details as unknown as BackfillDetails
}

/** Encodes a schedule's times without its other settings, which only cost room in the record. */
export function encodeTimes(schedule: ScheduleRecord): Uint8Array {
  const stored = decodeSchedule(schedule.spec)
  const codec = apiCodec('Schedule')
  return encodeSchedule({
    ...stored,
    message: codec.decode(codec.encode({ spec: stored.message.spec })),
  })
}

/** Chooses the policy that skips no run, and lets runs overlap only if the schedule does. */
export function chooseDefaultOverlap(schedule: ScheduleRecord): Overlap {
  return lifeOf(schedule).policy.overlap === 'ALLOW_ALL' ? 'ALLOW_ALL' : 'BUFFER_ALL'
}

/** Chooses the policy for a backfill's next runs. The default follows updates of the schedule. */
export function chooseOverlap(details: BackfillDetails, schedule: ScheduleRecord): Overlap {
  if (details.terms?.hasDefaultOverlap === true) return chooseDefaultOverlap(schedule)
  return details.overlap || lifeOf(schedule).policy.overlap
}
