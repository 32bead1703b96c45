// Tests when a leader sends its commit index. A failure means that each isolated entry costs two
// extra messages, or that followers learn of a commit or a membership change too late.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { nodeId } from '#base/brand'
import type { PeerMessage, RaftNode } from './index.ts'
import { acknowledgement, drainOutputs, sent, start, vote } from './testing/test-node.ts'

function lead(announcesCommits: boolean): RaftNode {
  const node = start({ config: { announcesCommits, preVote: false } })
  node.step({ type: 'Campaign' })
  drainOutputs(node)
  node.step(vote(2, node.term, { granted: true }))
  assert.equal(node.role, 'leader')
  drainOutputs(node)
  acknowledge(node)
  return node
}

/** Lets both followers acknowledge the whole log, and returns what the leader sends in response. */
function acknowledge(node: RaftNode): readonly PeerMessage[] {
  for (const follower of [2, 3]) node.step(acknowledgement(follower, node.term, node.lastIndex))
  return sent(drainOutputs(node))
}

function commits(messages: readonly PeerMessage[]): readonly number[] {
  return messages.flatMap((message) => ('commit' in message ? [message.commit] : []))
}

for (const announcesCommits of [true, false]) {
  test(`a commit is told ${announcesCommits ? 'at once' : 'by the next heartbeat'}`, () => {
    const node = lead(announcesCommits)
    assert.ok(node.propose(new Uint8Array(1)).ok)
    drainOutputs(node)
    assert.deepEqual(commits(acknowledge(node)), announcesCommits ? [2, 2] : [])
    assert.equal(node.committed, 2)
    node.step({ type: 'Tick', isBeat: true })
    assert.deepEqual(commits(sent(drainOutputs(node))), [2, 2])
  })
}

test('and by the next entry, if it comes first', () => {
  const node = lead(false)
  assert.ok(node.propose(new Uint8Array(1)).ok)
  drainOutputs(node)
  acknowledge(node)
  assert.ok(node.propose(new Uint8Array(1)).ok)
  assert.deepEqual(commits(sent(drainOutputs(node))), [2, 2])
})

test('a membership commit is announced at once: a removed node hears nothing later', () => {
  const node = lead(false)
  const changes = [{ action: 'addLearner', node: nodeId(4) }] as const
  assert.ok(node.proposeMembership({ changes, transition: 'auto' }).ok)
  drainOutputs(node)
  const told = commits(acknowledge(node))
  assert.ok(told.filter((commit) => commit === 2).length >= 2, told.join())
})
