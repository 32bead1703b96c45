// The metrics of a node, read from its admin port.

/** A node that is this slow measures nothing any more. */
const answerMsMax = 60_000

export type NodeMetrics = ReadonlyMap<string, number>

/** Samples by their name and labels, without the prefix `schedd_`. */
export async function readMetrics(adminAddress: string): Promise<NodeMetrics> {
  const signal = AbortSignal.timeout(answerMsMax)
  const answer = await fetch(`http://${adminAddress}/metrics`, { signal })
  const metrics = new Map<string, number>()
  for (const line of (await answer.text()).split('\n')) {
    const sample = /^schedd_(\S+) (\S+)$/.exec(line)
    if (sample !== null) metrics.set(sample[1] ?? '', Number(sample[2]))
  }
  return metrics
}

export function sumOf(nodes: readonly NodeMetrics[], name: string): number {
  return nodes.reduce((sum, metrics) => sum + (metrics.get(name) ?? 0), 0)
}

/** Whether every replica has `now` applied all that any node knew to be committed `before`. */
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
