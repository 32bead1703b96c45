// Tracks the webhook targets to which nothing is sent any more, in records that every node
// replicates. A target is disabled by a user, or by a response that the task's retry rules map to
// DISABLE_TARGET.
//   TARGET-1. A target is disabled on all nodes until a user enables it. If a node dies before it
//       records a disabling response, the next task gets that response again.

import type { Clock } from '#base/clock'
import { toTimestamp } from '#engine/kernel/wire-time'
import { childKey, joinKey, keyPrefix } from '#machine'
import { apiCodec, type MessageOutputs } from '#proto'
import type { ResourceReader, ResourceStore } from './resource-store.ts'
import { buildRemovals, type ResourceChange } from './resource-table.ts'

export type DisabledTargetMessage = MessageOutputs['DisabledTarget']

/** A URL within a namespace, together with the credential used for it. */
export interface TargetName {
  readonly namespace: string
  readonly url: string
  /** The credential's name, or '' if none is used. */
  readonly credential: string
}

/** The maximum number of pending changes. A further target is disabled by its next response. */
export const disablingMax = 100
const changeTimeoutMs = 5_000

export const targetCodec = apiCodec('DisabledTarget')

/** Builds the key `namespace/credential/url`. It is unambiguous, since only the URL has slashes. */
export function targetKey({ namespace, url, credential }: TargetName): string {
  return childKey(joinKey(namespace, credential), normalizeUrl(url))
}

/** Normalizes a URL and removes its fragment, which is never sent. */
export function normalizeUrl(url: string): string {
  const parsed = URL.parse(url)
  if (parsed === null) return url
  parsed.hash = ''
  return parsed.href
}

export class DisabledTargets {
  private readonly options: {
    /** Returns the store lazily, since the metadata group starts after this object is created. */
    readonly store: () => ResourceStore
    readonly clock: Clock
    readonly warn: (message: string, fields: Readonly<Record<string, unknown>>) => void
  }
  private readonly disabling = new Set<string>()

  constructor(options: DisabledTargets['options']) {
    this.options = options
  }

  /** Returns a message that says why the target is disabled, or undefined if it is enabled. */
  refusalOf(target: TargetName): string | undefined {
    const { table } = this.options.store()
    if (table.countOf('disabledTarget') === 0) return undefined
    const found = readTarget(table, targetKey(target))
    if (found === undefined) return undefined
    const since = new Date(Number(found.disableTime?.seconds ?? 0) * 1_000).toISOString()
    const by = found.taskId === '' ? 'by hand' : `by the answer to task ${found.taskId}`
    const why = found.reason === '' ? '' : `: ${found.reason}`
    return `its target is disabled since ${since}, ${by}${why}; enable it with "schedctl target enable"`
  }

  /** Disables a target in the background, because its response demanded that. */
  disable(target: TargetName, by: { readonly taskId: string; readonly reason: string }): void {
    const key = targetKey(target)
    if (this.disabling.has(key) || this.disabling.size >= disablingMax) return
    this.disabling.add(key)
    const { clock, warn } = this.options
    const atMs = clock.wallMs()
    const url = normalizeUrl(target.url)
    const value = targetCodec.encode({ ...target, ...by, url, disableTime: toTimestamp(atMs) })
    const changes = [{ kind: 'disabledTarget', key, expected: 'absent', value }] as const
    // The path and the query may hold a token. Editors find the whole URL through the task.
    const fields = { namespace: target.namespace, url: URL.parse(url)?.origin, task: by.taskId }
    const failed = 'a target could not be disabled'
    void this.options
      .store()
      .change({ changes, requestHash: 0, atMs }, changeTimeoutMs)
      .then((outcome) => {
        if (outcome.ok) warn('a target was disabled by its answer', fields)
        else if (outcome.code !== 'EXISTS') warn(failed, { ...fields, limit: outcome.limit ?? '' })
      })
      .catch((error: unknown) => warn(failed, { ...fields, error: String(error) }))
      .finally(() => this.disabling.delete(key))
  }
}

export function readTarget(table: ResourceReader, key: string): DisabledTargetMessage | undefined {
  const record = table.get('disabledTarget', key)
  return record === undefined ? undefined : targetCodec.decode(record.value)
}

/** How many disabled targets, and host limits, one change removes when a namespace is deleted. */
const removedMax = 90

export function buildTargetRemovals(table: ResourceReader, namespace: string): ResourceChange[] {
  const kinds = ['disabledTarget', 'hostLimit'] as const
  return kinds.flatMap((kind) =>
    buildRemovals(table.list(kind, keyPrefix(namespace)).slice(0, removedMax)),
  )
}
