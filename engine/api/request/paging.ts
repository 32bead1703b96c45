// Pagination: validation of page_size, the size of a page, and the encoding of page tokens.

import { hash } from 'node:crypto'
import type { Violations } from '#engine/kernel/violations'
import { apiCodec, apiLimits, type MessageName } from '#proto'

export interface Paging {
  readonly pageSize: number
  readonly pageToken: string
}

export function checkPaging(v: Violations, request: Partial<Paging>): Paging {
  const pageSize = request.pageSize || apiLimits.pageSizeDefault
  if (pageSize < 1 || pageSize > apiLimits.pageSizeMax) {
    v.add('page_size', `must be 1 to ${apiLimits.pageSizeMax}`)
  }
  return { pageSize, pageToken: request.pageToken ?? '' }
}

/** The bytes reserved for the protobuf tag and length that precede each item of a list. */
const itemFrameBytes = 5

/** Counts the encoded bytes of a page's items against `pageBytesMax`. */
export class PageBudget {
  private readonly message: MessageName
  private bytes = 0

  constructor(message: MessageName) {
    this.message = message
  }

  /**
   * Counts the item and returns whether it fits in the page. The first item always fits, so that
   * paging makes progress.
   */
  take(item: unknown): boolean {
    const isFirst = this.bytes === 0
    this.bytes += itemFrameBytes + apiCodec(this.message).encode(item as never).length
    return isFirst || this.bytes <= apiLimits.pageBytesMax
  }
}

/** Converts items to API messages, and stops at the first item that does not fit in the page. */
export function messagesThatFit<T, M>(
  message: MessageName,
  items: readonly T[],
  toWire: (item: T) => M,
): M[] {
  const budget = new PageBudget(message)
  const messages: M[] = []
  for (const item of items) {
    const wire = toWire(item)
    if (!budget.take(wire)) break
    messages.push(wire)
  }
  return messages
}

/** Identifies a query, so that its page tokens can not be used with another one. */
export function fingerprint(query: readonly unknown[]): string {
  return hash('sha256', JSON.stringify(query), 'base64url').slice(0, 12)
}

export function encodeToken(fields: readonly unknown[]): string {
  return Buffer.from(JSON.stringify([1, ...fields])).toString('base64url')
}

/**
 * Decodes a page token. Returns undefined if the token is empty, or if it is invalid, in which case
 * a violation is added to `v`.
 */
export function decodeToken<Fields extends readonly unknown[]>(
  v: Violations,
  text: string,
  isValid: (fields: Fields) => boolean,
): Fields | undefined {
  if (text === '') return undefined
  try {
    const json = Buffer.from(text, 'base64url').toString()
    const [version, ...fields] = JSON.parse(json) as [unknown, ...Fields]
    if (version === 1 && isValid(fields)) return fields
  } catch {
    // Fall through: all invalid tokens get the same error.
  }
  v.add('page_token', 'is not a token that this service gave out; start again without it')
  return undefined
}

/** Refuses a token whose position names a shard, if a restore has since multiplied the shards. */
export function checkTokenShards(v: Violations, then: number | undefined, now: number): void {
  if (then === undefined || then === now) return
  v.add('page_token', 'is from before the shards were multiplied; start again without it')
}
