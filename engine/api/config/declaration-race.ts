// Repeats a declaration that has lost the race to create a resource. This is common at an
// application's first start, when a producer creates its queue while a worker declares it.

import { status } from '@grpc/grpc-js'
import type { ResponseOf } from '../request/methods.ts'

type Answer = ResponseOf<'DeclareApplication'>

/** The second try finds the resource, and decides by its labels whether to take it over. */
export async function repeatAfterLostRace(declare: () => Promise<Answer>): Promise<Answer> {
  const first = await declare()
  if (!first.changes.some(({ error }) => error?.code === status.ALREADY_EXISTS)) return first
  const second = await declare()
  const made = first.changes.filter(({ error }) => error === null)
  const more = second.changes.filter(
    ({ kind, resourceId, error }) =>
      error !== null || !made.some((one) => one.kind === kind && one.resourceId === resourceId),
  )
  return { ...second, changes: [...made, ...more] }
}
