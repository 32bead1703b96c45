// A table that shows which nodes hold each shard's replicas, and in which Raft role.

import { type ComponentChildren, h } from 'preact'
import { path, post } from '#web/api/api'
import { Action } from '#web/controls/controls'
import { count, describeTransfer, durationMs, formatSpan } from '#web/text/format'
import type { Message } from '#web/messages'
import { schedctl } from '#web/text/schedctl'
import { plural } from '#web/text/wording'

type Node = Message<'Node'>
type Shard = Message<'Shard'>

export const shardLegend = '◆ leader · ● voter · ○ learner · × unreachable'

/**
 * Renders one row per node and one column per shard. If `changed` is given, the user can click a
 * voter to make it the leader, and `changed` is called afterwards.
 */
export function shardMap(
  shards: readonly Shard[],
  nodes: readonly Node[],
  changed: (() => Promise<void>) | undefined,
): ComponentChildren {
  const nameOf = ({ shardId = 0 }: Shard): string => (shardId === 0 ? 'meta' : String(shardId))
  const head = shards.map((shard) => {
    const tone = shard.available === true ? '' : 'bad'
    return h(
      'th',
      { key: nameOf(shard), scope: 'col', class: tone, title: formatShardTooltip(shard) },
      nameOf(shard),
    )
  })
  const lines = nodes.map((node) => {
    const cells = shards.map((shard) =>
      h('td', { key: nameOf(shard) }, renderReplica(shard, node, changed)),
    )
    return h('tr', { key: node.nodeId }, h('th', { scope: 'row' }, `node ${node.nodeId}`), cells)
  })
  return h(
    'div',
    { class: 'map-frame', tabIndex: 0, role: 'group', 'aria-label': 'Replicas by node and shard' },
    h(
      'table',
      { class: 'map' },
      h('thead', null, h('tr', null, h('td', null), head)),
      h('tbody', null, lines),
    ),
  )
}

function formatShardTooltip(shard: Shard): string {
  const { liveTaskCount, readyCount, leaseCount, term, commitIndex, clockLag } = shard
  return [
    `${plural(liveTaskCount, 'task')}, ${count(readyCount)} ready, ${count(leaseCount)} in flight`,
    `term ${term ?? 0}, ${count(commitIndex)} entries committed`,
    `its clock is ${formatSpan(durationMs(clockLag))} behind`,
  ].join('\n')
}

function renderReplica(
  shard: Shard,
  node: Node,
  changed: (() => Promise<void>) | undefined,
): ComponentChildren {
  const replica = shard.replicas?.find(({ nodeId }) => nodeId === node.nodeId)
  if (replica === undefined) return ''
  const { role, alive = false, lagEntries = '0', installingSnapshot = false } = replica
  if (!alive) return symbol('×', 'unreachable', 'bad')
  if (role === 'REPLICA_ROLE_LEADER') {
    return symbol('◆', 'leader', 'busy')
  }
  const behind = installingSnapshot
    ? ['is being sent a snapshot', describeTransfer(replica.transfer)].filter(Boolean).join(': ')
    : `${count(lagEntries)} entries behind`
  if (role === 'REPLICA_ROLE_LEARNER') {
    return symbol('○', `learner, ${behind}`)
  }
  if (changed === undefined) return symbol('●', `voter, ${behind}`)
  const { shardId = 0 } = shard
  const { nodeId } = node
  const at = path`/v1/cluster/shards/${String(shardId)}:transferLeader`
  const group = shardId === 0 ? 'the metadata group' : `shard ${shardId}`
  return h(Action, {
    label: '●',
    name: `Make node ${nodeId} the leader of ${group}`,
    isQuiet: true,
    question: `Node ${nodeId} will become the leader of ${group}.`,
    command: schedctl('shard transfer-leader', [String(shardId)], { to: nodeId }),
    after: changed,
    act: async (requestId) => {
      const request = { targetNodeId: nodeId, requestId }
      await post<'TransferLeaderResponse'>(at, request)
      return `Node ${nodeId} leads now.`
    },
  })
}

function symbol(text: string, name: string, tone = ''): ComponentChildren {
  return h('span', { class: `replica ${tone}`, role: 'img', 'aria-label': name, title: name }, text)
}
