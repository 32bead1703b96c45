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
    effect: 'a dead letter stands on two pages, and is redriven twice',
  },
  {
    id: 'dead-letter-missed',
    rule: 'DLQ-1',
    file: 'engine/api/tasks/dead-letter-order.ts',
    find: 'frontier === undefined || isBefore(position, frontier))\n  const count',
    replace: 'position !== undefined)\n  const count',
    effect: 'dead letters of a shard that has not looked so far stand on no page',
  },
  {
    id: 'redriven-twice',
    rule: 'OPERATION-2',
    file: 'engine/api/tasks/task-steps.ts',
    find: 'const expectedVersion = task.version\n',
    replace: 'const expectedVersion = 0\n',
    effect: 'a page that is done twice redrives a task that failed again in between',
  },
  {
    id: 'purge-counts-the-living',
    rule: 'OPERATION-2',
    file: 'engine/api/tasks/task-steps.ts',
    find: '  if (task.endedAtMs === 0) return undefined\n',
    replace: '',
    effect: 'a dry run of a deletion counts tasks that it would not delete',
  },
  // ----------------------------------------------------------------------------------- operations
  {
    id: 'operation-counts-twice',
    rule: 'OPERATION-2',
    file: 'engine/api/operations/bulk-step.ts',
    find: 'if (outcome.ok && !outcome.repeated) tally',
    replace: 'if (outcome.ok || harmlessCodes.includes(outcome.code)) tally',
    effect: 'a page that is done twice is counted twice',
  },
  {
    id: 'operation-leaves-out-pages',
    rule: 'OPERATION-1',
    file: 'engine/api/operations/bulk-step.ts',
    find: 'if (nextAfterId !== null) return',
    replace: "if (nextAfterId === '') return",
    effect: 'of each shard only the first page is cancelled',
  },
  {
    id: 'schedules-left-out',
    rule: 'OPERATION-1',
    file: 'engine/api/schedules/bulk-schedules.ts',
    find: 'last === undefined ? nextAfterId : idOf(last.key)',
    replace: 'last === undefined ? nextAfterId : nextAfterId',
    effect: 'an operation that may change few in a second leaves the others out',
  },
  {
    id: 'bound-ignored',
    rule: 'OPERATION-1',
    file: 'engine/api/operations/operation-runner.ts',
    find: 'if (isExcess) {',
    replace: 'if (request.maxAffected < 0) {',
    effect: 'an operation changes more than it was allowed to',
  },
  {
    id: 'dry-run-changes',
    rule: 'OPERATION-1',
    file: 'engine/api/operations/operation-runner.ts',
    find: 'if (request.dryRun) {',
    replace: "if (request.dryRun && totalCount === '') {",
    effect: 'a dry run makes its changes',
  },
  {
    id: 'overtaken-runner-goes-on',
    rule: 'OPERATION-3',
    file: 'engine/api/operations/checkpoint.ts',
    find: 'if (found?.version === stored.version) return true',
    replace: 'if (found !== undefined) return Boolean((this.stored = { ...found, id: stored.id }))',
    effect: 'an operation that was cancelled goes on',
  },
  {
    id: 'operation-not-taken-up',
    rule: 'OPERATION-1',
    file: 'engine/api/operations/operation-runner.ts',
    find: 'if (!hasEnded(operation)) this.begin(key, operation)',
    replace: "if (operation.state === 'OPERATION_STATE_PENDING') this.begin(key, operation)",
    effect: 'an operation stands still after the node that ran it died',
  },
  {
    id: 'operation-begun-anew',
    rule: 'OPERATION-1',
    file: 'engine/api/operations/checkpoint.ts',
    find: 'this.record = decodeOperation(stored.value)',
    replace: "this.record = { ...decodeOperation(stored.value), cursor: '' }",
    effect: 'an operation begins anew after each failover, and counts what it did before again',
  },
  {
    id: 'failed-page-is-the-end',
    rule: 'OPERATION-1',
    file: 'engine/api/operations/operation-runner.ts',
    find: 'if (!isPermanentError(error) && failedPages <= operationLimits.pageFailuresMax) {',
    replace: 'if (failedPages < 0) {',
    effect: 'an operation fails because a shard changed its leader',
  },
  {
    id: 'labels-lost-to-attempt',
    rule: 'OPERATION-2',
    file: 'engine/api/tasks/task-steps.ts',
    find: 'if (commandFor === labelsCommand)',
    replace: 'if (commandFor === runCommand)',
    effect: 'a task whose attempt begins meanwhile keeps its old labels and counts as unchanged',
  },
  {
    id: 'batch-cancel-names-nothing',
    rule: 'cancelled means cancelled',
    file: 'engine/api/tasks/task-actions.ts',
    find:
      'hasEnded\n' +
      '        ? null\n' +
      '        : describeInFlightAttempt(task, requireAccepted(outcome, key))',
    replace: 'hasEnded ? null : requireAccepted(outcome, key) && null',
    effect: 'a batch cancellation does not report which tasks may still reach their targets',
  },
  {
    id: 'bulk-cancel-spares-running',
    rule: 'OPERATION-2',
    file: 'engine/api/tasks/task-steps.ts',
    find: '!== 0) return undefined\n  return buildCancelCommand(',
    replace: '!== 0 || task.attemptCount > 0) return undefined\n  return buildCancelCommand(',
    effect: 'a cancellation by filter leaves out what was tried before',
  },
]
