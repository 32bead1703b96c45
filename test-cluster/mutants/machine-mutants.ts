// Mutants of engine/machine.

import type { Mutant } from './mutant.ts'

export const machineMutants: readonly Mutant[] = [
  {
    id: 'ready-queue-copied',
    rule: 'cost',
    file: 'engine/machine/dispatch/deque.ts',
    find: 'if (this.length === 0) return undefined',
    replace: 'if (this.#items.slice(this.#head).length === 0) return undefined',
    effect: 'a burst drains the slower the larger it is',
  },
  {
    id: 'first-key-has-all-turns',
    rule: 'READY-5',
    file: 'engine/machine/dispatch/fair-queue.ts',
    find: `    this.#ring.shift()
    this.#ring.push(member)
`,
    replace: '',
    effect: 'a tenant with a hundred thousand due tasks makes all others wait for them',
  },
  {
    id: 'young-ended',
    rule: 'LIMIT-11',
    file: 'engine/machine/attempts/grants.ts',
    find: 'if (!isMissed && !isTooOld(task, state.clockMs)) return false',
    replace: 'if (!isReady(task, state.clockMs)) return false',
    effect: 'a task that a client has put off meanwhile ends by its old time',
  },
  {
    id: 'stale-token-accepted',
    rule: 'LEASE-4, S-07',
    file: 'engine/machine/attempts/attempts.ts',
    find: 'held?.sessionId === sessionId && held.token === report.token',
    replace: 'held?.sessionId === sessionId',
    effect: 'the late result of a lost attempt is recorded as that of the new one',
  },
  {
    id: 'foreign-session-accepted',
    rule: 'LEASE-4, S-07',
    file: 'engine/machine/attempts/attempts.ts',
    find: 'held?.sessionId === sessionId && held.token === report.token',
    replace: 'held?.token === report.token',
    effect: 'an executor ends the attempt of another one',
  },
  {
    id: 'grant-before-due',
    rule: 'ATTEMPT-1',
    file: 'engine/machine/tasks/task-rules.ts',
    find: 'return isWaiting(task) && task.nextAttemptAtMs <= clockMs',
    replace: 'return isWaiting(task)',
    effect: 'a task is sent before its time',
  },
  {
    id: 'retry-before-moved-time',
    rule: 'ATTEMPT-1, S-15',
    file: 'engine/machine/attempts/retry.ts',
    find: 'const atMs = Math.max(notBeforeMs, dueAtMs(task.definition))',
    replace: 'const atMs = notBeforeMs',
    effect: 'a task that was moved while it ran is tried again before its new time',
  },
  {
    id: 'at-most-once-repeated',
    rule: 'ATTEMPT-2',
    file: 'engine/machine/attempts/attempts.ts',
    find: `if (guarantee === 'AT_MOST_ONCE') return { again: false, reason: ifOnce }
`,
    replace: '',
    effect: 'a payment that must not be repeated is repeated',
  },
  {
    id: 'at-most-once-lost-repeated',
    rule: 'ATTEMPT-2',
    file: 'engine/machine/attempts/attempts.ts',
    find: "const isOnce = task.definition.guarantee === 'AT_MOST_ONCE'",
    replace: 'const isOnce = false',
    effect: 'a payment whose executor died is repeated',
  },
  {
    id: 'lease-lost-before-expiry',
    rule: 'S-07',
    file: 'engine/machine/attempts/sessions.ts',
    find:
      'if (session !== undefined && session.expiresAtMs <= state.clockMs)\n' +
      '      releaseSessionLeases',
    replace: 'if (session !== undefined) releaseSessionLeases',
    effect: 'the lease of a living executor is given to another one: a duplicate',
  },
  {
    id: 'renewal-without-effect',
    rule: 'S-07',
    file: 'engine/machine/attempts/sessions.ts',
    find: 'putSession(state, { ...session, expiresAtMs: state.clockMs + session.ttlMs })',
    replace: 'putSession(state, { ...session })',
    effect: 'a living executor loses its leases: duplicates',
  },
  {
    id: 'dead-session-revived',
    rule: 'S-07',
    file: 'engine/machine/attempts/sessions.ts',
    find: `  if (isDying) return notFound
`,
    replace: '',
    effect: 'a dead executor takes up leases that were promised to others',
  },
  {
    id: 'grant-to-dead-session',
    rule: 'S-07',
    file: 'engine/machine/attempts/sessions.ts',
    find:
      'return session !== undefined && session.expiresAtMs > state.clockMs ? session :' +
      ' undefined',
    replace: 'return session',
    effect: 'tasks are handed to an executor that is gone',
  },
  {
    id: 'failover-kills-sessions',
    rule: 'S-11',
    file: 'engine/machine/attempts/sessions.ts',
    find: 'putSession(state, { ...session, expiresAtMs: session.expiresAtMs + jumpMs })',
    replace: 'putSession(state, { ...session })',
    effect: 'after an outage everything that ran is sent again',
  },
  {
    id: 'token-does-not-grow',
    rule: 'LEASE-2',
    file: 'engine/machine/attempts/grants.ts',
    find: 'const token = state.appliedIndex',
    replace: 'const token = 1_000_000 - state.appliedIndex',
    effect: 'a receiver takes the old attempt for the newer one',
  },
  {
    id: 'two-grants-one-token',
    rule: 'LEASE-2',
    file: 'engine/machine/attempts/grants.ts',
    find: `  if (lastToken === token) return false
`,
    replace: '',
    effect: 'two attempts have the same token',
  },
  {
    id: 'change-not-digested',
    rule: 'I12',
    file: 'engine/machine/state.ts',
    find: `  mix(stateHash, task.attemptCount)
`,
    replace: '',
    effect: 'replicas may differ in attempts and nobody notices',
  },
  {
    id: 'removal-not-digested',
    rule: 'I12',
    file: 'engine/machine/state.ts',
    find:
      '  noteWatchedChange(state, task.key)\n' +
      '  mix(state.stateHash, task.number)\n' +
      '  mix(state.stateHash, 0)\n',
    replace: '  noteWatchedChange(state, task.key)\n',
    effect: 'replicas may differ in removed records and nobody notices',
  },
  {
    id: 'map-order-reaches-state',
    rule: 'PITFALL-31',
    file: 'engine/machine/attempts/sessions.ts',
    find: `  if (state.sessions.earliestExpiryMs() > state.clockMs) return
  for (const id of sortedNumberKeys(state.sessions.byId)) {`,
    replace: `  if (state.sessions.earliestExpiryMs() > state.clockMs) return
  for (const id of [...state.sessions.byId.keys()]) {`,
    effect: 'a restored replica gives leases back in another order: replicas diverge',
  },
  {
    id: 'numbers-not-restored',
    rule: 'PITFALL-31',
    file: 'engine/machine/state.ts',
    find: 'nextNumber: meta.nextNumber,',
    replace: 'nextNumber: meta.nextNumber + 1,',
    effect: 'a restored replica numbers tasks otherwise: replicas diverge',
  },
  {
    id: 'update-keeps-old-timer',
    rule: 'S-09',
    file: 'engine/machine/state.ts',
    find: '    state.order.remove(was)\n    setTimer(state, timer)\n',
    replace: '    state.order.remove(was)\n',
    effect: 'a task that was moved never fires',
  },
  {
    id: 'retention-by-lagging-clock',
    rule: 'TASK-1',
    file: 'engine/machine/state.ts',
    find: 'task.endedAtMs = nowMs(state)',
    replace: 'task.endedAtMs = state.clockMs',
    effect: 'a result is gone before its retention has passed',
  },
  {
    id: 'loaded-row-lost',
    rule: 'S-12, WHEEL-7',
    file: 'engine/machine/store/write-behind.ts',
    find: '&& differsFromRecord(state, row)',
    replace: '&& (overlay === tasks || differsFromRecord(state, row))',
    effect: 'a task that changed during a load of the due index never fires',
  },
  {
    id: 'start-deadline-ignored',
    rule: 'ATTEMPT-1',
    file: 'engine/machine/attempts/grants.ts',
    find:
      'if (isTooLateToStart(task, state.clockMs, state.level)) {\n' +
      '    expireTask(state, task)\n' +
      '    return false\n' +
      '  }',
    replace: '',
    effect: 'a task that is of no use any more is sent all the same',
  },
  {
    id: 'callback-twice',
    rule: 'CALLBACK-1',
    file: 'engine/machine/tasks/task-ends.ts',
    find: `  ended.length = 0
`,
    replace: '',
    effect: 'a callback is sent again with every command',
  },
  {
    id: 'begins-out-of-turn',
    rule: 'ORDER-7',
    file: 'engine/machine/attempts/grants.ts',
    find: '  if (isOutOfTurn(state, task, state.clockMs)) return false\n',
    replace: '',
    effect: 'two payments of one account are sent at the same time',
  },
  {
    id: 'retries-forgotten-by-restarts',
    rule: 'ORDER-8',
    file: 'engine/machine/dispatch/ordering-waits.ts',
    find: 'if (turn.isBetween || row.dueMs < state.timers.boundMs)',
    replace: 'if (row.dueMs < state.timers.boundMs)',
    effect: 'a task that retries holds up the rest until a node restarts: then replicas disagree',
  },
  {
    id: 'next-in-order-not-called',
    rule: 'ORDER-7',
    file: 'engine/machine/state.ts',
    find: '  wakeNext(state, wasOrder)\n',
    replace: '',
    effect: 'of the tasks of an ordering key only the first is ever sent',
  },
  {
    id: 'receiver-dies-with-sender',
    rule: 'LEASE-6',
    file: 'engine/machine/attempts/attempts.ts',
    find: 't.lease = { ...lease, sessionId: noSession, deadlineMs, startedAtMs }',
    replace: 't.lease = { ...lease, deadlineMs, startedAtMs }',
    effect: 'work of hours is begun again when the node ends that asked for it',
  },
  {
    id: 'dead-letter-untold',
    rule: 'CALLBACK-1',
    file: 'engine/machine/tasks/callbacks.ts',
    find: 'if (event !== undefined && task.definition.extra !== undefined) notify(',
    replace: "if (event === 'SUCCESS' && task.definition.extra !== undefined) notify(",
    effect: 'a callback for a task that failed is never made',
  },
  {
    id: 'callbacks-tell-all-before',
    rule: 'CALLBACK-1',
    file: 'engine/machine/tasks/callbacks.ts',
    find: ', cause: undefined } }',
    replace: ' } }',
    effect: 'the callback of a callback holds all before it: records that grow without bound',
  },
  {
    id: 'run-end-untold',
    rule: 'TASK-3',
    file: 'engine/machine/tasks/task-ends.ts',
    find: '  if (task.origin?.run !== undefined) handleRunEnded(state, task)\n',
    replace: '',
    effect: 'a schedule waits for ever for a run that has ended',
  },
  {
    id: 'creations-forgotten',
    rule: 'TASK-4',
    file: 'engine/machine/state.ts',
    find: 'creationsUntilMs: meta.creationsUntilMs ?? 0',
    replace: 'creationsUntilMs: 0',
    effect:
      'the same, after a restart; and replicas that did not restart make something else of it',
  },
  {
    id: 'expired-in-time',
    rule: 'ATTEMPT-1',
    file: 'engine/machine/attempts/grants.ts',
    find: 'if (task !== undefined && isTooLateToStart(task, state.clockMs, state.level)) {',
    replace: "if (task?.state === 'PENDING') {",
    effect: 'a task that was moved to a later time ends by its old start deadline',
  },
  {
    id: 'start-deadline-at-retry',
    rule: 'ATTEMPT-1',
    file: 'engine/machine/attempts/start-limits.ts',
    find: 'if (isUnstarted(task)) {',
    replace: 'if (isUnstarted(task) || startDeadlineMs > 0) {',
    effect: 'a task that began in time ends when its retry comes after the start deadline',
  },
  {
    id: 'held-task-lost',
    rule: 'S-12',
    file: 'engine/machine/dispatch/ready.ts',
    find: 'this.add(key, home, { among, key: flow.name, weight: flow.weight })',
    replace: '',
    effect: 'what waited in a queue that was paused never fires',
  },
  {
    id: 'cancelled-stays-held',
    rule: 'READY-4',
    file: 'engine/machine/dispatch/ready.ts',
    find: `    this.#taken.delete(key)
    this.leave(key)`,
    replace: `    this.#taken.delete(key)
    leave(this.#ready, key)`,
    effect: 'tasks that were cancelled in a paused queue pile up in memory',
  },
  {
    id: 'due-row-left-behind',
    rule: 'TASK-2',
    file: 'engine/machine/store/overlay.ts',
    find: 'if (!isSameRow(change.removeDue, change.putDue)) continue',
    replace:
      'if (!isSameRow(change.removeDue, change.putDue)) {\n' +
      '  change.removeDue = undefined\n  continue\n}',
    effect: 'old timers pile up on disk for ever',
  },
  {
    id: 'flush-writes-later-records',
    rule: 'OVERLAY-5',
    file: 'engine/machine/store/overlay.ts',
    find: 'if (frozen?.record === record) frozen.record = { ...record }',
    replace: '',
    effect: 'the state holds more than its applied index says: after a crash it happens twice',
  },
  {
    id: 'due-row-not-stored',
    rule: 'S-12',
    file: 'engine/machine/store/overlay.ts',
    find: 'if (!isSameRow(change.removeDue, change.putDue)) continue',
    replace:
      'if (!isSameRow(change.removeDue, change.putDue)) {\n' +
      '  if (change.removeDue !== undefined) change.putDue = undefined\n  continue\n}',
    effect: 'a task that changed has no timer after a restart: it never fires',
  },
  {
    id: 'callback-by-shard-clock',
    rule: 'CALLBACK-1',
    file: 'engine/machine/tasks/callbacks.ts',
    find: 'fireAtMs: atMs }',
    replace: 'fireAtMs: state.clockMs }',
    effect: 'a callback of a shard that was idle for days is too old for a second try',
  },
  {
    id: 'retry-loses-its-place',
    rule: 'ORDER-8',
    file: 'engine/machine/dispatch/ordering-keys.ts',
    find: 'if (row.extra.turn.isBetween || row.dueMs <= clockMs) return row',
    replace: 'if (row.dueMs <= clockMs) return row',
    effect: 'while a payment waits for its next try, the one after it is sent',
  },
  {
    id: 'taken-over-and-sent-again',
    rule: 'LEASE-6',
    file: 'engine/machine/attempts/attempts.ts',
    find: 't.lease = { ...lease, sessionId: noSession, deadlineMs, startedAtMs }',
    replace: 't.lease = { ...lease, deadlineMs, startedAtMs }',
    effect: 'a receiver that reports later is sent the same again while it works',
  },
  {
    id: 'tenants-in-one-line',
    rule: 'fairness',
    file: 'engine/machine/dispatch/queue-assignment.ts',
    find: "if (extra === undefined || extra.fairnessKey === '') return noShare",
    replace: "if (extra === undefined || extra.fairnessKey !== '') return noShare",
    effect: "a tenant's five tasks wait for another one's hundred thousand",
  },
  {
    id: 'workers-wait-for-webhooks',
    rule: 'S-10',
    file: 'engine/machine/tasks/task-rules.ts',
    find: 'return extra?.handler === undefined ? priority : workLane',
    replace: 'return priority',
    effect: 'webhooks that fill a node hold up the workers of the shards that it leads',
  },
]
