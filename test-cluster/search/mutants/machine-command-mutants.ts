// Mutants of engine/machine: client commands on tasks, idempotency, and the overlay over the store.

import type { Mutant } from './mutant.ts'

export const machineCommandMutants: readonly Mutant[] = [
  {
    id: 'repeated-create-refused',
    rule: 'request ids',
    file: 'engine/machine/tasks/create-task.ts',
    find:
      '    if (previous !== undefined) return ok(previous.version, true)\n' +
      '    const reused = refuseIfRequestReused(existing',
    replace:
      '    if (previous !== undefined && previous.hash < 0) return ok(previous.version, ' +
      'true)\n' +
      '    const reused = refuseIfRequestReused(existing',
    effect: 'a client that repeats a call is told that its task is not its own',
  },
  {
    id: 'reused-request-id-accepted',
    rule: 'request ids',
    file: 'engine/machine/tasks/idempotency.ts',
    find: 'request.hash % requestSpan === hash % requestSpan',
    replace: 'request.hash === hash % requestSpan',
    effect: 'a second change under the request id of the first is made, and nobody meant it',
  },
  {
    id: 'repeated-change-done-again',
    rule: 'request ids',
    file: 'engine/machine/tasks/write-preconditions.ts',
    find: `  if (repeated !== undefined) return repeated
  if (hasEnded(task)) return`,
    replace: '  if (hasEnded(task)) return',
    effect: 'a change is done twice',
  },
  {
    id: 'version-ignored',
    rule: 'S-06',
    file: 'engine/machine/tasks/write-preconditions.ts',
    find: 'if (expected === 0 || expected === version) return undefined',
    replace: 'if (expected >= 0) return undefined',
    effect: 'a change that was based on an old state overwrites a newer one (ABA)',
  },
  {
    id: 'update-keeps-old-time',
    rule: 'S-09',
    file: 'engine/machine/tasks/edit-task.ts',
    find: "    if (t.state === 'PENDING' || (t.state === 'RETRYING' && moved)) {",
    replace: "    if (t.state === 'RETRYING' && moved) {",
    effect: 'a task that was moved fires at its old time',
  },
  {
    id: 'cancel-keeps-lease',
    rule: 'I7',
    file: 'engine/machine/tasks/cancel-task.ts',
    find: `  if (lease !== undefined) {
    const { sessionId, token } = lease
    state.revoked.push({ task: task.number, sessionId, token })
  }
`,
    replace: '',
    effect: 'what a cancel cut off goes on running',
  },
  {
    id: 'cancelled-attempt-not-named',
    rule: 'I7',
    file: 'engine/machine/tasks/cancel-task.ts',
    find: 'cancelNow(state, task, { hash, reason, operation })',
    replace: 'cancelNow(state, task, { hash, reason, operation }) * 0',
    effect: 'a cancel says that nothing runs, and something does',
  },
  {
    id: 'dedupe-key-free-too-soon',
    rule: 'DEDUPE-1',
    file: 'engine/machine/tasks/idempotency.ts',
    find: 'reservation.untilMs === 0 || reservation.untilMs > state.clockMs',
    replace: 'reservation.untilMs > state.clockMs',
    effect: 'two tasks hold the same dedupe key',
  },
  {
    id: 'debounced-state-retried',
    rule: 'DEDUPE-1',
    file: 'engine/machine/tasks/create-task.ts',
    find: 'addExtra(t, { isReplaced: true, reservation: undefined,',
    replace: 'addExtra(t, { reservation: undefined,',
    effect: 'a retry brings the receiver the state before the last one, after the last one',
  },
  {
    id: 'dedupe-window-by-lagging-clock',
    rule: 'DEDUPE-1',
    file: 'engine/machine/tasks/idempotency.ts',
    find: 'nowMs(state) + windowMs',
    replace: 'state.clockMs + windowMs',
    effect: 'a dedupe key is free before its window has passed: a duplicate',
  },
  {
    id: 'deleted-made-again',
    rule: 'TASK-4',
    file: 'engine/machine/tasks/create-task.ts',
    find: '  if (wasCreated(state, key, requestHash)) return ok(0, true)\n',
    replace: '',
    effect: 'a task that was done and deleted runs again, also one that is to run at most once',
  },
  {
    id: 'end-frees-window',
    rule: 'DEDUPE-1',
    file: 'engine/machine/tasks/idempotency.ts',
    find: 'if (held?.task === task.key && held.untilMs === 0) removeReservation',
    replace: 'if (held?.task === task.key) removeReservation',
    effect: 'a dedupe window ends with its task: a duplicate',
  },
  {
    id: 'end-frees-foreign-key',
    rule: 'DEDUPE-1',
    file: 'engine/machine/tasks/idempotency.ts',
    find: 'if (held?.task === task.key && held.untilMs === 0) removeReservation',
    replace: 'if (held?.untilMs === 0) removeReservation',
    effect: 'the end of a task frees a dedupe key that another one holds',
  },
  {
    id: 'redriven-onto-held-key',
    rule: 'DEDUPE-1',
    file: 'engine/machine/tasks/redrive-task.ts',
    find: 'refuseIfDedupeKeyTaken(state, task) ??',
    replace: '',
    effect: 'a redrive gives a dedupe key a second holder',
  },
  {
    id: 'deletion-forgotten',
    rule: 'request ids',
    file: 'engine/machine/tasks/cancel-task.ts',
    find:
      '  if (before !== undefined) return withInFlightAttempt(ok(0, true), before.attempt ' +
      '?? 0)\n',
    replace: '',
    effect: 'a late repetition of a deletion deletes a new task of the same name',
  },
  {
    id: 'newest-request-forgotten',
    rule: 'request ids',
    file: 'engine/machine/tasks/idempotency.ts',
    find: '.slice(-limits.idempotencyRecordsMax)',
    replace: '.slice(0, limits.idempotencyRecordsMax)',
    effect: 'on a task that was changed often a repeated change is done twice',
  },
  {
    id: 'reused-create-taken-for-another',
    rule: 'request ids',
    file: 'engine/machine/tasks/create-task.ts',
    find:
      '  const reused = refuseIfRequestReused(task, command.requestHash)\n' +
      '  if (reused !== undefined) return reused\n' +
      '  switch',
    replace: '  switch',
    effect: 'a request id that comes again with other content replaces a task',
  },
  {
    id: 'redrive-without-attempts',
    rule: 'TASK-1',
    file: 'engine/machine/groups/barriers.ts',
    find: 'redriveCount, attemptsBefore: task.attemptCount',
    replace: 'redriveCount, attemptsBefore: 0',
    effect: 'a dead letter that is put back to work has no attempts left',
  },
  {
    id: 'cancel-of-running-ignored',
    rule: 'TASK-1',
    file: 'engine/machine/tasks/cancel-task.ts',
    find: "reason = '', operation } = command\n  return withInFlightAttempt",
    replace:
      "reason = '', operation } = command\n" +
      '  if (task.lease !== undefined) return withInFlightAttempt(ok(task.version), ' +
      'task.lease.attempt)\n' +
      '  return withInFlightAttempt',
    effect: 'what is cancelled while it runs is tried again',
  },
  {
    id: 'redrive-of-before',
    rule: 'TASK-1',
    file: 'engine/machine/tasks/redrive-task.ts',
    find: '{ ...(command.definition ?? task.definition), fireAtMs }',
    replace: '{ ...task.definition, fireAtMs }',
    effect: 'a dead letter is sent again with the payload that was to be replaced',
  },
  {
    id: 'update-of-retry-lost',
    rule: 'updated means updated',
    file: 'engine/machine/tasks/edit-task.ts',
    find: `  changeTask(state, task, task.state, (t) => {
    keepAge(state, t, definition)
    reviseTask(state, t, definition, command.renewsKey)
    keepCreationHash(state, t)
    t.requests = withRequest(t.requests, { hash, version: t.version + 1, attempt })
    // A retry keeps`,
    replace: `  changeTask(state, task, task.state, (t) => {
    if (t.attemptCount === 0) t.definition = definition
    keepCreationHash(state, t)
    t.requests = withRequest(t.requests, { hash, version: t.version + 1, attempt })
    // A retry keeps`,
    effect: 'a task that was tried before is sent with its old definition after an update',
  },
  {
    id: 'cancel-frees-place',
    rule: 'LEASE-7',
    file: 'engine/machine/tasks/cancel-task.ts',
    find: 'if (!isKept) t.lease = undefined',
    replace: 't.lease = undefined',
    effect: 'the next task of an ordering key runs beside the cancelled one',
  },
  {
    id: 'used-key-freed',
    rule: 'DEDUPE-1',
    file: 'engine/machine/tasks/idempotency.ts',
    find: '|| attempts.length > 0 ',
    replace: '',
    effect: 'a task that has reached its target is created again within its window',
  },
  {
    id: 'doubtful-task-started',
    rule: 'RESTORED-1',
    file: 'engine/machine/attempts/grants.ts',
    find: '  if (failIfInDoubt(state, task)) return false\n',
    replace: '',
    effect: 'an at-most-once task runs again after a restore',
  },
  {
    id: 'callback-named-by-number',
    rule: 'CALLBACK-2',
    file: 'engine/machine/tasks/callbacks.ts',
    find: "if (!isRuleActive(state, 'callbacksAreNamedByEvent'))",
    replace: 'if (true as boolean)',
    effect: 'a restored cluster repeats a callback under another idempotency key',
  },
  {
    id: 'debounce-reuses-key',
    rule: 'CONTENT-1',
    file: 'engine/machine/tasks/revisions.ts',
    find: 'return mayKeyBeUsed(task) || mayHaveRunBeforeRestore(state, task)',
    replace: 'return false',
    effect: 'a receiver drops the last debounced edit as a repeat',
  },
  {
    id: 'removals-weigh-nothing',
    rule: 'FLUSH-1',
    file: 'engine/machine/store/overlay.ts',
    find: 'isStored ? bytes : 0',
    replace: '0',
    effect: 'deleting large tasks fills the memory',
  },
  {
    id: 'settled-original-runs-again',
    rule: 'REPAIR-2',
    file: 'engine/machine/tasks/copies.ts',
    find: "if (settledBy !== undefined) return { key: settledBy, outcome: 'SUCCEEDED' }",
    replace: 'if (settledBy !== undefined) return undefined',
    effect: 'a second rerun repeats what the first has repaired',
  },
  {
    id: 'pin-reads-over-change',
    rule: 'AHEAD-1',
    file: 'engine/machine/store/overlay.ts',
    find: '    const { record } = slot\n    slot.round',
    replace: '    const record = (slot.record = this.#kind.readStored(key))\n    slot.round',
    effect: 'reading ahead undoes a cancel that is not flushed yet',
  },
  {
    id: 'unpin-drops-change',
    rule: 'AHEAD-1',
    file: 'engine/machine/store/overlay.ts',
    find: 'if (isClean(slot)) this.#drop(slot)',
    replace: 'this.#drop(slot)',
    effect: 'a change is forgotten with its pin, and the stored task runs',
  },
  {
    id: 'pin-assumes-no-run',
    rule: 'SCHEDULE-1',
    file: 'engine/machine/store/overlay.ts',
    find: 'this.#newSlot(key, this.#kind.readStored(key))',
    replace: 'this.#newSlot(key, /@/.test(key) ? undefined : this.#kind.readStored(key))',
    effect: 'an occurrence that was triggered by hand is created again',
  },
  {
    id: 'unread-order-ignores-jitter',
    rule: 'ORDER-9',
    file: 'engine/machine/ordering/unread-order.ts',
    find: 'fireAtMs + this.#lagMs',
    replace: 'fireAtMs',
    effect: 'a restarted replica grants a task that the others refuse',
  },
  {
    id: 'unread-order-revives-tasks',
    rule: 'ORDER-9',
    file: 'engine/machine/store/paging.ts',
    find: 'order.unread.changed.has(row.number)',
    replace: 'false',
    effect: 'a task that ends during a start blocks its ordering key for ever',
  },
  {
    id: 'written-drops-newer-change',
    rule: 'OVERLAY-1',
    file: 'engine/machine/store/overlay.ts',
    find: '      if (dirty !== undefined) return\n',
    replace: '',
    effect: 'a task that changed during a flush is read from disk as it was before',
  },
]
