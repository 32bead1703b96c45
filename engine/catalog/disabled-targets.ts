// Which targets are disabled, and the way from an answer that says so to the directory.
// Owns: the records, their names, a bounded number of changes on their way.  Does not: judge
// answers (delivery/retry-rules.ts), serve the API (target-service.ts).
//   TARGET-1. A target is disabled for all nodes, until somebody enables it. An answer that
//       disables it and is lost with its node comes again with the next task.

import type { Clock } from '#base/clock'
import { toTimestamp } from '#engine/kernel/wire-time'
import { apiCodec, type MessageOutputs } from '#proto'
import type { ResourceReader, ResourceStore } from './resource-store.ts'
import type { ResourceChange } from './resource-table.ts'

export type DisabledTargetMessage = MessageOutputs['DisabledTarget']

/** A URL of a namespace, with what proves who asks. */
export interface TargetName {
  readonly namespace: string
  readonly url: string
  /** '' : none. */
  readonly credential: string
}

/** Targets that answers disable at the same moment; of more the next answer says it again. */
export const disablingMax = 100
const changeTimeoutMs = 5_000

export const targetCodec = apiCodec('DisabledTarget')

/** Neither namespaces nor credentials have slashes: what is behind the second one is the URL. */
export function targetKey({ namespace, url, credential }: TargetName): string {
  return `${namespace}/${credential}/${plainUrl(url)}`
}

/** However it was written; without a fragment, which nobody sends. */
export function plainUrl(url: string): string {
  const parsed = URL.parse(url)
  if (parsed === null) return url
  parsed.hash = ''
  return parsed.href
}

export class DisabledTargets {
  private readonly door: () => ResourceStore
  private readonly clock: Clock
  private readonly warn: (message: string, fields: Readonly<Record<string, unknown>>) => void
  private readonly disabling = new Set<string>()

  constructor(options: {
    /** There once the node has its directory; asked when attempts run. */
    readonly door: () => ResourceStore
    readonly clock: Clock
    readonly warn: (message: string, fields: Readonly<Record<string, unknown>>) => void
  }) {
    this.door = options.door
    this.clock = options.clock
    this.warn = options.warn
  }

  /** Why nothing is sent to a target; undefined: it is enabled. */
  refusalOf(target: TargetName): string | undefined {
    const { table } = this.door()
    if (table.countOf('disabledTarget') === 0) return undefined
    const found = readTarget(table, targetKey(target))
    if (found === undefined) return undefined
    const since = new Date(Number(found.disableTime?.seconds ?? 0) * 1_000).toISOString()
    const by = found.taskId === '' ? 'by hand' : `by the answer to task ${found.taskId}`
    const why = found.reason === '' ? '' : `: ${found.reason}`
    return `its target is disabled since ${since}, ${by}${why}; enable it by EnableTarget`
  }

  /** An answer says that nothing is to be sent there any more. */
  disable(target: TargetName, by: { readonly taskId: string; readonly reason: string }): void {
    const key = targetKey(target)
    if (this.disabling.has(key) || this.disabling.size >= disablingMax) return
    this.disabling.add(key)
    const atMs = this.clock.wallMs()
    const value = targetCodec.encode({
      ...target,
      ...by,
      url: plainUrl(target.url),
      disableTime: toTimestamp(atMs) as DisabledTargetMessage['disableTime'],
    })
    const change = { kind: 'disabledTarget', key, expected: 'absent', value } as const
    const told = { namespace: target.namespace, url: target.url, task: by.taskId }
    const set = { changes: [change], requestHash: 0, atMs }
    void this.door()
      .change(set, changeTimeoutMs)
      .then(
        (outcome) => {
          if (outcome.ok) this.warn('a target was disabled by its answer', told)
          else if (outcome.code !== 'EXISTS') {
            this.warn('a target could not be disabled', { ...told, limit: outcome.limit ?? '' })
          }
        },
        (error: unknown) => {
          this.warn('a target could not be disabled', { ...told, error: String(error) })
        },
      )
      .finally(() => this.disabling.delete(key))
  }
}

export function readTarget(table: ResourceReader, key: string): DisabledTargetMessage | undefined {
  const record = table.get('disabledTarget', key)
  return record === undefined ? undefined : targetCodec.decode(record.value)
}

/** Of each kind what goes with its namespace, in one change with its keys. */
const removedMax = 90

export function targetRemovals(table: ResourceReader, namespace: string): ResourceChange[] {
  return (['disabledTarget', 'hostLimit'] as const).flatMap((kind) =>
    table
      .list(kind)
      .filter(({ key }) => key.startsWith(`${namespace}/`))
      .slice(0, removedMax)
      .map(({ key, version }) => ({ kind, key, expected: version, value: undefined })),
  )
}
