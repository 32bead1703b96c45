// Mutants of how replicas count an entry, and of what followers leave to their leader.

import type { Mutant } from './mutant.ts'

export const countingMutants: readonly Mutant[] = [
  {
    id: 'summary-mixes-namespaces',
    rule: 'SUMMARY-1',
    file: 'engine/shard/entry-summary.ts',
    find: ' && key.startsWith(last.prefix)',
    replace: '',
    effect: 'a tenant sees the counts of another',
  },
  {
    id: 'summary-mixes-outcomes',
    rule: 'SUMMARY-1',
    file: 'engine/shard/entry-summary.ts',
    find: ' && group.outcome === outcome',
    replace: '',
    effect: 'failures count as successes',
  },
  {
    id: 'summary-by-local-time',
    rule: 'SUMMARY-1',
    file: 'engine/shard/replica.ts',
    find: 'new EntrySummary(batch.atMs,',
    replace: 'new EntrySummary(this.clock.wallMs(),',
    effect: 'a late follower counts in the wrong minute',
  },
  {
    id: 'host-by-hash-alone',
    rule: 'LIMIT-10',
    file: 'engine/shard/task-host.ts',
    find: ' && equalsRange(known.address, spec, from, until)',
    replace: '',
    effect: 'two hosts share a circuit breaker',
  },
  {
    id: 'follower-fills-lanes',
    rule: 'LANES-1',
    file: 'engine/shard/replica.ts',
    find: 'if (this.handle?.isLeader === true) this.due.collectDue',
    replace: 'this.due.collectDue',
    effect: 'followers queue every task of a peak',
  },
  {
    id: 'follower-keeps-stale-timers',
    rule: 'LANES-1',
    file: 'engine/shard/flusher.ts',
    find: 'while (!handle.isLeader && ',
    replace: 'while (false && ',
    effect: 'the timing wheel of a follower grows without bound',
  },
  {
    id: 'history-from-late-follower',
    rule: 'HISTORY-6',
    file: 'engine/api/history/history-view.ts',
    find: ' || b.index - a.index',
    replace: '',
    effect: 'the history leaves out the latest entries',
  },
  {
    id: 'activity-from-late-follower',
    rule: 'SUMMARY-1',
    file: 'engine/api/cluster/activity-view.ts',
    find: 'if (leads) leaders.set',
    replace: 'if (false) leaders.set',
    effect: 'the charts show a peak as a lull',
  },
]
