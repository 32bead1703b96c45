// Mutants of engine/shard.

import type { Mutant } from './mutant.ts'

export const shardMutants: readonly Mutant[] = [
  {
    id: 'digests-of-other-entries',
    rule: 'I12',
    file: 'engine/shard/state-hash-ring.ts',
    find: 'if (index <= 0 || this.indexes[slot] !== index) return undefined',
    replace: 'if (index <= 0) return undefined',
    effect: 'replicas are compared at entries that one of them has forgotten',
  },
  {
    id: 'entries-do-not-grow',
    rule: 'cost',
    file: 'engine/scheduler/proposer.ts',
    find: 'if (this.clientsInFlight > 0 && !full && !isLeaderCommand) return',
    replace: 'if (this.clientsInFlight > entriesInFlightMax && !full && !isLeaderCommand) return',
    effect: 'what comes while an entry is on its way does not share the next one',
  },
  {
    id: 'meta-with-every-record',
    rule: 'cost',
    file: 'engine/shard/state-rows.ts',
    find: '    from += encodeSlice(',
    replace:
      'for (let i = 0; i < 99; i++) batch.put(keys.metaKey(group), encodeMeta(stored))\n' +
      'from += encodeSlice(',
    effect: 'the state store writes more rows for each task',
  },
  {
    id: 'news-to-old-nodes',
    rule: 'TOPOLOGY-17',
    file: 'engine/scheduler/proposer.ts',
    find: 'downgrade(proposed, this.level())',
    replace: 'downgrade(proposed, Infinity)',
    effect:
      'while a cluster is upgraded, replicas of two builds make different things of one entry',
  },
  // --------------------------------------------------------------------------------------- events
  {
    id: 'event-missed-in-flush',
    rule: 'EVENT-2',
    file: 'engine/shard/event-log.ts',
    find: 'of [...this.flushing, ...this.recent]',
    replace: 'of this.recent',
    effect: 'who reads events during a flush misses some',
  },
  {
    id: 'event-row-passed-over',
    rule: 'EVENT-2',
    file: 'engine/shard/event-log.ts',
    find: 'if (row.index >= fromIndex)',
    replace: 'if (row.index > fromIndex)',
    effect: 'who goes on in the middle of an entry misses the rest of it',
  },
  {
    id: 'events-gone-untold',
    rule: 'EVENT-2',
    file: 'engine/shard/event-log.ts',
    find: 'return position.index >= this.floor',
    replace: 'return position.index >= 0',
    effect: 'a reader that was away for long is not told that it missed events',
  },
  {
    id: 'events-before-snapshot-promised',
    rule: 'EVENT-2',
    file: 'engine/shard/event-log.ts',
    find: 'log.floor = first === undefined ? appliedIndex : log.findIndexBeforeRow(first)',
    replace: 'log.floor = 0',
    effect: 'after a restart a reader is not told that events are not kept any more',
  },
  {
    id: 'dead-row-believed',
    rule: 'DLQ-1',
    file: 'engine/shard/query/dead-letters.ts',
    find: "if (task?.state !== 'FAILED' || task.number !== number) continue",
    replace: 'if (task === undefined) continue',
    effect: 'a task that was put back to work is listed among the dead letters',
  },
  {
    id: 'answers-mixed-up',
    rule: 'HOST-3',
    file: 'engine/scheduler/proposer.ts',
    find: 'batch.length === 1 ? outcomes : outcomes.slice(from, until)',
    replace: 'batch.length === 1 ? outcomes : outcomes.slice(0, until - from)',
    effect: 'a client gets the answer of another one',
  },
  {
    id: 'late-call-proposed',
    rule: 'request ids',
    file: 'engine/scheduler/proposer.ts',
    find: 'if (waiting.deadlineMs > this.clock.monotonicMs()) return true',
    replace: 'if (waiting.deadlineMs > 0) return true',
    effect: 'a call whose caller gave up happens all the same',
  },
  {
    id: 'queue-unbounded',
    rule: 'PITFALL-28',
    file: 'engine/scheduler/proposer.ts',
    find:
      'if (!isLeaderCommand && (tooMany ' +
      '|| this.queuedBytes + options.bytes > bytesQueuedMax)) {',
    replace: 'if (!isLeaderCommand && options.bytes < 0) {',
    effect: 'a spike eats all memory',
  },
  {
    id: 'window-loads-too-little',
    rule: 'S-02',
    file: 'engine/shard/due-index-loader.ts',
    find: '{ fromMs, untilMs }',
    replace: '{ fromMs, untilMs: untilMs - 1_000 }',
    effect: 'tasks at the end of each window never fire',
  },
  {
    id: 'stored-leases-forgotten',
    rule: 'LEASE-5',
    file: 'engine/shard/replica.ts',
    find: `        this.current.restoreHolder(decodeTask(task))
`,
    replace: '',
    effect: 'after a restart nobody knows what runs: results are refused, tasks hang',
  },
  {
    id: 'namespace-prefix-open',
    rule: 'S-13',
    file: 'engine/shard/query/schedule-scan.ts',
    find: "const prefix = namespace === '' ? '' : keyPrefix(namespace)",
    replace: 'const prefix = namespace',
    effect: 'a namespace sees the schedules of another one whose name begins alike (Dapr 1.16.4)',
  },
  {
    id: 'applied-index-not-atomic',
    rule: 'PITFALL-24',
    file: 'engine/shard/state-rows.ts',
    find: `  batch.put(keys.metaKey(group), encodeMeta(stored))
`,
    replace: `  if (changes.length === 0) batch.put(keys.metaKey(group), encodeMeta(stored))
`,
    effect: 'entries are applied twice after a crash',
  },
  {
    id: 'flush-hides-tasks',
    rule: 'INDEX-2',
    file: 'engine/shard/query/task-search.ts',
    find: "  await written(query.after === '')\n",
    replace: "  if (source.machine.dirtyCount > 0) await written(query.after === '')\n",
    effect: 'lists and operations by filter miss tasks that are being written to disk',
  },
  {
    id: 'page-of-new-leader-misses',
    rule: 'INDEX-2',
    file: 'engine/shard/flusher.ts',
    find: 'this.stored.shard.appliedTerm !== this.#replica.appliedTerm',
    replace: 'false',
    effect: 'a list or an operation that goes on at a new leader misses acknowledged tasks',
  },
  {
    id: 'row-outlives-flush',
    rule: 'READ-3',
    file: 'engine/shard/row-cache.ts',
    find: 'if (row !== undefined) this.#budget.drop(row)',
    replace: '',
    effect: 'a replica sees a record as it was before its last change',
  },
  {
    id: 'row-arrives-after-flush',
    rule: 'READ-3',
    file: 'engine/shard/row-cache.ts',
    find: 'if (row !== undefined) this.#budget.drop(row)',
    replace: 'if (row !== undefined && row.read === undefined) this.#budget.drop(row)',
    effect: 'a slow read brings back a record that a flush has replaced',
  },
  {
    id: 'rows-without-budget',
    rule: 'READ-5',
    file: 'engine/shard/due-row-reader.ts',
    find: 'budget.hasRoomAhead && ',
    replace: '',
    effect: 'the rows of a large peak fill the memory before it begins',
  },
]
