// Mutants of the API of tasks, schedules and operations.

import type { Mutant } from './mutant.ts'

export const taskApiMutants: readonly Mutant[] = [
  // --------------------------------------------------------------------------------- dead letters
  {
    id: 'dead-letter-twice',
    rule: 'DLQ-1',
    file: 'engine/api/tasks/dead-letter-order.ts',
    find: 'endedMs: shard > from.shard ? endedMs : Math.max(0, endedMs - 1)',
    replace: 'endedMs',
    harm: 'a dead letter stands on two pages, and is redriven twice',
  },
  {
    id: 'dead-letter-missed',
    rule: 'DLQ-1',
    file: 'engine/api/tasks/dead-letter-order.ts',
    find: 'all.filter(({ place }) => frontier === undefined || isBefore(place, frontier))',
    replace: 'all',
    harm: 'dead letters of a shard that has not looked so far stand on no page',
  },
  {
    id: 'redriven-twice',
    rule: 'OPERATION-2',
    file: 'engine/api/tasks/task-steps.ts',
    find: 'const expectedVersion = task.version\n',
    replace: 'const expectedVersion = 0\n',
    harm: 'a page that is done twice redrives a task that failed again in between',
  },
  {
    id: 'purge-counts-the-living',
    rule: 'OPERATION-2',
    file: 'engine/api/tasks/task-steps.ts',
    find: '  if (task.endedAtMs === 0) return undefined\n',
    replace: '',
    harm: 'a dry run of a deletion counts tasks that it would not delete',
  },
  // ----------------------------------------------------------------------------------- operations
  {
    id: 'operation-counts-twice',
    rule: 'OPERATION-2',
    file: 'engine/api/tasks/task-steps.ts',
    find: 'if (outcome.ok && !outcome.repeated) succeeded += 1',
    replace: 'if (outcome.ok || harmless.includes(outcome.code)) succeeded += 1',
    harm: 'a page that is done twice is counted twice',
  },
  {
    id: 'operation-leaves-out-pages',
    rule: 'OPERATION-1',
    file: 'engine/api/tasks/task-steps.ts',
    find: 'if (nextAfterId === undefined) next.shard += 1',
    replace: 'next.shard += 1',
    harm: 'of each shard only the first page is cancelled',
  },
  {
    id: 'schedules-left-out',
    rule: 'OPERATION-1',
    file: 'engine/api/schedules/bulk-schedules.ts',
    find: 'const after = isCut ? splitKey(last.key).id : page.nextAfterId',
    replace: 'const after = page.nextAfterId',
    harm: 'an operation that may change few in a second leaves the others out',
  },
  {
    id: 'bound-ignored',
    rule: 'OPERATION-1',
    file: 'engine/api/operations/operation-runner.ts',
    find: 'if (request.maxAffected > 0 && Number(totalCount) > request.maxAffected) {',
    replace: 'if (request.maxAffected < 0) {',
    harm: 'an operation changes more than it was allowed to',
  },
  {
    id: 'dry-run-changes',
    rule: 'OPERATION-1',
    file: 'engine/api/operations/operation-runner.ts',
    find: 'if (request.dryRun) {',
    replace: "if (request.dryRun && totalCount === '') {",
    harm: 'who asks what an operation would do has it done',
  },
  {
    id: 'overtaken-runner-goes-on',
    rule: 'OPERATION-3',
    file: 'engine/api/operations/operation-runner.ts',
    find: 'key: id, expected: version, value }',
    replace: "key: id, expected: 'any', value }",
    harm: 'an operation that was cancelled goes on',
  },
  {
    id: 'operation-not-taken-up',
    rule: 'OPERATION-1',
    file: 'engine/api/operations/operation-runner.ts',
    find: 'if (!hasEnded(operation)) this.begin(key)',
    replace: "if (operation.state === 'OPERATION_STATE_PENDING') this.begin(key)",
    harm: 'an operation stands still after the node that ran it died',
  },
  {
    id: 'operation-begun-anew',
    rule: 'OPERATION-1',
    file: 'engine/api/operations/operation-runner.ts',
    find: '{ record, version: found.version }',
    replace: "{ record: { ...record, cursor: '' }, version: found.version }",
    harm: 'an operation begins anew after each failover, and counts what it did before again',
  },
  {
    id: 'failed-page-is-the-end',
    rule: 'OPERATION-1',
    file: 'engine/api/operations/operation-runner.ts',
    find: 'if (!isHopeless(error) && failedPages <= operationLimits.pageFailuresMax) {',
    replace: 'if (failedPages < 0) {',
    harm: 'an operation fails because a shard changed its leader',
  },
  {
    id: 'labels-lost-to-attempt',
    rule: 'OPERATION-2',
    file: 'engine/api/tasks/task-steps.ts',
    find: "return code === 'VERSION_MISMATCH' && kind ===",
    replace: "return code === '' && kind ===",
    harm: 'a task whose attempt begins meanwhile keeps its old labels and counts as unchanged',
    noticedBy: 'engine/api/tasks/task-steps.test.ts',
  },
  {
    id: 'batch-cancel-names-nothing',
    rule: 'cancelled means cancelled',
    file: 'engine/api/tasks/task-actions.ts',
    find: '            inFlightAttempt: attempt === 0 ? null : inFlight(record, attempt),\n',
    replace: '            inFlightAttempt: null,\n',
    harm: 'who cancels many tasks is not told which of them may still reach their targets',
    noticedBy: 'simulate clusters, seeds 1 to 40',
  },
  {
    id: 'bulk-cancel-spares-running',
    rule: 'OPERATION-2',
    file: 'engine/api/tasks/task-steps.ts',
    find: `  if (task.endedAtMs !== 0) return undefined
  const { key } = task
  const given`,
    replace: `  if (task.endedAtMs !== 0 || task.attemptCount > 0) return undefined
  const { key } = task
  const given`,
    harm: 'a cancellation by filter leaves out what was tried before',
    noticedBy: 'simulate clusters, seeds 1 to 40',
  },
]
