// The replicated record of an application's declaration that could not be applied in full, because
// workers of another revision were connected. A revision is one deployed version of the code.

import { deflateRawSync, inflateRawSync } from 'node:zlib'
import { memoized } from '#engine/kernel/caches'
import { childKey, joinKey, keyPrefix } from '#machine'
import { apiCodec, type MessageOutputs } from '#proto'
import type { ResourceReader } from './resource-store.ts'
import type { ResourceRecord } from './resource-table.ts'

export type DeclareRequest = MessageOutputs['DeclareApplicationRequest']

/** The label that names the revision which a worker runs. */
export const revisionLabel = 'schedd/revision'

/** How long after a declaration the first workers of its revision are expected to connect. */
const rolloutMsMax = 15 * 60_000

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

export interface WaitingDeclaration extends DeclarationFacts {
  readonly record: ResourceRecord
}

const requestCodec = apiCodec('DeclareApplicationRequest')

/**
 * Encodes the facts as one line of JSON, followed by the request. The request is compressed, since
 * the jobs of a large application repeat much and would not fit into a record otherwise.
 */
export function encodeDeclaration(facts: DeclarationFacts, request: DeclareRequest): Uint8Array {
  const line = Buffer.from(`${JSON.stringify(facts)}\n`)
  return Buffer.concat([line, deflateRawSync(requestCodec.encode(request))])
}

const newline = 0x0a

export const decodeDeclaration: (record: ResourceRecord) => WaitingDeclaration = memoized(
  (record) => {
    const line = Buffer.from(record.value.subarray(0, record.value.indexOf(newline)))
    return { ...(JSON.parse(line.toString()) as DeclarationFacts), record }
  },
)

export function decodeDeclaredRequest({ record: { value } }: WaitingDeclaration): DeclareRequest {
  return requestCodec.decode(inflateRawSync(value.subarray(value.indexOf(newline) + 1)))
}

export function buildDeclarationKey({
  namespace,
  application,
  revision,
}: DeclarationFacts): string {
  return childKey(joinKey(namespace, application), revision)
}

/** Lists an application's waiting declarations, the most recently written first. */
export function listDeclarations(
  table: ResourceReader,
  namespace: string,
  application: string,
): WaitingDeclaration[] {
  const records = table.list('declaration', keyPrefix(joinKey(namespace, application)))
  return records.sort((a, b) => b.version - a.version).map(decodeDeclaration)
}

/** Returns whether the declaration announces a revision whose workers should connect soon. */
export function isRollingOut({ isAhead, record }: WaitingDeclaration, nowMs: number): boolean {
  return isAhead && nowMs < record.updatedMs + rolloutMsMax
}
