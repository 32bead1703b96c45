// Encodes a "beat": the heartbeats and replies of all Raft groups between two nodes, coalesced into
// one message (raft/host/outgoing.ts). It also carries the notices by which idle Raft groups stop
// sending heartbeats (`sleeps`, `asleep`). The encoding is columnar, and takes a few bytes per Raft
// group.

import {
  type RaftGroupId,
  type LogIndex,
  memberId,
  type NodeId,
  memberNumberOf,
  type Term,
} from '#base/brand'
import {
  type BeatMessage,
  beatMessagesMax,
  type NodeBeat,
  type SleepNotice,
} from '#raft/host/ports'

/** The decoded protobuf message `BeatColumns`. An empty column means that all its values are 0. */
export interface WireColumns {
  groups: number[]
  terms?: number[]
  commits?: number[]
  contexts?: number[]
  fromNumbers?: number[]
  toNumbers?: number[]
}

export interface WireBeat {
  heartbeats?: WireColumns | null
  replies?: WireColumns | null
  sleeps?: WireColumns | null
  asleep?: WireColumns | null
}

export function beatToWire(beat: NodeBeat): WireBeat {
  const heartbeats: BeatMessage[] = []
  const replies: BeatMessage[] = []
  for (const one of beat.messages) {
    if (one.message.type === 'Heartbeat') heartbeats.push(one)
    else replies.push(one)
  }
  return {
    heartbeats: heartbeats.length === 0 ? null : toColumns(heartbeats),
    replies: replies.length === 0 ? null : toColumns(replies),
    sleeps: notesToWire(beat.sleeps),
    asleep: notesToWire(beat.asleep),
  }
}

function notesToWire(notes: readonly SleepNotice[]): WireColumns | null {
  if (notes.length === 0) return null
  return {
    groups: notes.map(({ group }) => group),
    terms: notes.map(({ term }) => term),
    commits: notes.map(({ index }) => index),
  }
}

function notesFromWire(wire: WireColumns | null | undefined): SleepNotice[] {
  const notes: SleepNotice[] = []
  forEachRow(wire, (raftGroup, { term, commit }) => {
    notes.push({ group: raftGroup, term: term as Term, index: commit as LogIndex })
  })
  return notes
}

function toColumns(messages: readonly BeatMessage[]): WireColumns {
  const column = (valueOf: (one: BeatMessage) => number): number[] => {
    const values = messages.map(valueOf)
    return values.every((value) => value === 0) ? [] : values
  }
  return {
    groups: messages.map(({ group }) => group),
    terms: column(({ message }) => message.term),
    commits: column(({ message }) => (message.type === 'Heartbeat' ? message.commit : 0)),
    contexts: column(({ message }) => message.readContext),
    fromNumbers: column(({ message }) => memberNumberOf(message.from)),
    toNumbers: column(({ message }) => memberNumberOf(message.to)),
  }
}

/** Decodes a beat. Throws RangeError for inconsistent columns, and the frame is then dropped. */
export function beatFromWire(wire: WireBeat, from: NodeId, to: NodeId): NodeBeat {
  const messages: BeatMessage[] = []
  const { heartbeats, replies, sleeps, asleep } = wire
  let count = 0
  for (const columns of [heartbeats, replies, sleeps, asleep]) count += columns?.groups.length ?? 0
  if (count > beatMessagesMax) {
    throw new RangeError(`a beat has ${count} messages; at most ${beatMessagesMax} are taken`)
  }
  forEachRow(heartbeats, (raftGroup, row) => {
    const message = {
      type: 'Heartbeat',
      from: memberId(from, row.fromNumber),
      to: memberId(to, row.toNumber),
      term: row.term as Term,
      commit: row.commit as LogIndex,
      readContext: row.context,
    } as const
    messages.push({ group: raftGroup, message })
  })
  forEachRow(replies, (raftGroup, row) => {
    const message = {
      type: 'HeartbeatReply',
      from: memberId(from, row.fromNumber),
      to: memberId(to, row.toNumber),
      term: row.term as Term,
      readContext: row.context,
    } as const
    messages.push({ group: raftGroup, message })
  })
  return { messages, sleeps: notesFromWire(sleeps), asleep: notesFromWire(asleep) }
}

interface Row {
  readonly term: number
  readonly commit: number
  readonly context: number
  readonly fromNumber: number
  readonly toNumber: number
}

function forEachRow(
  columns: WireColumns | null | undefined,
  take: (raftGroup: RaftGroupId, row: Row) => void,
): void {
  if (columns === null || columns === undefined) return
  const { groups } = columns
  const terms = checkColumnLength('terms', columns.terms, groups.length)
  const commits = checkColumnLength('commits', columns.commits, groups.length)
  const contexts = checkColumnLength('contexts', columns.contexts, groups.length)
  const fromNumbers = checkColumnLength('from_numbers', columns.fromNumbers, groups.length)
  const toNumbers = checkColumnLength('to_numbers', columns.toNumbers, groups.length)
  for (const [i, raftGroup] of groups.entries()) {
    take(raftGroup as RaftGroupId, {
      term: terms[i] ?? 0,
      commit: commits[i] ?? 0,
      context: contexts[i] ?? 0,
      fromNumber: fromNumbers[i] ?? 0,
      toNumber: toNumbers[i] ?? 0,
    })
  }
}

const none: readonly number[] = []

function checkColumnLength(name: string, column: readonly number[] | undefined, count: number) {
  if (column === undefined || column.length === 0) return none
  if (column.length === count) return column
  throw new RangeError(`a beat has ${column.length} ${name} for ${count} groups`)
}
