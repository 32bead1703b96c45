// The metrics of a node, read from its admin port.

/** If a node takes longer than this to respond, the measurement is useless anyway. */
const answerMsMax = 60_000

export type NodeMetrics = ReadonlyMap<string, number>

/** Fetches a node's Prometheus samples, keyed by name and labels without the prefix `schedd_`. */
export async function readMetrics(adminUrl: string): Promise<NodeMetrics> {
  const signal = AbortSignal.timeout(answerMsMax)
  const answer = await fetch(`${adminUrl}/metrics`, { signal })
  const metrics = new Map<string, number>()
  for (const line of (await answer.text()).split('\n')) {
    const sample = /^schedd_(\S+) (\S+)$/.exec(line)
    if (sample !== null) metrics.set(sample[1] ?? '', Number(sample[2]))
  }
  return metrics
}

export function sumMetric(nodes: readonly NodeMetrics[], name: string): number {
  return nodes.reduce((sum, metrics) => sum + (metrics.get(name) ?? 0), 0)
}

/**
 * Returns true if, in the reading `now`, every replica has applied all entries that any node
 * reported as committed in the reading `before`.
 */
export function hasAppliedCommits(
  now: readonly NodeMetrics[],
  before: readonly NodeMetrics[],
): boolean {
  return now
    .flatMap((node) => [...node].filter(([name]) => name.startsWith('raft_applied_index{')))
    .every(([name, applied]) =>
      before.every((node) => applied >= (node.get(name.replace('applied', 'commit')) ?? 0)),
    )
}
