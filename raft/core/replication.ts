// Builds the leader's appends and heartbeats. Appends are sent with the next output, so that many
// proposals share one message per follower.

import { logIndex, type LogIndex } from '#base/brand'
import type { Leadership } from './leadership.ts'
import { entryBytes } from './log-slice.ts'
import type { Progress } from './progress.ts'
import type { RaftState } from './raft-state.ts'

export function hasAppendsToSend(raft: RaftState, leadership: Leadership): boolean {
  if (!leadership.appendsDue) return false
  for (const peer of leadership.peers) {
    if (peer.node !== raft.self && needsAppend(raft, leadership, peer)) return true
  }
  return false
}

export function sendAppends(raft: RaftState, leadership: Leadership): void {
  if (!leadership.appendsDue) return
  leadership.appendsDue = false
  for (const peer of leadership.peers) {
    if (peer.node === raft.self) continue
    while (needsAppend(raft, leadership, peer)) sendAppend(raft, peer)
  }
}

function needsAppend(raft: RaftState, { commitToAnnounce }: Leadership, peer: Progress): boolean {
  const toAnnounce = raft.config.announcesCommits ? raft.log.committed : commitToAnnounce
  return peer.isSendable(raft.log, toAnnounce) && canReach(raft, peer)
}

/** False if the follower needs a snapshot but is not responding. */
function canReach(raft: RaftState, peer: Progress): boolean {
  return peer.recentActive || raft.log.termAt(peer.next - 1) !== undefined
}

/**
 * Sends one append (paper 5.3), or requests a snapshot if the entries have been compacted. Each
 * call advances the state of `peer`, so that the caller's loop ends.
 */
function sendAppend(raft: RaftState, peer: Progress): void {
  const { log, config } = raft
  const prevIndex = logIndex(peer.next - 1)
  const prevTerm = log.termAt(prevIndex)
  if (prevTerm === undefined) {
    peer.becomeSnapshot()
    raft.outbox.requestSnapshot(peer.node)
    return
  }
  const until = peer.inflights.isFull ? peer.next : log.lastIndex + 1
  const entries = log.slice(peer.next, until, config.appendBytesMax)
  let bytes = 0
  for (const entry of entries) bytes += entryBytes(entry)
  peer.recordSent(entries.length, bytes)
  peer.commitSent = minIndex(log.committed, logIndex(prevIndex + entries.length))
  raft.send({
    type: 'AppendEntries',
    from: raft.self,
    to: peer.node,
    term: raft.term,
    prevIndex,
    prevTerm,
    entries,
    commit: log.committed,
  })
}

/**
 * Sends each follower a heartbeat with the newest read context (thesis 6.4) and the commit index,
 * capped at what the follower has acknowledged.
 */
export function sendHeartbeats(raft: RaftState, leadership: Leadership): void {
  const readContext = raft.reads.closeContext()
  for (const peer of leadership.peers) {
    if (peer.node === raft.self) continue
    raft.send({
      type: 'Heartbeat',
      from: raft.self,
      to: peer.node,
      term: raft.term,
      commit: minIndex(peer.match, raft.log.committed),
      readContext,
    })
  }
}

function minIndex(a: LogIndex, b: LogIndex): LogIndex {
  return a < b ? a : b
}
