// Branded primitives: a number that is a log index cannot be passed where a term is meant.
// They are numbers, checked where they enter: 2^53 entries at a million a second last 285 years,
// and `bigint` would slow every comparison.

declare const brand: unique symbol
export type Brand<T, Name extends string> = T & { readonly [brand]: Name }

/** A position in one Raft group's log. The first entry is 1; 0 means "before the log". */
export type LogIndex = Brand<number, 'LogIndex'>
/** Raft term (Raft paper section 5.1). The first election is term 1; 0 means "none yet". */
export type Term = Brand<number, 'Term'>
/**
 * The id of a node in the cluster: a small positive integer that never changes. Inside a Raft group
 * the same type identifies a member: see {@link memberId}.
 */
export type NodeId = Brand<number, 'NodeId'>
/** A Raft group. 0 is the metadata group, 1…N are the shards. */
export type RaftGroupId = Brand<number, 'RaftGroupId'>
/** Milliseconds since 1970-01-01T00:00:00Z, an integer. */
export type TimestampMs = Brand<number, 'TimestampMs'>
/** A length of time in milliseconds, an integer. */
export type DurationMs = Brand<number, 'DurationMs'>

function checked(value: number, name: string): number {
  if (!Number.isSafeInteger(value) || value < 0) {
    throw new RangeError(`${name} must be a non-negative safe integer, got ${value}`)
  }
  return value
}

export const logIndex = (value: number): LogIndex => checked(value, 'LogIndex') as LogIndex
export const term = (value: number): Term => checked(value, 'Term') as Term
export const nodeId = (value: number): NodeId => checked(value, 'NodeId') as NodeId
export const raftGroupId = (value: number): RaftGroupId =>
  checked(value, 'RaftGroupId') as RaftGroupId
export const timestampMs = (value: number): TimestampMs =>
  checked(value, 'TimestampMs') as TimestampMs
export const durationMs = (value: number): DurationMs => checked(value, 'DurationMs') as DurationMs

/** Node ids are below this limit. The higher bits of a member id hold the member's number. */
const membersPerNumber = 2 ** 16
/** How often a node can be replaced in one Raft group. Member ids must fit into four bytes. */
export const memberNumberMax: number = 2 ** 16 - 1

/**
 * Builds a node's identity in one Raft group. A replica that lost its durable state rejoins with
 * the next higher `number`, so that Raft sees a new member that never voted. With number 0 the
 * member id equals the node id.
 */
export function memberId(node: NodeId, number: number): NodeId {
  if (node >= membersPerNumber) throw new RangeError(`node id ${node} is too large`)
  if (!Number.isInteger(number) || number < 0 || number > memberNumberMax) {
    throw new RangeError(`a member's number is 0 to ${memberNumberMax}, got ${number}`)
  }
  return (number * membersPerNumber + node) as NodeId
}

/** Returns the node that hosts a member. The id 0, which means "none", stays 0. */
export function nodeOf<T extends NodeId | 0>(member: T): T {
  return (member % membersPerNumber) as T
}

/** Returns the member's number: how often its node had been replaced in this Raft group. */
export function memberNumberOf(member: NodeId | 0): number {
  return Math.floor(member / membersPerNumber)
}
