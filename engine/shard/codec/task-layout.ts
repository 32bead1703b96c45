// Declares the msgpack layout of a task's record. This is state format 1, and also the form in
// which nodes send tasks to each other. Format 2 (packed-task.ts) reuses these layouts for the
// parts that few tasks have.

import {
  type AttemptDetails,
  attemptOutcomes,
  type AttemptRecord,
  type CallbackCause,
  type CancelMark,
  type Failure,
  type DefinitionExtra,
  endReasons,
  type Lease,
  type Lineage,
  namesByCode,
  overrunStages,
  type ReleasedAttempt,
  slotStates,
  type SnoozedAttempt,
  type TaskExtra,
  type TaskOrigin,
  type TaskRecord,
  snoozeKinds,
} from '#machine'
import {
  attemptOutput,
  callbackEvent,
  definition,
  definitionExtra,
  reservation,
  resultDetailFields,
  taskState,
} from './definition-codec.ts'
import { requests, revision } from './edit-layout.ts'
import { family } from './family-layout.ts'
import {
  bytes,
  declaredBelow,
  flag,
  type Layout,
  listOf,
  number,
  oneOf,
  optional,
  orNone,
  recordLayout,
  text,
} from './layout.ts'
import { origin } from './schedule-codec.ts'
import { signal, steps } from './step-layout.ts'

const details = recordLayout<AttemptDetails>(7, {
  ...resultDetailFields,
  grantedAtMs: number,
  retryAfterMs: number,
  nextAttemptAtMs: number,
})

export const attempt = recordLayout<AttemptRecord>(19, {
  attempt: number,
  token: number,
  sessionId: number,
  nodeId: number,
  startedAtMs: number,
  endedAtMs: number,
  outcome: oneOf(namesByCode(attemptOutcomes, 'record'), 'outcome'),
  status: number,
  error: text,
  response: bytes,
  details: optional(details, { since: 0, none: 0 }),
  worker: optional(text, { since: 0 }),
  progress: optional(text, { since: 10 }),
  output: optional(attemptOutput, { since: 10 }),
  lateSuccessAtMs: optional(number, { since: 11 }),
  dueMs: optional(number, { since: 13 }),
  earlierTarget: optional(bytes, { since: 13 }),
  payloadReplacedAtMs: optional(number, { since: 13 }),
  earlierKeyIndex: optional(number, { since: 13 }),
})

const lease = recordLayout<Lease>(21, {
  sessionId: number,
  nodeId: number,
  token: number,
  attempt: number,
  grantedAtMs: number,
  deadlineMs: number,
  worker: optional(text, { since: 0, none: '' }),
  startedAtMs: optional(number, { since: 0, none: 0 }),
  progress: optional(text, { since: 0, none: 0 }),
  expiresAtMs: optional(number, { since: 0, none: 0 }),
  output: optional(attemptOutput, { since: 10 }),
  overrun: optional(oneOf(overrunStages, 'overrun stage'), { since: 11 }),
  earlierSuccess: optional(attempt, { since: 12 }),
  isStopping: optional(flag, { since: 12, none: 0 }),
  dueMs: optional(number, { since: 13 }),
  earlierTarget: optional(bytes, { since: 13 }),
  payloadReplacedAtMs: optional(number, { since: 13 }),
  earlierKeyIndex: optional(number, { since: 13 }),
  isShared: optional(flag, { since: 13, none: 0 }),
  overrunPeriod: optional(number, { since: 16, none: 0 }),
  earlierTimeoutMs: optional(number, { since: 17, none: 0 }),
})

const cause = recordLayout<CallbackCause>(4, {
  event: callbackEvent,
  includesPayload: flag,
  atMs: number,
  task: declaredBelow(() => task),
})

const released = recordLayout<ReleasedAttempt>(2, {
  token: number,
  outcome: oneOf(namesByCode(attemptOutcomes, 'released'), 'released outcome'),
})

const failure = recordLayout<Failure>(3, {
  endedAtMs: number,
  endReason: oneOf(endReasons, 'end reason'),
  endNote: text,
})

const cancelMark = recordLayout<CancelMark>(5, {
  operation: text,
  state: taskState,
  nextAttemptAtMs: number,
  removedCount: number,
  failure: optional(failure, { since: 17 }),
})

const snoozed = recordLayout<SnoozedAttempt>(3, {
  attempt: number,
  token: number,
  output: attemptOutput,
})

const lineage = recordLayout<Lineage>(4, {
  id: text,
  keys: listOf(text),
  settledBy: optional(text, { since: 14 }),
  partlyDoneBy: optional(text, { since: 14 }),
})

const extra = recordLayout<TaskExtra>(25, {
  endNote: text,
  snoozeCount: number,
  redriveCount: number,
  attemptsBefore: number,
  reservation: orNone(reservation),
  cause: orNone(cause),
  isReplaced: optional(flag, { since: 0, none: 0 }),
  // A token of 0 marks the field as absent, since no lease has that token.
  released: optional(released, {
    since: 0,
    none: [0, 0],
    isNone: (stored: number[]) => stored[0] === 0,
  }),
  agesFromMs: optional(number, { since: 0 }),
  family: optional(family, { since: 10 }),
  collected: optional(recordLayout(2, { events: listOf(bytes), countMax: number }), { since: 10 }),
  slot: optional(oneOf(slotStates, 'slot state'), { since: 11 }),
  cancelMark: optional(cancelMark, { since: 12 }),
  snoozed: optional(snoozed, { since: 12 }),
  revision: optional(revision, { since: 13 }),
  unread: optional(recordLayout(3, { count: number, token: number, error: text }), { since: 13 }),
  firstStartMs: optional(number, { since: 13 }),
  lineage: optional(lineage, { since: 14 }),
  starter: optional(recordLayout(2, { key: text, number }), { since: 14 }),
  snoozeKind: optional(oneOf(snoozeKinds, 'snooze kind'), { since: 14 }),
  steps: optional(steps, { since: 14 }),
  sparedFromMs: optional(number, { since: 15 }),
  earlySignals: optional(listOf(signal), { since: 15 }),
  isKept: optional(flag, { since: 17 }),
  creationHash: optional(number, { since: 17 }),
})

/**
 * The fields are in the same order as in `buildInitialTask`, so that V8 gives all records one
 * shape.
 */
export const task: Layout<TaskRecord> = recordLayout<TaskRecord>(16, {
  key: text,
  number,
  state: taskState,
  version: number,
  definition,
  createdAtMs: number,
  updatedAtMs: number,
  nextAttemptAtMs: number,
  attemptCount: number,
  lease: orNone(lease),
  attempts: listOf(attempt),
  endedAtMs: number,
  endReason: oneOf(endReasons, 'end reason'),
  requests,
  origin: orNone(origin),
  extra: optional(extra, { since: 0 }),
})

export interface RareParts {
  readonly lease: Lease | undefined
  readonly origin: TaskOrigin | undefined
  readonly extra: TaskExtra | undefined
  readonly definitionExtra: DefinitionExtra | undefined
}

export const rareParts = recordLayout<RareParts>(4, {
  lease: orNone(lease),
  origin: orNone(origin),
  extra: orNone(extra),
  definitionExtra: orNone(definitionExtra),
})
