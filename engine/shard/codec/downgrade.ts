// Commands as the build before this one would have said them, while a node still runs that one: it
// would pass over what it does not know, and its replicas would differ from the others
// (TOPOLOGY-17).
// Owns: what was added since then.  Does not: know who runs what
// (cluster/metadata/feature-levels.ts). When `commandLevel` is raised for a shard's command, what
// is new takes the place of this.

import type { CommandFields } from './command-codec.ts'
import { type ReservationFields, reservationFromFields } from './detail-codec.ts'

/** Fields of a result behind which `agesAnew` is told, in the second bit. */
const anewField = 12

/** Whether the build before would make something else of it. */
export function usesNewFields(command: CommandFields): boolean {
  // CreateTask: an edit of a debounced task counts although an attempt began, and has a bound.
  return command[0] === 2 && (command[4] as ReservationFields | null | undefined)?.[3] !== undefined
}

/**
 * Whether it says what version 0.1.0 had added: its entry is then marked with format 2, as it
 * always was. Every build that can be in a cluster with this one reads both.
 */
export function saysEarlierNews(command: CommandFields): boolean {
  switch (command[0]) {
    // CreateTask: that the holder of a dedupe key was the answer, as it was, is remembered.
    case 2:
      return command.length > 5 && isUnchanging(command[4])
    case 10:
      return (command[2] as readonly (readonly unknown[])[]).some(
        (result) => result.length > anewField && (Number(result[anewField]) & 2) !== 0,
      )
    // DeleteTask, RemoveSchedule: the request that made what they remove is remembered.
    case 23:
    case 35:
      return command.length > 6
    default:
      return false
  }
}

function isUnchanging(claim: unknown): boolean {
  return (
    Array.isArray(claim) &&
    reservationFromFields(claim as ReservationFields).onConflict === 'RETURN_EXISTING'
  )
}

export function downgrade(command: CommandFields): CommandFields {
  if (!usesNewFields(command)) return command
  const [code, key, definition, requestHash, claim, ...rest] = command
  return [code, key, definition, requestHash, (claim as ReservationFields).slice(0, 3), ...rest]
}
