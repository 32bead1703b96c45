// Layouts of the traces that edits leave in tasks and schedules: request ids and revisions.

import type { IdempotencyRecord, Revision } from '#machine'
import { flag, listOf, number, recordLayout } from './layout.ts'

export const request = recordLayout<IdempotencyRecord>(3, {
  hash: number,
  version: number,
  attempt: number,
})
export const requests = listOf(request)

export const revision = recordLayout<Revision>(4, {
  index: number,
  keyIndex: number,
  outdatedToken: number,
  hasLostAttempts: flag,
})
