// The cluster page: what is wrong, the nodes, and the replicas and leader of each shard.

import { type ComponentChildren, h } from 'preact'
import { useContext } from 'preact/hooks'
import { apiEvents, get, invoke, path, post } from '#web/api/api'
import { ActivityCharts } from './activity.ts'
import { renderCauses } from './causes.ts'
import { ClusterEvents } from '../events/cluster-events.ts'
import { pauseCluster } from './pause.ts'
import { shardLegend, shardMap } from './shard-map.ts'
import type { Status } from './status.ts'
import {
  Action,
  card,
  errorAlert,
  page,
  pendingPage,
  pill,
  table,
  relativeTime,
} from '#web/controls/controls'
import { bytes, count, durationMs, formatSpan, formatEnum } from '#web/text/format'
import { useEvent, useLive } from '#web/api/live'
import type { Message } from '#web/messages'
import { Problems } from '#web/problems/problems'
import { schedctl } from '#web/text/schedctl'
import type { PageProps } from '#web/api/session'
import { capitalized, plural } from '#web/text/wording'

type Node = Message<'Node'>
type Reload = () => Promise<void>

export function Cluster({ route, session }: PageProps): ComponentChildren {
  // Poll the status separately from other data, because it is available even when all shards are
  // down.
  const {
    value: status,
    error,
    reload,
  } = useLive('cluster', 3_000, (signal) =>
    get<'GetClusterStatusResponse'>('/v1/cluster/status', {}, signal),
  )
  useEvent(apiEvents, 'changed', reload)
  const problems = useContext(Problems)
  if (status === undefined) return pendingPage(error)
  const { nodes = [], shards = [], directory = {}, paused = false } = status
  const changed = session.mayCall('ClusterService/DrainNode') ? reload : undefined
  const health = formatEnum(status.health, 'CLUSTER_HEALTH')
  const lead = [
    status.clusterId,
    `schedd ${status.clusterVersion}`,
    plural(nodes.length, 'node'),
    `${plural(shards.length, 'shard')} of ${plural(status.replicationFactor, 'replica')}`,
  ].join(' · ')
  return page(
    { title: ['Cluster ', pill(paused && health === 'ok' ? 'paused' : health)], lead },
    !paused && pauseCluster(session),
    errorAlert(error),
    causeList(status, renderCauses(problems.value)),
    renderFaultTolerance(status),
    card('Nodes', nodeTable(status, changed)),
    card({ title: 'Shards', note: shardLegend }, shardMap([directory, ...shards], nodes, changed)),
    h(ActivityCharts, {}),
    h(ClusterEvents, { route }),
  )
}

function renderFaultTolerance({ faultTolerance }: Status): ComponentChildren {
  if (faultTolerance === undefined) return null
  const { summary = '', advice = '' } = faultTolerance
  const headline = h('strong', null, `${capitalized(summary)}. `)
  return h('p', null, headline, advice !== '' && `${capitalized(advice)}.`)
}

function causeList({ warnings = [] }: Status, causes: ComponentChildren[]): ComponentChildren {
  if (causes.length + warnings.length === 0) return null
  const all = h(
    'details',
    { class: 'warnings' },
    h('summary', null, `All ${plural(warnings.length, 'warning')}`),
    h(
      'ul',
      null,
      warnings.map((warning) => h('li', null, warning)),
    ),
  )
  return h('div', { class: 'causes' }, causes, warnings.length > causes.length && all)
}

function nodeTable({ nodes = [], answeringNodeId }: Status, changed?: Reload): ComponentChildren {
  const name = ({ nodeId, name, zone }: Node): ComponentChildren => {
    const notes = [name, zone, nodeId === answeringNodeId && 'serves this page']
    return [`Node ${nodeId} `, h('div', { class: 'note' }, notes.filter(Boolean).join(' · '))]
  }
  /** Builds a numeric column. An unreachable node shows a dash, because its values are unknown. */
  const figure = (title: string, text: (node: Node) => string) => ({
    title,
    isNumber: true,
    cell: (node: Node) => (node.alive === true ? text(node) : '–'),
  })
  const clock = ({ clockOffset }: Node): string => {
    const ms = durationMs(clockOffset)
    return `${ms < 0 ? '−' : ''}${formatSpan(Math.abs(ms))}`
  }
  const state = ({ alive = false, state, startTime, lastSeenTime }: Node): ComponentChildren => [
    pill(alive ? formatEnum(state, 'NODE_STATE') : 'unavailable'),
    h(
      'div',
      { class: 'note' },
      alive ? ['started ', relativeTime(startTime)] : ['seen ', relativeTime(lastSeenTime)],
    ),
  ]
  return table(nodes, { keyOf: (row) => row.nodeId, none: 'No nodes.' }, [
    { title: 'Node', isLong: true, cell: name },
    { title: 'State', cell: state },
    figure('Leads', (node) => `${node.leaderCount ?? 0} of ${node.replicaCount ?? 0}`),
    figure('In flight', (node) => count(node.attemptCount)),
    { title: 'Busy', isNumber: true, cell: renderLoad },
    figure('Memory', (node) => bytes(node.memoryBytes)),
    figure('Data', (node) => bytes(node.diskUsedBytes)),
    figure('Disk free', (node) => bytes(node.diskFreeBytes)),
    figure('Clock offset', clock),
    ...(changed
      ? [{ title: '', isActions: true, cell: (node: Node) => renderDrainButton(node, changed) }]
      : []),
  ])
}

function renderLoad({ threadUtilization = 0, inPeak, postponedWork = 0 }: Node): ComponentChildren {
  // A node that is down reports nothing.
  if (threadUtilization === 0) return '–'
  const percent = (share: number): string => `${Math.round(100 * share)}%`
  const note = { class: 'note', title: 'The postponed work, as a share of its limit' }
  return [
    percent(threadUtilization),
    inPeak === true && h('div', note, `peak, ${percent(postponedWork)} postponed`),
  ]
}

/** A drain is harmless, but it usually precedes a stop, so this warns as `schedctl` does. */
async function describeDrain(id: number | undefined): Promise<string> {
  const { findings = [] } = await get<'GetClusterStatusResponse'>('/v1/cluster/status')
  const obstacles = findings.filter(({ blocksRestart, nodeId }) => blocksRestart && nodeId !== id)
  const effect = `Node ${id} will hand over all leadership`
  if (obstacles.length === 0) return `${effect}, so that it can be stopped.`
  const causes = obstacles.map(({ message }) => message).join('; ')
  return `${effect}. Stopping it now may take the cluster down: ${causes}.`
}

function renderDrainButton({ nodeId, state }: Node, after: Reload): ComponentChildren {
  const id = String(nodeId)
  const at = path`/v1/cluster/nodes/${id}`
  if (state === 'NODE_STATE_JOINING' || state === 'NODE_STATE_LEAVING') return null
  if (state === 'NODE_STATE_ACTIVE') {
    return h(Action, {
      label: 'Drain',
      name: `Drain node ${id}`,
      question: () => describeDrain(nodeId),
      command: schedctl('node drain', [id]),
      async act(requestId) {
        const { operation } = await post<'DrainNodeResponse'>(`${at}:drain`, { requestId })
        return { operations: [operation], done: () => `The drain of node ${id} has ended.` }
      },
      after,
    })
  }
  const act = invoke(`${at}:undrain`, `Node ${id} may lead again.`)
  const command = schedctl('node undrain', [id])
  return h(Action, { label: 'Undrain', name: `Undrain node ${id}`, command, act, after })
}
