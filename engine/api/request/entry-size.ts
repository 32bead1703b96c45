// Estimates how large commands are in a log entry, and splits a batch accordingly. The limit on a
// request's size is not enough: each task may inherit far more from its job than the request holds.

import type { TaskDefinition } from '#machine'

export function estimateDefinitionBytes({ spec, extra }: TaskDefinition): number {
  if (extra === undefined) return spec.length
  let bytes = spec.length + (extra.basicSpec?.length ?? 0)
  for (const { definition } of extra.callbacks) bytes += definition.spec.length
  return bytes
}

/** Splits the items, in order, into parts of about `bytesMax`. */
export function splitBySize<T>(
  items: readonly T[],
  bytesMax: number,
  estimateBytes: (item: T) => number,
): Iterable<T[]> {
  let bytes = 0
  return Map.groupBy(items, (item) =>
    Math.floor((bytes += estimateBytes(item)) / bytesMax),
  ).values()
}
