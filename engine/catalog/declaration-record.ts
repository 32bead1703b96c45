// The replicated record of what one revision of an application has declared. A revision is one
// deployed version of the code. A record is in one of three states:
//
//   waiting    It could not be applied in full, because workers of another revision were connected.
//   current    It is the declaration that was applied last.
//   replaced   Another one has been applied since. It is kept in case its workers come back.

import { deflateRawSync, inflateRawSync } from 'node:zlib'
import { memoized } from '#engine/kernel/caches'
import { defaultQueue } from '#engine/kernel/default-names'
import { computeInputForm } from '#engine/kernel/input-form'
import { childKey, joinKey, keyPrefix } from '#machine'
import { apiCodec, type MessageOutputs } from '#proto'
import type { ResourceReader } from './resource-store.ts'
import type { ResourceRecord } from './resource-table.ts'

export type DeclareRequest = MessageOutputs['DeclareApplicationRequest']

/** The label that names the revision which a worker runs. */
export const revisionLabel = 'schedd/revision'

/** How long after a declaration the first workers of its revision are expected to connect. */
export const rolloutMsMax: number = 15 * 60_000

/** These fields are stored as JSON, so they must not be renamed. */
export interface DeclarationFacts {
  readonly namespace: string
  readonly application: string
  readonly revision: string
  /**
   * True if no worker of this revision was connected, as when a deploy step declares. Otherwise it
   * may well come from an old instance, which repeats its declaration every minute.
   */
  readonly isAhead: boolean
  /** The caller's name in the audit log. It is absent if access control was off. */
  readonly actor?: string | undefined
  /** True if the caller was allowed to write queues. */
  readonly isAdmin: boolean
}

/** These fields are stored next to the facts. The records of 0.7.0 have none of them. */
export interface DeclarationStatus {
  /** It is absent while the declaration waits. */
  readonly state?: 'current' | 'replaced' | undefined
  /** Numbers an application's revisions in the order in which they were first deployed. */
  readonly order?: number
  /** When this revision was first declared. */
  readonly firstMs?: number
  /** When the declaration began to wait, and how many changes it had to defer then. */
  readonly waitingSinceMs?: number
  readonly deferredCount?: number
  /** When a current declaration is applied once more, to delete what it has spared so far. */
  readonly finishAtMs?: number | undefined
}

export interface StoredDeclaration extends DeclarationFacts, DeclarationStatus {
  readonly record: ResourceRecord
}

const requestCodec = apiCodec('DeclareApplicationRequest')

/**
 * Encodes the facts as one line of JSON, followed by the request. The request is compressed, since
 * the jobs of a large application repeat much and would not fit into a record otherwise.
 */
export function encodeDeclaration(
  facts: DeclarationFacts & DeclarationStatus,
  request: DeclareRequest,
): Uint8Array {
  const line = Buffer.from(`${JSON.stringify(facts)}\n`)
  return Buffer.concat([line, deflateRawSync(requestCodec.encode(request))])
}

const newline = 0x0a

export function encodeAsReplaced({ record: { value }, ...facts }: StoredDeclaration): Uint8Array {
  const line = Buffer.from(JSON.stringify({ ...facts, state: 'replaced' }))
  return Buffer.concat([line, value.subarray(value.indexOf(newline))])
}

export const decodeDeclaration: (record: ResourceRecord) => StoredDeclaration = memoized(
  (record) => {
    const line = Buffer.from(record.value.subarray(0, record.value.indexOf(newline)))
    return { ...(JSON.parse(line.toString()) as DeclarationFacts), record }
  },
)

export function decodeDeclaredRequest({ record: { value } }: StoredDeclaration): DeclareRequest {
  return requestCodec.decode(inflateRawSync(value.subarray(value.indexOf(newline) + 1)))
}

export function buildDeclarationKey({
  namespace,
  application,
  revision,
}: Pick<DeclarationFacts, 'namespace' | 'application' | 'revision'>): string {
  return childKey(joinKey(namespace, application), revision)
}

/** Lists an application's declarations, the most recently written first. */
export function listDeclarations(
  table: ResourceReader,
  namespace: string,
  application: string,
): StoredDeclaration[] {
  const records = table.list('declaration', keyPrefix(joinKey(namespace, application)))
  return records.sort((a, b) => b.version - a.version).map(decodeDeclaration)
}

export const isWaiting = ({ state }: StoredDeclaration): boolean => state === undefined

/**
 * Returns whether an older revision has been in force after this one. A record is written when it
 * is applied and when it is replaced, so the versions of the records give the order of those events.
 */
export function wasRolledBack(
  { state, order = Infinity, record }: StoredDeclaration,
  all: readonly StoredDeclaration[],
): boolean {
  const isOlderAndLater = (other: StoredDeclaration): boolean =>
    !isWaiting(other) && (other.order ?? Infinity) < order && other.record.version > record.version
  return state === 'replaced' && all.some(isOlderAndLater)
}

/** Returns whether the declaration announces a revision whose workers should connect soon. */
export function isRollingOut(declaration: StoredDeclaration, nowMs: number): boolean {
  const { isAhead, record } = declaration
  return isWaiting(declaration) && isAhead && nowMs < record.updatedMs + rolloutMsMax
}

export interface JobOutline {
  readonly queue: string
  readonly hasFailureHandler: boolean
  readonly form: string
}

/** The names in a declaration, without its settings and schemas. */
export interface DeclarationOutline {
  /** The queues that it declares, or that its jobs use. */
  readonly queues: ReadonlySet<string>
  readonly schedules: ReadonlySet<string>
  readonly jobs: ReadonlyMap<string, JobOutline>
}

const outlineRecord = memoized((record: ResourceRecord): DeclarationOutline => {
  const { resources, jobs } = decodeDeclaredRequest(decodeDeclaration(record))
  const outlines = jobs.map(({ jobId, taskTemplate, hasFailureHandler, inputSchema }) => {
    const queue = taskTemplate?.queue || defaultQueue
    return [jobId, { queue, hasFailureHandler, form: computeInputForm(inputSchema) }] as const
  })
  const queues = resources.flatMap(({ queue }) => queue?.queueId ?? [])
  return {
    queues: new Set([...queues, ...outlines.map(([, { queue }]) => queue)]),
    schedules: new Set(resources.flatMap(({ schedule }) => schedule?.scheduleId ?? [])),
    jobs: new Map(outlines),
  }
})

export const outlineOf = ({ record }: StoredDeclaration): DeclarationOutline =>
  outlineRecord(record)
