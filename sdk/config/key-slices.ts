// A queue may have settings for thousands of concurrency keys, which is more than fits into one
// call. Export and apply then repeat the queue, each time with a slice of its keys. That is safe
// because an apply does not change keys that it does not mention. This file splits and joins the
// slices, so that callers see one queue.

import type { MessageOutputs } from '../../proto/index.ts'
import { invalidArgument } from '../base/errors.ts'
import { partLimits, type Resource } from './resource-parts.ts'

type Exported = MessageOutputs['Resource']
type Change = MessageOutputs['ResourceChange']

/** Joins the slices of a queue that follow each other in an export. */
export async function* joinKeySlices(
  resources: AsyncIterable<Exported>,
): AsyncGenerator<Exported, void, undefined> {
  let held: Exported | undefined
  for await (const resource of resources) {
    if (held?.queue && held.queue.queueId === resource.queue?.queueId) {
      held = { ...resource, keys: [...held.keys, ...resource.keys] }
      continue
    }
    if (held !== undefined) yield held
    held = resource
  }
  if (held !== undefined) yield held
}

interface Slice {
  readonly resource: Resource
  /** The position of its queue among the given resources. */
  readonly at: number
  /** The position of its first key among those of the queue. */
  readonly firstKey: number
}

/**
 * Splits the queues of an apply into slices. `resources` has the given resources at their original
 * positions, followed by the additional slices.
 */
export class KeySlices {
  readonly resources: readonly Resource[]
  private readonly givenCount: number
  private readonly further: Slice[] = []

  constructor(given: readonly Resource[]) {
    const size = partLimits.ownMax
    this.givenCount = given.length
    const first = given.map((resource, at) => {
      const { queue, keys = [] } = resource
      if (!queue || keys.length <= size) return resource
      refuseKeyTwice(keys, at)
      for (let firstKey = size; firstKey < keys.length; firstKey += size) {
        // Only the first slice checks the etag, because applying that slice may change it.
        const slice = { queue: { ...queue, etag: '' }, keys: keys.slice(firstKey, firstKey + size) }
        this.further.push({ resource: slice, at, firstKey })
      }
      return { ...resource, keys: keys.slice(0, size) }
    })
    this.resources = [...first, ...this.further.map(({ resource }) => resource)]
  }

  /**
   * Rewrites the field paths in an error text, so that they refer to the caller's resources instead
   * of slices.
   */
  toCallerPaths(text: string): string {
    const path = /\bresources\[(\d+)\](?:\.keys\[(\d+)\])?/g
    return text.replaceAll(path, (whole, at: string, key: string | undefined) => {
      const slice = this.further[Number(at) - this.givenCount]
      if (slice === undefined) return whole
      const inKeys = key === undefined ? '' : `.keys[${slice.firstKey + Number(key)}]`
      return `resources[${slice.at}]${inKeys}`
    })
  }

  /**
   * Merges the changes of the slices, so that there is one change for each of the caller's
   * resources.
   */
  join(changes: readonly Change[]): Change[] {
    const joined = changes.slice(0, this.givenCount)
    for (const [position, { at }] of this.further.entries()) {
      const [first, next] = [joined[at], changes[this.givenCount + position]]
      if (first === undefined || next === undefined) continue
      joined[at] = {
        ...first,
        action: first.action === 'CHANGE_ACTION_NONE' ? next.action : first.action,
        fields: [...first.fields, ...next.fields.filter(({ path }) => path.startsWith('keys['))],
        error: first.error ?? next.error,
      }
    }
    return joined
  }
}

/** Rejects duplicate keys. The server cannot detect them, because it sees one slice at a time. */
function refuseKeyTwice(keys: NonNullable<Resource['keys']>, at: number): void {
  const named = new Set<string>()
  for (const [position, { key = '' }] of keys.entries()) {
    const field = `resources[${at}].keys[${position}].key`
    if (named.has(key)) throw invalidArgument(field, `"${key}" is given twice`)
    named.add(key)
  }
}
