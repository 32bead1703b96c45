// Reads /metrics of real nodes.

import type { ProcessCluster } from '#cli/local-cluster'

export async function scrape(admin: string): Promise<string> {
  const answer = await fetch(`http://${admin}/metrics`)
  if (!answer.ok) throw new Error(`/metrics: ${answer.status} ${await answer.text()}`)
  return await answer.text()
}

/** Parses a metrics page into a map from each series (its name and labels) to its value. */
export function parseSamples(page: string): Map<string, number> {
  const lines = [...page.matchAll(/^(\w\S*) (\S+)$/gm)]
  return new Map(lines.map(([, series = '', value]) => [series, Number(value)]))
}

export interface Family {
  readonly name: string
  readonly help: string
  readonly type: string
}

export function parseMetricFamilies(page: string): Family[] {
  const heads = [...page.matchAll(/^# HELP (\w+) (.*)\n# TYPE \w+ (\w+)$/gm)]
  return heads.map(([, name = '', help = '', type = '']) => ({ name, help, type }))
}

/** Returns the sum of each series over all running nodes. */
export async function clusterSamples(cluster: ProcessCluster): Promise<Map<string, number>> {
  const sums = new Map<string, number>()
  for (const { id, admin } of cluster.nodes) {
    if (!cluster.process(id).running) continue
    for (const [series, value] of parseSamples(await scrape(admin))) {
      sums.set(series, (sums.get(series) ?? 0) + value)
    }
  }
  return sums
}
