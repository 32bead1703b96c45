// Handlers for linearizable reads in every role (thesis 6.4). read-index.ts holds the queues.

import type { NodeId } from '#base/brand'
import type { ReadIndex, ReadIndexReply } from './messages.ts'
import type { ReadIndexResult } from './node.ts'
import { quorumIndex } from './quorum.ts'
import type { RaftState } from './raft-state.ts'

export function requestRead(raft: RaftState): ReadIndexResult {
  const { reads, leader } = raft
  if (leader === 0) return { ok: false, reason: 'noLeader', leader: 0 }
  if (reads.count >= raft.config.pendingReadsMax) {
    return { ok: false, reason: 'tooManyReads', leader }
  }
  const requestId = reads.newRequestId()
  if (raft.role === 'leader') {
    registerRead(raft, requestId, 0)
    return { ok: true, requestId }
  }
  reads.addForwarded(requestId, raft.ticks)
  raft.send({ type: 'ReadIndex', from: raft.self, to: leader, term: raft.term, requestId })
  return { ok: true, requestId }
}

/**
 * Queues a read on the leader (thesis 6.4). The read waits until the leader has committed an entry
 * of its own term, because until then its commit index may be stale (READINDEX-3).
 */
function registerRead(raft: RaftState, requestId: number, from: NodeId | 0): void {
  if (!raft.hasCommittedOwnTerm()) {
    raft.reads.keepUntilOwnCommit({ requestId, from })
    return
  }
  raft.reads.register({ requestId, from }, raft.log.committed)
  releaseReads(raft)
}

export function handleForwardedRead(raft: RaftState, message: ReadIndex): void {
  // On overload the request is dropped, and times out on the follower.
  if (raft.reads.count >= raft.config.pendingReadsMax) return
  registerRead(raft, message.requestId, message.from)
}

export function readIndexReply(raft: RaftState, message: ReadIndexReply): void {
  if (!raft.reads.removeForwarded(message.requestId)) return
  raft.outbox.addReadState({ requestId: message.requestId, index: message.index })
}

/**
 * Records that a peer echoed `context`, which proves that it accepted this leader after the reads
 * of that context arrived.
 */
export function recordEchoedContext(raft: RaftState, from: NodeId, context: number): void {
  const leadership = raft.leading()
  const peer = leadership.peer(from)
  if (peer === undefined || context <= peer.readContext) return
  if (context > raft.reads.sentContext) return
  peer.readContext = context
  releaseReads(raft)
}

/** Answers the reads whose context a quorum has echoed. A sole voter answers at once. */
export function releaseReads(raft: RaftState): void {
  if (!raft.reads.hasRegistered) return
  for (const read of raft.reads.takeConfirmed(confirmedContext(raft))) {
    const { requestId, index } = read
    if (read.from === 0) raft.outbox.addReadState({ requestId, index })
    else {
      const head = { from: raft.self, to: read.from, term: raft.term }
      raft.send({ type: 'ReadIndexReply', ...head, requestId, index })
    }
  }
}

function confirmedContext(raft: RaftState): number {
  const self = raft.leading().peer(raft.self)
  if (self !== undefined) self.readContext = raft.reads.ownContext
  return quorumIndex(raft.membership, raft.leading().readContextOf)
}
