// Lists every replication message that Raft allows a leader or follower to send, whether or not our
// Raft core would send it. The model checker (explorer.ts) uses these in scopes with `flow: 'any'`.
//   EXPLORE-11. Every append, heartbeat and acknowledgement that the core sends is either listed
//       here or equivalent to a sequence of listed messages. Any other message, which a bug could
//       produce, is kept and explored as well.

import { logIndex, type LogIndex, nodeId, type NodeId, term } from '#base/brand'
import type { AppendEntries, PeerMessage } from '../../../raft/core/index.ts'
import type { Raft } from '../../../raft/core/raft.ts'

/**
 * Returns all messages that a leader may send to node `to`: an append for each entry, combined with
 * every commit index up to the leader's own, and heartbeats.
 */
export function leaderMessages(raft: Raft, to: number): readonly PeerMessage[] {
  const head = { from: raft.self, to: nodeId(to), term: raft.term }
  const messages: PeerMessage[] = []
  const { log } = raft
  for (let prev = Number(log.snapshotIndex); prev <= log.lastIndex; prev++) {
    const prevTerm = term(log.termAt(prev) ?? 0)
    for (let count = 0; count <= 1 && prev + count <= log.lastIndex; count++) {
      const entries = count === 0 ? [] : [log.entryAt(prev + 1)]
      for (let commit = 0; commit <= Math.min(log.committed, prev + count); commit++) {
        const body = { prevIndex: logIndex(prev), prevTerm, entries, commit: logIndex(commit) }
        messages.push({ ...head, type: 'AppendEntries', ...body })
      }
    }
  }
  for (let commit = 0; commit <= lower(matchOf(raft, head.to), log.committed); commit++) {
    messages.push({ ...head, type: 'Heartbeat', commit: logIndex(commit), readContext: 0 })
  }
  return messages
}

/** Returns true if the messages from {@link leaderMessages} already cover `message`. */
export function isAllowed(raft: Raft, message: PeerMessage): boolean {
  if (raft.role !== 'leader' || message.term !== raft.term) return false
  if (message.type === 'Heartbeat') {
    const most = lower(matchOf(raft, message.to), raft.log.committed)
    return message.readContext === 0 && message.commit <= most
  }
  return message.type === 'AppendEntries' && isOwnLog(raft, message)
}

function isOwnLog({ log }: Raft, message: AppendEntries): boolean {
  if (message.commit > log.committed || !log.matches(message.prevIndex, message.prevTerm))
    return false
  return message.entries.every(({ index, term }, i) => {
    return index === message.prevIndex + i + 1 && log.matches(index, term)
  })
}

/** Expands an acknowledgement into acknowledgements of every index up to its own. */
export function expandAcknowledgement(message: PeerMessage): readonly PeerMessage[] {
  if (message.type !== 'AppendEntriesReply' || !message.accepted) return [message]
  const messages: PeerMessage[] = []
  for (let index = 1; index <= message.index; index++) {
    messages.push({ ...message, index: logIndex(index) })
  }
  return messages
}

function matchOf(raft: Raft, node: NodeId): LogIndex {
  return raft.leadership?.peer(node)?.match ?? logIndex(0)
}

function lower(a: LogIndex, b: LogIndex): LogIndex {
  return a < b ? a : b
}
