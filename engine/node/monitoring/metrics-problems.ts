// Counts the entries of the problem list. Only the leader of the metadata group reports them.

import { waitAtMost } from '#base/clock'
import type { SchedNode } from '../node.ts'
import type { MetricsPage, Sample } from './metrics-page.ts'

/** The list takes seconds while a shard is down. A scrape then gets the previous counts. */
const waitMsMax = 300

/** Returns a function that adds the metric to a page. */
export function createProblemMetrics(node: SchedNode): (page: MetricsPage) => Promise<void> {
  let samples: Sample[] = []
  const refresh = async (): Promise<void> => {
    const reader = node.metadata.leads() ? node.leaderWork?.problems : undefined
    const ranked = (await reader?.read({ needsForecast: false }))?.list.listRanked() ?? []
    const open = ranked.flatMap(({ problem, acknowledgement }) => (acknowledgement ? [] : problem))
    const groups = Map.groupBy(open, ({ kind, severity }) => `${kind} ${severity}`.toLowerCase())
    samples = [...groups].map(([labels, { length }]) => {
      const [kind = '', level = ''] = labels.split(' ')
      return [{ kind, level }, length]
    })
  }
  const warn = (error: unknown): void =>
    node.warn('no problems were counted', { error: String(error) })
  return async (page) => {
    await waitAtMost(node.clock, waitMsMax, refresh().catch(warn))
    page.gauge('schedd_problems', 'Unacknowledged problems, from the metadata leader', samples)
  }
}
