// The catalog: a table of versioned, opaque resources (namespaces, queues, calendars and so on),
// replicated by the metadata group. It is deterministic; resource-view.ts decodes the values.
//   RESOURCE-1. A change set is atomic, and each change names the version that it is based on.
//   RESOURCE-2. A repeated request gets the same answer and changes nothing (idempotency).
//   RESOURCE-3. Every replica has the same table at the same index. Listing, storage and eviction
//       follow key order or log order, never the history of a Map.

import { copyToOwnBuffer } from '#base/own-bytes'
import { assert } from '#base/assert'
import { compareText } from '#base/order'
import { setBounded } from '#engine/kernel/caches'

export type ResourceKind = keyof typeof countLimits

export interface ResourceRecord {
  readonly kind: ResourceKind
  /** `id` for a cluster-wide resource, `namespace/id` for one within a namespace. */
  readonly key: string
  /** The etag. It starts at 1 and never repeats, even if the key is removed and reused. */
  readonly version: number
  readonly createdMs: number
  readonly updatedMs: number
  readonly value: Uint8Array
}

export interface ResourceChange {
  readonly kind: ResourceKind
  readonly key: string
  /** The precondition: exactly this version, any existing version, or no record. */
  readonly expected: number | 'any' | 'absent'
  /** The new value, or undefined to remove the resource. */
  readonly value: Uint8Array | undefined
}

export interface ChangeResources {
  readonly changes: readonly ResourceChange[]
  /** The hash by which a repeated request is recognised, or 0 if the caller gave no request id. */
  readonly requestHash: number
  /** The proposer's wall clock. It is used only for the creation and update times. */
  readonly atMs: number
}

export type ResourceOutcome =
  | { readonly ok: true; readonly repeated: boolean; readonly versions: readonly number[] }
  | {
      readonly ok: false
      readonly code: 'EXISTS' | 'NOT_FOUND' | 'VERSION_MISMATCH' | 'LIMIT'
      /** The position of the refused change in the set. */
      readonly position: number
      readonly version: number
      /** The name of the limit that was reached, if the code is LIMIT. */
      readonly limit?: string
    }

/** The maximum counts and sizes. They are needed because every node holds the table in memory. */
export const resourceLimits = {
  /** Namespaces of the cluster. */
  namespacesMax: 1_000,
  /** Queues of the cluster, over all namespaces. */
  queuesMax: 10_000,
  /** Calendars of the cluster, over all namespaces. */
  calendarsMax: 1_000,
  /** Operations, ended ones included until they are removed. */
  operationsMax: 1_000,
  /** Concurrency keys with a limit, a weight or a pause of their own, over all queues. */
  keysMax: 10_000,
  /** Secrets that sign webhooks, over all namespaces. */
  secretsMax: 10_000,
  /** Credentials of the cluster, over all namespaces. */
  credentialsMax: 10_000,
  /** Connections to brokers, over all namespaces. */
  connectionsMax: 1_000,
  /** Targets that are disabled, over all namespaces. */
  disabledTargetsMax: 10_000,
  /** Hosts with a limit, over all namespaces. */
  hostLimitsMax: 10_000,
  /** API keys of the cluster. */
  apiKeysMax: 10_000,
  /** Certificate subjects that have roles. */
  subjectsMax: 10_000,
  /** Notification channels, over all namespaces. */
  channelsMax: 1_000,
  /** Notification rules, over all namespaces. */
  rulesMax: 1_000,
  /** Rules with alerts, including deleted ones whose last message is not delivered yet. */
  ruleStatesMax: 2_000,
  /** Acknowledged problems, over all namespaces. */
  acknowledgementsMax: 2_000,
  /** The current or last pause of the whole cluster. */
  clusterPausesMax: 1,
  /** The version that was finalized last. */
  clusterVersionsMax: 1,
  /** The record of the backup schedule's progress. */
  backupSchedulesMax: 1,
  /** Join tokens that were used within a week. */
  joinTokensMax: 1_000,
  /** Jobs that applications have declared, over all namespaces. */
  jobsMax: 10_000,
  /** The stored declarations of applications, over all namespaces. */
  declarationsMax: 1_000,
  /** Bytes of one value. */
  valueBytesMax: 256 << 10,
  /** Bytes of all values. */
  tableBytesMax: 32 << 20,
  /** Changes in one set. */
  changesMax: 1_000,
  /** Idempotency records over all kinds; the oldest is evicted first. */
  requestsRememberedMax: 4_096,
} as const

/** Every kind of resource, with the limit of its count. */
const countLimits = {
  namespace: 'namespacesMax',
  queue: 'queuesMax',
  calendar: 'calendarsMax',
  operation: 'operationsMax',
  key: 'keysMax',
  secret: 'secretsMax',
  credential: 'credentialsMax',
  connection: 'connectionsMax',
  disabledTarget: 'disabledTargetsMax',
  hostLimit: 'hostLimitsMax',
  apiKey: 'apiKeysMax',
  /** Records when an API key was last used. */
  apiKeyUse: 'apiKeysMax',
  subject: 'subjectsMax',
  channel: 'channelsMax',
  rule: 'rulesMax',
  ruleState: 'ruleStatesMax',
  acknowledgement: 'acknowledgementsMax',
  clusterPause: 'clusterPausesMax',
  clusterVersion: 'clusterVersionsMax',
  backupSchedule: 'backupSchedulesMax',
  joinToken: 'joinTokensMax',
  job: 'jobsMax',
  declaration: 'declarationsMax',
  seenForms: 'jobsMax',
} as const

export const resourceKinds = Object.keys(countLimits) as readonly ResourceKind[]

type Refused = Extract<ResourceOutcome, { readonly ok: false }>

/** The stored form: records in key order, idempotency records in log order. */
export interface StoredResources {
  readonly lastVersion: number
  readonly records: readonly ResourceRecord[]
  readonly requests: readonly (readonly [hash: number, versions: readonly number[]])[]
}

export const noResources: StoredResources = { lastVersion: 0, records: [], requests: [] }

export class ResourceTable {
  readonly #records = new Map<string, ResourceRecord>()
  readonly #counts = new Map<ResourceKind, number>()
  /** Caches the records of each kind in key order, since background jobs read them at each tick. */
  readonly #sorted = new Map<ResourceKind, readonly ResourceRecord[]>()
  readonly #requests = new Map<number, readonly number[]>()
  #bytes = 0
  /** All versions come from one counter, so a reused key never repeats one. */
  #lastVersion: number
  /** A counter that increases with every change, so that readers can invalidate their caches. */
  #generation: number

  /**
   * A table that replaces another, as after a snapshot, continues its generations. If it began at
   * zero again, a reader could take the pauses, limits and calendars in its cache for current ones.
   */
  constructor(stored: StoredResources = noResources, replaced?: ResourceTable) {
    this.#generation = replaced === undefined ? 0 : replaced.generation + 1
    this.#lastVersion = stored.lastVersion
    for (const record of stored.records) this.#put(record)
    for (const [hash, versions] of stored.requests) this.#requests.set(hash, versions)
  }

  get generation(): number {
    return this.#generation
  }

  get(kind: ResourceKind, key: string): ResourceRecord | undefined {
    return this.#records.get(toMapKey(kind, key))
  }

  countOf(kind: ResourceKind): number {
    return this.#counts.get(kind) ?? 0
  }

  /** Lists the records of a kind whose keys begin with `prefix`, in key order. */
  list(kind: ResourceKind, prefix = ''): ResourceRecord[] {
    let sorted = this.#sorted.get(kind)
    if (sorted === undefined) {
      sorted = [...this.#records.values()]
        .filter((record) => record.kind === kind)
        .sort((a, b) => compareText(a.key, b.key))
      this.#sorted.set(kind, sorted)
    }
    return sorted.filter(({ key }) => key.startsWith(prefix))
  }

  /** Applies a change set atomically (RESOURCE-1), unless it repeats a request (RESOURCE-2). */
  apply(set: ChangeResources): ResourceOutcome {
    const answered = set.requestHash === 0 ? undefined : this.#requests.get(set.requestHash)
    if (answered !== undefined) return { ok: true, repeated: true, versions: answered }
    const refused = this.#findRefusal(set)
    if (refused !== undefined) return refused
    const versions = set.changes.map((change) => this.#change(change, set.atMs))
    if (set.requestHash !== 0) {
      // Insertion order is log order here, and is stored as such (RESOURCE-3).
      setBounded(this.#requests, set.requestHash, versions, resourceLimits.requestsRememberedMax)
    }
    this.#generation += 1
    return { ok: true, repeated: false, versions }
  }

  /** Returns the versions that an earlier try of this request wrote, if it is still remembered. */
  answerTo(requestHash: number): readonly number[] | undefined {
    return this.#requests.get(requestHash)
  }

  toStored(): StoredResources {
    const kinds = [...this.#counts.keys()].sort((a, b) =>
      compareText(toMapKey(a, ''), toMapKey(b, '')),
    )
    const records = kinds.flatMap((kind) => this.list(kind))
    return { lastVersion: this.#lastVersion, records, requests: [...this.#requests] }
  }

  #findRefusal({ changes }: ChangeResources): Refused | undefined {
    const { changesMax, valueBytesMax, tableBytesMax } = resourceLimits
    const refuse = (code: Refused['code'], position: number, limit?: string): Refused => {
      const { kind, key } = changes[position] as ResourceChange
      const version = this.get(kind, key)?.version ?? 0
      return { ok: false, code, position, version, ...(limit === undefined ? {} : { limit }) }
    }
    if (changes.length > changesMax) return refuse('LIMIT', changesMax, 'changesMax')
    const added = new Map<ResourceKind, number>()
    const named = new Set<string>()
    let bytes = this.#bytes
    for (const [position, { kind, key, expected, value }] of changes.entries()) {
      assert(!named.has(toMapKey(kind, key)), 'a set names a resource once', () => key)
      named.add(toMapKey(kind, key))
      const found = this.get(kind, key)
      if (expected === 'absent' && found !== undefined) return refuse('EXISTS', position)
      if (expected !== 'absent' && found === undefined) return refuse('NOT_FOUND', position)
      const isVersion = typeof expected === 'number'
      if (isVersion && expected !== found?.version) return refuse('VERSION_MISMATCH', position)
      const size = value?.length ?? 0
      if (size > valueBytesMax) return refuse('LIMIT', position, 'valueBytesMax')
      bytes += size - (found?.value.length ?? 0)
      const more = (value === undefined ? 0 : 1) - (found === undefined ? 0 : 1)
      added.set(kind, (added.get(kind) ?? 0) + more)
      const limit = countLimits[kind]
      if (more > 0 && this.countOf(kind) + (added.get(kind) ?? 0) > resourceLimits[limit]) {
        return refuse('LIMIT', position, limit)
      }
    }
    if (bytes > tableBytesMax && bytes > this.#bytes) return refuse('LIMIT', 0, 'tableBytesMax')
    return undefined
  }

  #change({ kind, key, value }: ResourceChange, atMs: number): number {
    this.#lastVersion += 1
    const before = this.get(kind, key)
    if (before !== undefined) this.#remove(before)
    if (value === undefined) return this.#lastVersion
    const createdMs = before?.createdMs ?? atMs
    // The value is a view of its log entry, and would keep the set's other values in memory.
    const own = copyToOwnBuffer(value)
    this.#put({ kind, key, version: this.#lastVersion, createdMs, updatedMs: atMs, value: own })
    return this.#lastVersion
  }

  #put(record: ResourceRecord): void {
    this.#records.set(toMapKey(record.kind, record.key), record)
    this.#sorted.delete(record.kind)
    this.#counts.set(record.kind, this.countOf(record.kind) + 1)
    this.#bytes += record.value.length
  }

  #remove(record: ResourceRecord): void {
    this.#records.delete(toMapKey(record.kind, record.key))
    this.#sorted.delete(record.kind)
    this.#counts.set(record.kind, this.countOf(record.kind) - 1)
    this.#bytes -= record.value.length
  }
}

/** Builds changes that remove these records, unless they have changed meanwhile. */
export function buildRemovals(records: readonly ResourceRecord[]): ResourceChange[] {
  return records.map(({ kind, key, version }) => ({
    kind,
    key,
    expected: version,
    value: undefined,
  }))
}

function toMapKey(kind: ResourceKind, key: string): string {
  return `${kind} ${key}`
}
