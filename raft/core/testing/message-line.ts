// Formats and parses a Raft message as one line of a scenario file, for example `1 2 AppendEntries
// term=2 prevIndex=1 prevTerm=1 entries=2:a`. With such a line, a scenario can inject a message
// that none of its replicas sent, to reproduce a case that a search has found.

import { defined } from '#base/assert'
import { logIndex, type NodeId, term as toTerm } from '#base/brand'
import type { PeerMessage } from '../messages.ts'
import type { Entry } from '../types.ts'

type Fields = Readonly<Record<string, number | boolean | readonly Entry[]>>

/** The fields of each message type, in addition to `from`, `to` and `term`. */
const fieldsByType: Readonly<Record<string, readonly string[]>> = {
  RequestVote: ['preVote', 'lastIndex', 'lastTerm', 'transfer'],
  RequestVoteReply: ['preVote', 'granted', 'commitIndex', 'commitTerm'],
  AppendEntries: ['prevIndex', 'prevTerm', 'commit', 'entries'],
  AppendEntriesReply: ['accepted', 'index', 'hintIndex', 'hintTerm'],
  Heartbeat: ['commit', 'readContext'],
  HeartbeatReply: ['readContext'],
  TimeoutNow: [],
  ReadIndex: ['requestId'],
  ReadIndexReply: ['requestId', 'index'],
}

/** Formats a message. Fields that are 0, false or empty are omitted. */
export function formatMessageLine(message: PeerMessage): string {
  const names = defined(fieldsByType[message.type], `${message.type} fits into a line`)
  const fields = message as unknown as Fields
  let line = `${message.from} ${message.to} ${message.type} term=${message.term}`
  for (const name of names) {
    const value = fields[name]
    if (typeof value === 'number' && value > 0) line += ` ${name}=${value}`
    if (value === true) line += ` ${name}=on`
    if (typeof value === 'object' && value.length > 0) line += ` ${name}=${formatEntries(value)}`
  }
  return line
}

/** `2:a` is a command of term 2, `2:` the empty entry of a leader, `2#01…` a membership entry. */
function formatEntries(entries: readonly Entry[]): string {
  const words = entries.map(({ term, kind, payload }) => {
    if (kind !== 'membership') return `${term}:${String.fromCharCode(...payload)}`
    const hex = [...payload].map((byte) => byte.toString(16).padStart(2, '0'))
    return `${term}#${hex.join('')}`
  })
  return words.join(',')
}

export interface MessageWords {
  readonly from: NodeId
  readonly to: NodeId
  readonly type: string
  readonly options: ReadonlyMap<string, string>
}

export function readMessage({ from, to, type, options }: MessageWords): PeerMessage {
  const names = defined(fieldsByType[type], `a message is called ${type}`)
  const term = toTerm(Number(options.get('term') ?? 0))
  const message: Record<string, unknown> = { type, from, to, term }
  for (const name of names) {
    const word = options.get(name)
    if (name === 'entries') message[name] = readEntries(word, Number(options.get('prevIndex') ?? 0))
    else if (flags.has(name)) message[name] = word === 'on'
    else message[name] = Number(word ?? 0)
  }
  return message as unknown as PeerMessage
}

const flags: ReadonlySet<string> = new Set(['preVote', 'granted', 'accepted', 'transfer'])

function readEntries(word: string | undefined, prevIndex: number): readonly Entry[] {
  if (word === undefined) return []
  return word.split(',').map((text, i): Entry => {
    const [term = '', rest = ''] = text.split(/[:#]/)
    const isMembership = text.includes('#')
    return {
      index: logIndex(prevIndex + i + 1),
      term: toTerm(Number(term)),
      kind: isMembership ? 'membership' : rest === '' ? 'empty' : 'command',
      payload: isMembership ? parseHex(rest) : new TextEncoder().encode(rest),
    }
  })
}

function parseHex(hex: string): Uint8Array {
  return Uint8Array.from(hex.match(/../g) ?? [], (pair) => Number.parseInt(pair, 16))
}
