// Describes a node's shortages of memory, and what would end them. It adds a note if the node takes
// more memory than its setting.

import type { MemoryExcess, MemoryShortage, NodeReport } from '#engine/cluster/metadata/node-status'
import { createFinding, type Finding } from '#proto/findings'

type Report = Pick<NodeReport, 'memoryShortages' | 'memoryExcess' | 'groups'>

const toMib = (bytes: number): number => Math.round(bytes / 2 ** 20)

export function listMemoryFindings(nodeId: number, report: Report): Finding[] {
  const shortages = (report.memoryShortages ?? []).map((shortage) => {
    const { kind, usedBytes, limitBytes, isCritical } = shortage
    const use = `${toMib(usedBytes)} of ${toMib(limitBytes)} MiB`
    const title = `node ${nodeId} is short of memory: its ${kind} uses ${use}`
    const id = `memory/${nodeId}/${kind}`
    return createFinding('MEMORY_SHORT', title, {
      nodeId,
      subject: kind,
      severity: isCritical ? 'CRITICAL' : 'WARNING',
      // The work of a stopped peer could end this node too. A machine may be full by design,
      // and a full backlog needs a restart with more memory.
      blocksRestart: isCritical && kind !== 'machine' && kind !== 'backlog',
      problem: { id, title, ...explain(shortage, report), command: 'node list' },
    })
  })
  return report.memoryExcess ? [...shortages, noteExcess(nodeId, report.memoryExcess)] : shortages
}

/** Nothing enforces the setting, so exceeding it is no problem, and does not block a restart. */
function noteExcess(nodeId: number, { peakBytes, settingBytes }: MemoryExcess): Finding {
  const message =
    `node ${nodeId} takes up to ${Math.ceil(peakBytes / 2 ** 20)} MiB, more than its ` +
    `node.memory of ${toMib(settingBytes)} MiB: leave it that much room, or reduce its load`
  const note = { nodeId, subject: 'setting', severity: 'INFO', warnings: [] } as const
  return createFinding('MEMORY_SHORT', message, note)
}

function explain(shortage: MemoryShortage, { groups }: Report) {
  const { kind, usedBytes, limitBytes, ownBytes = 0 } = shortage
  const count = (state: 'ready' | 'leases'): string =>
    groups.reduce((sum, { tasks }) => sum + (tasks?.[state] ?? 0), 0).toLocaleString('en')
  const held = `${count('ready')} due and ${count('leases')} running tasks`
  if (kind === 'backlog') return explainBacklog(shortage)
  if (kind === 'heap') {
    return {
      detail: `The node holds ${held}. It aborts when its heap is full.`,
      remedy:
        'Restart it with a larger node.memory, or with ' +
        `NODE_OPTIONS=--max-old-space-size=${2 * toMib(limitBytes)} and enough memory for that. ` +
        'Or run fewer large tasks at once.',
    }
  }
  const enlarge = kind === 'container' ? "Raise the container's memory limit" : 'Add memory'
  const risk = 'The kernel may kill the node when nothing is left.'
  if (ownBytes < usedBytes / 2) {
    return {
      detail: `The node itself takes only ${toMib(ownBytes)} MiB. ${risk}`,
      remedy: `${enlarge}, or move the other programs away.`,
    }
  }
  return {
    detail: `The node takes ${toMib(ownBytes)} MiB, and holds ${held}. ${risk}`,
    remedy: `${enlarge}, or run fewer large tasks at once.`,
  }
}

function explainBacklog({ cappedQueues = [], largestQueues = [] }: MemoryShortage) {
  const queues = cappedQueues.join(', ')
  const cause = largestQueues.length === 0 ? '' : `Most is taken by ${largestQueues.join(', ')}. `
  const effect =
    queues === ''
      ? 'Each due task takes memory. Those that no longer fit will have to wait on disk.'
      : `Further tasks of ${queues} wait on disk until the backlog has shrunk.`
  const enlarge = 'restart the node with more memory (node.memory) and a larger heap'
  return {
    detail: cause + effect,
    remedy: `Work off, cancel or postpone the oldest tasks, or ${enlarge}.`,
  }
}
