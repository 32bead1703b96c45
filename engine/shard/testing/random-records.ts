// fast-check arbitraries for commands and stored records, for tests of the codecs. Each covers its
// whole type, so a new field does not compile until it is added here.

import * as fc from '#fast-check'
import {
  type AttemptOutput,
  type AttemptRecord,
  attemptOutcomes,
  type AttemptResult,
  callbackEvents,
  type Command,
  countedStates,
  dedupeConflicts,
  type DefinitionExtra,
  deliveryGuarantees,
  endReasons,
  failureKinds,
  type IdempotencyRecord,
  type Lease,
  logLevels,
  namesByCode,
  overrunStages,
  type Reservation,
  type ReservationRecord,
  type RetryPolicy,
  type ScheduleRecord,
  type TaskDefinition,
  type TaskExtra,
  type TaskRecord,
  snoozeKinds,
  stepKinds,
  stepStates,
} from '#machine'
import { defaultRetryPolicy, firstRetryPolicy } from '../codec/definition-codec.ts'
import { arbitraryChild, family, waitPolicy } from './random-families.ts'
import { arbitraryLife, origin, arbitraryScheduleCommands } from './random-schedules.ts'
import { sender, signal } from './random-signals.ts'
import {
  bytes,
  complete,
  list,
  maybe,
  natural,
  orUndefined,
  positive,
  someText,
  text,
  typed,
  yes,
} from './random-values.ts'

const retry = fc.oneof(
  fc.constantFrom(defaultRetryPolicy, firstRetryPolicy),
  complete<RetryPolicy>({
    maxAttempts: natural,
    minBackoffMs: natural,
    maxBackoffMs: natural,
    multiplierPercent: natural,
    jitterPercent: natural,
    maxAgeMs: natural,
    waitsMs: maybe(list(natural)),
  }),
)

const definitionFields = {
  fireAtMs: natural,
  queue: text,
  priority: fc.nat(9),
  retry,
  attemptTimeoutMs: natural,
  startDeadlineMs: natural,
  guarantee: fc.constantFrom(...deliveryGuarantees),
  retentionMs: natural,
  spec: bytes,
}
/** A definition without `extra`. It is used inside other definitions, so that the nesting ends. */
const plainDefinition: fc.Arbitrary<TaskDefinition> =
  complete<Omit<TaskDefinition, 'extra'>>(definitionFields)

const event = fc.constantFrom(...callbackEvents)
const state = fc.constantFrom(...countedStates)

const definitionExtra = complete<DefinitionExtra>({
  jitterMs: natural,
  callbacks: list(
    complete({ events: list(event), definition: plainDefinition, includesPayload: fc.boolean() }),
  ),
  basicSpec: bytes,
  concurrencyKey: maybe(someText),
  retentions: maybe(fc.array(complete({ state, ms: natural }), { minLength: 1, maxLength: 3 })),
  handler: maybe(text),
  fairness: maybe(complete({ key: text, weight: natural })),
  orderingKey: maybe(text),
  isRetentionSet: maybe(yes),
})

export const definition: fc.Arbitrary<TaskDefinition> = complete({
  ...definitionFields,
  extra: maybe(definitionExtra),
})

const reservation = complete<Reservation>({
  key: text,
  windowMs: natural,
  onConflict: fc.constantFrom(...dedupeConflicts),
  maxWaitMs: maybe(natural),
})

export const reservationRecord: fc.Arbitrary<ReservationRecord> = complete<ReservationRecord>({
  key: text,
  number: natural,
  task: text,
  untilMs: natural,
  attempt: maybe(natural),
  cancelled: maybe(natural),
}).filter(({ attempt, cancelled }) => attempt !== undefined || cancelled === undefined)

const detailFields = {
  kind: fc.constantFrom(...failureKinds),
  errorType: text,
  contentType: text,
  truncated: fc.boolean(),
}

const result = complete<AttemptResult>({
  task: natural,
  token: natural,
  outcome: fc.constantFrom(...namesByCode(attemptOutcomes, 'command')),
  status: natural,
  error: text,
  response: bytes,
  startedAtMs: natural,
  endedAtMs: natural,
  retryAfterMs: natural,
  jitter: natural,
  details: maybe(complete(detailFields)),
  backoffMs: maybe(natural),
  resetsAttempts: maybe(yes),
  agesAnew: maybe(yes),
  isInterrupted: maybe(yes),
  isLeaseLost: maybe(yes),
  isUnread: maybe(yes),
  awaitsSteps: maybe(yes),
  key: maybe(text),
})

const output = complete<AttemptOutput>({
  steps: maybe(list(complete({ name: text, startedAtMs: natural }))),
  done: fc.oneof(natural, fc.constant(0.25)),
  total: natural,
  log: list(
    complete({
      number: natural,
      atMs: natural,
      level: fc.constantFrom(...logLevels),
      message: text,
    }),
  ),
})

const stepFields = {
  sequence: maybe(natural),
  name: text,
  kind: fc.constantFrom(...stepKinds),
  state: fc.constantFrom(...stepStates),
  result: bytes,
  error: text,
  errorType: text,
  startedAtMs: natural,
  endedAtMs: natural,
  task: text,
  log: output.map(({ log }) => log),
}

const creation = { key: text, definition, requestHash: natural }
const additions = { children: list(arbitraryChild(definition)), seals: fc.boolean() }
const write = { key: text, expectedVersion: natural, requestHash: natural }

const commands: { [T in Command['type']]: fc.Arbitrary<Extract<Command, { type: T }>> } = {
  AdvanceClock: complete({
    type: typed('AdvanceClock'),
    clockMs: natural,
    sparesSessions: fc.boolean(),
    removalsMax: maybe(natural),
    sparedLeases: maybe(complete({ token: natural, untilMs: natural })),
  }),
  CreateTask: complete({
    type: typed('CreateTask'),
    rejoins: maybe(text),
    source: maybe(
      complete({
        key: text,
        number: natural,
        version: natural,
        isBulk: fc.boolean(),
        unlinkedKeys: list(text),
      }),
    ),
    key: text,
    definition,
    requestHash: natural,
    reservation: maybe(reservation),
    memoryMs: maybe(positive),
    replaces: maybe(yes),
    isJob: maybe(yes),
  }),
  CreateGroup: complete({
    type: typed('CreateGroup'),
    ...creation,
    policy: waitPolicy,
    ...additions,
  }),
  AddChildren: complete({
    type: typed('AddChildren'),
    key: text,
    token: natural,
    policy: orUndefined(waitPolicy),
    ...additions,
  }),
  CollectEvent: complete({
    type: typed('CollectEvent'),
    ...creation,
    reservation,
    memoryMs: natural,
    event: bytes,
    countMax: natural,
  }),
  UpdateTask: complete({ type: typed('UpdateTask'), ...write, definition, renewsKey: maybe(yes) }),
  CancelTask: complete({
    type: typed('CancelTask'),
    ...write,
    reason: maybe(text),
    operation: maybe(text),
    endsDeadLetter: maybe(yes),
    sparesStarted: maybe(yes),
  }),
  SettleTask: complete({
    type: typed('SettleTask'),
    key: text,
    number: natural,
    version: natural,
    settledBy: text,
  }),
  UncancelTask: complete({ type: typed('UncancelTask'), key: text, operation: text }),
  FinishUncancel: complete({ type: typed('FinishUncancel'), key: text, operation: text }),
  // Records are declared further down.
  UndeleteTask: complete({
    type: typed('UndeleteTask'),
    task: fc.constant(0).chain(() => task),
    requestHash: natural,
    memoryMs: natural,
  }),
  RunTask: complete({ type: typed('RunTask'), ...write, atMs: natural, endsSleep: maybe(yes) }),
  RescheduleTask: complete({ type: typed('RescheduleTask'), ...write, fireAtMs: natural }),
  RetryTask: complete({
    type: typed('RetryTask'),
    ...write,
    fireAtMs: natural,
    definition: maybe(definition),
    isTimeChosen: maybe(yes),
    renewsKey: maybe(yes),
    isBulk: maybe(yes),
  }),
  DeleteTask: complete({
    type: typed('DeleteTask'),
    ...write,
    force: fc.boolean(),
    memoryMs: natural,
    creationMemoryMs: maybe(positive),
    operation: maybe(text),
  }),
  OpenSession: complete({
    type: typed('OpenSession'),
    sessionId: natural,
    nodeId: natural,
    ttlMs: natural,
  }),
  RenewSession: complete({ type: typed('RenewSession'), sessionId: natural }),
  CloseSession: complete({ type: typed('CloseSession'), sessionId: natural }),
  GrantLeases: complete({
    type: typed('GrantLeases'),
    sessionId: natural,
    start: fc.boolean(),
    keys: list(text),
    worker: maybe(someText),
    mayOverrun: maybe(yes),
    isShared: maybe(yes),
  }),
  TouchLeases: complete({
    type: typed('TouchLeases'),
    sessionId: natural,
    items: list(
      complete({
        task: natural,
        token: natural,
        started: fc.boolean(),
        progress: maybe(text),
        output: maybe(output),
        hasTimedOut: maybe(yes),
        overrunPeriod: maybe(positive),
        isStopping: maybe(yes),
        isShared: maybe(yes),
      }),
    ),
  }),
  ExpireTasks: complete({
    type: typed('ExpireTasks'),
    keys: list(text),
    pausedRuns: maybe(list(natural)),
  }),
  SaveStep: complete({
    type: typed('SaveStep'),
    key: text,
    token: natural,
    step: complete(stepFields),
    child: orUndefined(arbitraryChild(definition)),
  }),
  BlameStep: complete({ type: typed('BlameStep'), key: text, token: natural, name: text }),
  SignalTask: complete({ type: typed('SignalTask'), key: text, name: text, result: bytes, sender }),
  RewindClock: complete({ type: typed('RewindClock') }),
  CorrectTaskTimes: complete({
    type: typed('CorrectTaskTimes'),
    key: text,
    rewoundFromMs: natural,
    movesDelays: fc.boolean(),
  }),
  CorrectScheduleTimes: complete({ type: typed('CorrectScheduleTimes'), key: text }),
  StoreBuckets: complete({
    type: typed('StoreBuckets'),
    buckets: list(complete({ scope: text, fullAtMs: natural })),
  }),
  RaiseLevel: complete({ type: typed('RaiseLevel'), level: natural }),
  EndWaits: complete({
    type: typed('EndWaits'),
    keys: list(text),
    notes: list(text),
    pausedRuns: maybe(list(natural)),
  }),
  CompleteAttempts: complete({
    type: typed('CompleteAttempts'),
    sessionId: natural,
    results: list(result),
  }),
  ...arbitraryScheduleCommands(definition),
}

export const command: fc.Arbitrary<Command> = fc.oneof(...Object.values(commands))

const attemptFacts = {
  dueMs: maybe(natural),
  earlierTarget: maybe(bytes),
  payloadReplacedAtMs: maybe(natural),
  earlierKeyIndex: maybe(natural),
}

const attempt = complete<AttemptRecord>({
  attempt: natural,
  token: natural,
  sessionId: natural,
  nodeId: natural,
  startedAtMs: natural,
  endedAtMs: natural,
  outcome: fc.constantFrom(...namesByCode(attemptOutcomes, 'record')),
  status: natural,
  error: text,
  response: bytes,
  details: maybe(
    complete({
      ...detailFields,
      grantedAtMs: natural,
      retryAfterMs: natural,
      nextAttemptAtMs: natural,
    }),
  ),
  worker: maybe(text),
  progress: maybe(text),
  output: maybe(output),
  lateSuccessAtMs: maybe(natural),
  ...attemptFacts,
})

const lease = complete<Lease>({
  sessionId: natural,
  nodeId: natural,
  token: natural,
  attempt: natural,
  grantedAtMs: natural,
  deadlineMs: natural,
  worker: maybe(someText),
  startedAtMs: maybe(positive),
  progress: maybe(text),
  expiresAtMs: maybe(positive),
  output: maybe(output),
  overrun: maybe(fc.constantFrom(...overrunStages)),
  overrunPeriod: maybe(positive),
  earlierTimeoutMs: maybe(positive),
  earlierSuccess: maybe(attempt),
  ...attemptFacts,
  isStopping: maybe(yes),
  isShared: maybe(yes),
})

const requests = list(
  complete<IdempotencyRecord>({ hash: natural, version: natural, attempt: natural }),
)

const taskFields = {
  key: text,
  number: natural,
  state,
  version: natural,
  definition,
  createdAtMs: natural,
  updatedAtMs: natural,
  nextAttemptAtMs: natural,
  attemptCount: natural,
  lease: orUndefined(lease),
  attempts: list(attempt),
  endedAtMs: natural,
  endReason: fc.constantFrom(...endReasons),
  requests,
  origin: orUndefined(origin),
}
const plainTask: fc.Arbitrary<TaskRecord> = complete<Omit<TaskRecord, 'extra'>>(taskFields)

const taskExtra = complete<TaskExtra>({
  endNote: text,
  snoozeCount: natural,
  redriveCount: natural,
  attemptsBefore: natural,
  reservation: orUndefined(reservation),
  cause: orUndefined(
    complete({ event, includesPayload: fc.boolean(), atMs: natural, task: plainTask }),
  ),
  isReplaced: maybe(yes),
  released: maybe(
    complete({
      token: positive,
      outcome: fc.constantFrom(...namesByCode(attemptOutcomes, 'released')),
    }),
  ),
  agesFromMs: maybe(natural),
  family: maybe(family),
  collected: maybe(complete({ events: list(bytes), countMax: natural })),
  slot: maybe(fc.constantFrom('AWAITED', 'TAKEN')),
  cancelMark: maybe(
    complete({
      operation: text,
      state,
      nextAttemptAtMs: natural,
      removedCount: natural,
      failure: maybe(
        complete({ endedAtMs: natural, endReason: fc.constantFrom(...endReasons), endNote: text }),
      ),
    }),
  ),
  unread: maybe(complete({ count: natural, token: natural, error: text })),
  snoozed: maybe(complete({ attempt: natural, token: natural, output })),
  revision: maybe(
    complete({
      index: natural,
      keyIndex: natural,
      outdatedToken: natural,
      hasLostAttempts: fc.boolean(),
    }),
  ),
  firstStartMs: maybe(natural),
  snoozeKind: maybe(fc.constantFrom(...snoozeKinds)),
  steps: maybe(
    complete({
      list: list(
        complete({
          ...stepFields,
          token: natural,
          attemptCount: natural,
          stepCountAtChange: natural,
          isUnseen: maybe(yes),
          sender: maybe(sender),
          isTimeoutFinal: maybe(yes),
          backoff: maybe(
            complete({ untilMs: natural, attemptCount: natural, agesFromMs: natural }),
          ),
        }),
      ),
      resultBytes: natural,
      bytes: natural,
      hasUnseenEnd: fc.boolean(),
      uncaught: text,
      sleptThroughMs: maybe(natural),
      mayHaveCompensated: maybe(yes),
    }),
  ),
  sparedFromMs: maybe(natural),
  isKept: maybe(yes),
  creationHash: maybe(natural),
  earlySignals: maybe(list(signal)),
  starter: maybe(complete({ key: text, number: natural })),
  lineage: maybe(
    complete({ id: text, keys: list(text), settledBy: maybe(text), partlyDoneBy: maybe(text) }),
  ),
})

export const task: fc.Arbitrary<TaskRecord> = complete({ ...taskFields, extra: maybe(taskExtra) })

export const schedule: fc.Arbitrary<ScheduleRecord> = complete({
  key: text,
  number: natural,
  version: natural,
  spec: bytes,
  template: definition,
  paused: fc.boolean(),
  nextNominalMs: natural,
  lastNominalMs: natural,
  firedCount: natural,
  createdAtMs: natural,
  updatedAtMs: natural,
  requests,
  life: maybe(arbitraryLife(definition)),
})
