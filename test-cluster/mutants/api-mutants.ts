// Mutants of the API of resources and workers.

import type { Mutant } from './mutant.ts'

export const apiMutants: readonly Mutant[] = [
  {
    id: 'resume-token-ignored',
    rule: 'EVENT-2',
    file: 'engine/api/events/event-watch.ts',
    find: 'const position = from.get(shard) ?? (await this.readEndPosition(shard))',
    replace: 'const position = await this.readEndPosition(shard)',
    effect: 'a stream that broke off goes on from now, and misses what was between',
  },
  {
    id: 'resume-token-ahead',
    rule: 'EVENT-2',
    file: 'engine/api/events/event-watch.ts',
    find: `    this.writing = this.writing.then(async () => {
      if (this.ended) return
      if (upTo`,
    replace: `    if (upTo !== undefined) this.positions.set(upTo.shard, upTo.next)
    this.writing = this.writing.then(async () => {
      if (this.ended) return
      if (upTo`,
    effect: 'a token names events that were not written yet: who goes on with it misses them',
  },
  {
    id: 'queue-removed-with-tasks',
    rule: 'RESOURCE-4',
    file: 'engine/api/queues/queue-steps.ts',
    find: 'if (live > 0) {',
    replace: 'if (live < 0) {',
    effect: 'a queue goes while tasks are in it that came late',
  },
  {
    id: 'workers-timed-by-the-wall',
    rule: 'CLOCK-3',
    file: 'engine/api/workers/gateway.ts',
    find: 'if (nowMs - worker.lastMessageAtMs <= worker.info.ttlMs) continue',
    replace:
      'if (this.options.clock.wallMs() - worker.lastMessageWallMs <= worker.info.ttlMs) continue',
    effect: 'a clock that is set takes from workers what they run, and it is run twice',
  },
  {
    id: 'late-grant-given',
    rule: 'WORKER-3',
    file: 'engine/api/workers/stream-taker.ts',
    find: 'const lateShare = 0.25',
    replace: 'const lateShare = 0.5',
    effect: 'a worker trusts a lease longer than its session lives',
  },
  {
    id: 'slow-reader-filled',
    rule: 'WORKER-1',
    file: 'engine/api/workers/connected-worker.ts',
    find: 'this.isDraining || this.stream.isBacklogged()',
    replace: 'this.isDraining',
    effect: 'a worker that does not read fills the memory of its node',
  },
  {
    id: 'worker-session-too-short',
    rule: 'WORKER-3',
    file: 'engine/api/workers/session-life.ts',
    find: 'Math.ceil(ttlMs * 1.25) + 2 * clockLagMaxMs',
    replace: 'Math.ceil(ttlMs * 0.5)',
    effect: 'a task is given to another worker while the first one may trust its lease',
  },
  {
    id: 'heartbeat-promises-too-much',
    rule: 'WORKER-3',
    file: 'engine/api/workers/worker-service.ts',
    find: 'silenceMs(Math.min(renewed.ttlMs, leftMs))',
    replace: 'renewed.ttlMs * 3',
    effect: 'a worker that was slow once trusts a lease that others may have by then',
  },
  {
    id: 'poll-outlives-caller',
    rule: 'WORKER-8',
    file: 'engine/api/workers/lease-tasks.ts',
    find: 'call.hasHungUp ?? (() => false)',
    replace: '() => false',
    effect: 'an at-most-once task goes to nobody, and ends without having run',
  },
  {
    id: 'poll-repeats-its-question',
    rule: 'WORKER-11',
    file: 'engine/api/workers/lease-revoker.ts',
    find: 'lease.shard === raftGroup && !lease.isReporting',
    replace: 'lease.shard === raftGroup',
    effect: 'a node hangs when a task is cancelled just as its handler returns',
  },
  {
    id: 'old-worker-keeps-place',
    rule: 'LEASE-7',
    file: 'engine/api/workers/lease-revoker.ts',
    find: 'isHeld === true && worker.info.reportsStops',
    replace: 'isHeld === true',
    effect: 'a cancel blocks its queue until the attempt timeout if the worker is of 0.5.0',
  },
  {
    id: 'timeouts-outrun-results',
    rule: 'LEASE-4',
    file: 'engine/dispatch/workers/attempt-timeouts.ts',
    find: 'lease.token <= token ? notBeforeMs : 0',
    replace: '0',
    effect: 'a failover times out attempts that had ended in time, and they run twice',
  },
  {
    id: 'waits-take-the-workers-room',
    rule: 'POLL-1',
    file: 'engine/api/request/long-polls.ts',
    find: "(kind === 'polls' || waits < waitsMax)",
    replace: 'waitsMax > 0',
    effect: 'waits for results shut out the workers that would produce them',
  },
  {
    id: 'refused-waits-pile-up',
    rule: 'POLL-1',
    file: 'engine/api/request/long-polls.ts',
    find: 'this.#quickTryCounts[kind] >= quickTriesMax',
    replace: 'quickTriesMax < 0',
    effect: 'a burst of waits beyond the limit fills the port',
  },
  {
    id: 'polls-fill-the-port',
    rule: 'POLL-1',
    file: 'engine/api/request/long-polls.ts',
    find: 'waits + polls < longPollsMax &&',
    replace: 'polls < longPollsMax &&',
    effect: 'waits and polls together shut out probes and short calls',
  },
  {
    id: 'waits-fill-a-grpc-connection',
    rule: 'POLL-1',
    file: 'engine/api/server.ts',
    find: "': callsMax,",
    replace: "': 1_000,",
    effect: 'short calls queue behind the waits of their gRPC connection',
  },
]
