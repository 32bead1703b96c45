// Encodes and decodes log entries. It declares the numeric code and the field layout of each
// command, and the format version of a batch. A code is never reused, and a new command gets the
// next one (docs/internals/storage-layout.md, "Log entries"). `since` is the cluster feature level
// from which a command or field may be written.

import { copyToOwnBuffer } from '#base/own-bytes'
import {
  attemptOutcomes,
  type AttemptResult,
  type Command,
  type CommandBatch,
  namesByCode,
  type ResultDetails,
} from '#machine'
import { attemptOutput, definition, reservation, resultDetailFields } from './definition-codec.ts'
import { newChild, waitPolicy } from './family-layout.ts'
import {
  bytes,
  type Codec,
  type Fields,
  flag,
  layout,
  listOf,
  number,
  oneOf,
  optional,
  orNone,
  packr,
  text,
} from './layout.ts'
import {
  lastOccurrence,
  listedTimes,
  overlap,
  policy,
  source,
  step,
  zoneOffsets,
} from './schedule-codec.ts'
import { task } from './task-layout.ts'
import { signalSender, stepReport } from './step-layout.ts'

/** A command as it is stored in a log entry: `[code, ...fields]`. */
export type CommandFields = readonly [number, ...unknown[]]

export const result = layout<AttemptResult>({
  task: number,
  token: number,
  outcome: oneOf(namesByCode(attemptOutcomes, 'command'), 'reported outcome'),
  status: number,
  error: text,
  response: bytes,
  startedAtMs: number,
  endedAtMs: number,
  retryAfterMs: number,
  jitter: number,
  details: optional(layout<ResultDetails>(resultDetailFields), { since: 0, none: 0 }),
  backoffMs: optional(number, { since: 0 }),
  resetsAttempts: optional(flag, { since: 0, bit: 1 }),
  agesAnew: optional(flag, { since: 6, bit: 2 }),
  // This is safe to drop, because below its level the state machine ignores it (`stopsAreFree`).
  isInterrupted: optional(flag, { since: 10, isDroppable: true, bit: 4 }),
  isLeaseLost: optional(flag, { since: 12, isDroppable: true, bit: 8 }),
  isUnread: optional(flag, { since: 13, isDroppable: true, bit: 16 }),
  awaitsSteps: optional(flag, { since: 14, bit: 32 }),
  key: optional(text, { since: 11, isDroppable: true }),
})

/**
 * `since` is the feature level that introduced the command, or 0 if it predates the first release.
 */
type Numbered = { readonly code: number; readonly since: number }
type Declarations = {
  readonly [C in Command as C['type']]: Numbered & Fields<Omit<C, 'type'>>
}

const pausedRuns = optional(listOf(number), { since: 17, isDroppable: true })
const target = { key: text, expectedVersion: number }
const creation = { key: text, definition, requestHash: number }
const additions = { children: listOf(newChild), seals: flag }
/** If this is dropped, the command does the same, but its operation cannot be undone. */
const operation = optional(text, { since: 12, isDroppable: true, none: 0 })
const renewsKey = optional(flag, { since: 13, none: 0 })
/** If this is dropped, only the version shows that the schedule is the one that was read. */
const checkedSchedule = optional(number, { since: 17, isDroppable: true, none: 0 })
const removal = {
  requestHash: number,
  memoryMs: number,
  creationMemoryMs: optional(number, { since: 6, none: 0 }),
  operation,
}

/** Each command is stored as its code, followed by its fields in this order. */
const declared: Declarations = {
  AdvanceClock: {
    code: 1,
    since: 0,
    clockMs: number,
    sparesSessions: flag,
    removalsMax: optional(number, { since: 10, isDroppable: true }),
    sparedLeases: optional(layout({ token: number, untilMs: number }), {
      since: 11,
      isDroppable: true,
    }),
  },
  CreateTask: {
    code: 2,
    since: 0,
    key: text,
    definition,
    requestHash: number,
    reservation: optional(reservation, { since: 0, none: 0 }),
    memoryMs: optional(number, { since: 0, none: 0 }),
    replaces: optional(flag, { since: 10, none: 0 }),
    isJob: optional(flag, { since: 11, isDroppable: true, none: 0 }),
    source: optional(
      layout({ key: text, number, version: number, isBulk: flag, unlinkedKeys: listOf(text) }),
      { since: 14, none: 0 },
    ),
    rejoins: optional(text, { since: 14, isDroppable: true, none: 0 }),
  },
  UpdateTask: { code: 3, since: 0, ...target, definition, requestHash: number, renewsKey },
  CancelTask: {
    code: 4,
    since: 0,
    ...target,
    requestHash: number,
    reason: optional(text, { since: 0, none: 0 }),
    operation,
    endsDeadLetter: optional(flag, { since: 17, isDroppable: true, none: 0 }),
    sparesStarted: optional(flag, { since: 17, isDroppable: true, none: 0 }),
  },
  OpenSession: { code: 5, since: 0, sessionId: number, nodeId: number, ttlMs: number },
  RenewSession: { code: 6, since: 0, sessionId: number },
  CloseSession: { code: 7, since: 0, sessionId: number },
  GrantLeases: {
    code: 8,
    since: 0,
    sessionId: number,
    start: flag,
    keys: listOf(text),
    worker: optional(text, { since: 0, none: 0 }),
    mayOverrun: optional(flag, { since: 11, isDroppable: true, none: 0 }),
    isShared: optional(flag, { since: 13, isDroppable: true, none: 0 }),
  },
  ExpireTasks: { code: 9, since: 0, keys: listOf(text), pausedRuns },
  CompleteAttempts: { code: 10, since: 0, sessionId: number, results: listOf(result) },
  RunTask: {
    code: 20,
    since: 0,
    ...target,
    atMs: number,
    requestHash: number,
    // This is safe to drop, because no task has steps below its level.
    endsSleep: optional(flag, { since: 14, isDroppable: true, none: 0 }),
  },
  RescheduleTask: { code: 21, since: 0, ...target, fireAtMs: number, requestHash: number },
  RetryTask: {
    code: 22,
    since: 0,
    ...target,
    fireAtMs: number,
    definition: optional(definition, { since: 0, none: 0 }),
    requestHash: number,
    // This is safe to drop, because below its level the state machine treats every time as chosen.
    isTimeChosen: optional(flag, { since: 11, isDroppable: true, none: 0 }),
    renewsKey,
    // This is safe to drop, because no task is linked to a copy below its level.
    isBulk: optional(flag, { since: 14, isDroppable: true, none: 0 }),
  },
  DeleteTask: { code: 23, since: 0, ...target, force: flag, ...removal },
  TouchLeases: {
    code: 24,
    since: 0,
    sessionId: number,
    items: listOf(
      layout({
        task: number,
        token: number,
        started: flag,
        progress: optional(text, { since: 0 }),
        // This is dropped below its level, because refusing the report would cost the worker its
        // lease.
        output: optional(attemptOutput, { since: 10, isDroppable: true }),
        hasTimedOut: optional(flag, { since: 11, isDroppable: true, none: 0 }),
        isStopping: optional(flag, { since: 12, isDroppable: true, none: 0 }),
        isShared: optional(flag, { since: 13, isDroppable: true, none: 0 }),
        overrunPeriod: optional(number, { since: 16, isDroppable: true, none: 0 }),
      }),
    ),
  },
  EndWaits: { code: 25, since: 0, keys: listOf(text), notes: listOf(text), pausedRuns },
  RaiseLevel: { code: 26, since: 10, level: number },
  CreateGroup: { code: 27, since: 10, ...creation, policy: waitPolicy, ...additions },
  AddChildren: {
    code: 28,
    since: 10,
    key: text,
    token: number,
    policy: orNone(waitPolicy),
    ...additions,
  },
  CollectEvent: {
    code: 29,
    since: 10,
    ...creation,
    reservation,
    memoryMs: number,
    event: bytes,
    countMax: number,
  },
  StepSchedule: { code: 30, since: 0, key: text, step },
  DefineSchedule: {
    code: 31,
    since: 0,
    ...target,
    spec: bytes,
    template: definition,
    skippedSpec: bytes,
    policy,
    settledMs: number,
    nextNominalMs: number,
    awaitsEnd: flag,
    pause: optional(layout({ reason: text, by: text }), { since: 0, none: 0 }),
    step: optional(step, { since: 0, none: 0 }),
    updatesRuns: flag,
    requestHash: number,
    lastOccurrence: optional(lastOccurrence, { since: 11 }),
    zoneOffsets,
    expectedNumber: checkedSchedule,
    hasRunBefore: optional(flag, { since: 17, isDroppable: true, none: 0 }),
  },
  PauseSchedule: {
    code: 32,
    since: 0,
    ...target,
    reason: text,
    by: text,
    untilMs: number,
    requestHash: number,
  },
  ResumeSchedule: {
    code: 33,
    since: 0,
    ...target,
    atMs: number,
    catchUp: flag,
    isManual: flag,
    requestHash: number,
  },
  TriggerSchedule: {
    code: 34,
    since: 0,
    ...target,
    source: source as Codec<'MANUAL' | 'BACKFILL'>,
    runs: listOf(layout({ nominalMs: number, fireAtMs: number, listedTimes })),
    isExact: flag,
    overlap: optional(overlap, { since: 0, none: -1 }),
    definition: optional(definition, { since: 0, none: 0 }),
    requestHash: number,
    // If this is dropped, only the proposer's read just before the command checks the number.
    scheduleNumber: optional(number, { since: 17, isDroppable: true }),
  },
  RemoveSchedule: {
    code: 35,
    since: 0,
    ...target,
    cancelsRuns: flag,
    ...removal,
    expectedNumber: checkedSchedule,
  },
  UncancelTask: { code: 36, since: 12, key: text, operation: text },
  FinishUncancel: { code: 37, since: 12, key: text, operation: text },
  UndeleteTask: { code: 38, since: 12, task, requestHash: number, memoryMs: number },
  StoreBuckets: { code: 39, since: 13, buckets: listOf(layout({ scope: text, fullAtMs: number })) },
  SaveStep: {
    code: 40,
    since: 14,
    key: text,
    token: number,
    step: stepReport,
    child: orNone(newChild),
  },
  BlameStep: { code: 41, since: 14, key: text, token: number, name: text },
  RewindClock: { code: 42, since: 15 },
  CorrectTaskTimes: { code: 43, since: 15, key: text, rewoundFromMs: number, movesDelays: flag },
  CorrectScheduleTimes: { code: 44, since: 15, key: text },
  SignalTask: { code: 45, since: 15, key: text, name: text, result: bytes, sender: signalSender },
  SettleTask: { code: 46, since: 17, key: text, number, version: number, settledBy: text },
}

/** The codes of schedule commands from builds before 0.1.0. No release proposes them. */
const retiredCodes = [11, 12, 13]

type CommandLayout = Codec<Command, CommandFields> & Numbered
const byType = new Map<string, CommandLayout>()
const byCode: CommandLayout[] = []
for (const [name, { code, since, ...fields }] of Object.entries(declared)) {
  const type = {
    encode: () => code,
    decode: () => name,
    levelsIn: () => 1 << since,
    shape: { type: 'constant', value: name },
  }
  byCode[code] = { ...layout<object>({ type, ...fields }), code, since } as unknown as CommandLayout
  byType.set(name, byCode[code])
}
export const commandLayouts = Object.fromEntries(byType) as Record<Command['type'], CommandLayout>

export function commandToFields(command: Command): CommandFields {
  return (byType.get(command.type) as CommandLayout).encode(command)
}

export function commandFromFields(fields: CommandFields): Command {
  const code = fields[0]
  const known = byCode[code]
  if (known !== undefined) return known.decode(fields)
  const advice = retiredCodes.includes(code)
    ? 'a schedd older than 0.1.0; run 0.1.0 until every node has applied its log, ' +
      'stop it cleanly, then upgrade'
    : 'a newer schedd; upgrade this node'
  throw new RangeError(
    `log entry holds command code ${code}, which this build does not know: ` +
      `it was written by ${advice}`,
  )
}

const { CreateTask, CreateGroup, AddChildren } = declared
const { CompleteAttempts, RenewSession, TouchLeases } = declared
const reportCodes = new Set([RenewSession.code, CompleteAttempts.code, TouchLeases.code])

/** Returns whether all commands are reports from nodes or workers, for which no client waits. */
export function isReport(commands: readonly CommandFields[]): boolean {
  return commands.every(([code]) => reportCodes.has(code))
}

/** Counts the tasks that the commands create, including the members of groups. */
export function countCreations(commands: readonly CommandFields[]): number {
  let count = 0
  for (const fields of commands) {
    const [code] = fields
    if (code === CreateTask.code) count += 1
    else if (code === CreateGroup.code) count += (fields[5] as unknown[]).length
    else if (code === AddChildren.code) count += (fields[4] as unknown[]).length
  }
  return count
}

/**
 * Returns whether the commands report an attempt that did not succeed or that its receiver took
 * over. In both cases a task begins to wait.
 */
export function isWaitBegun(commands: readonly CommandFields[]): boolean {
  const succeeded = attemptOutcomes.SUCCEEDED.command
  return commands.some(
    ([code, , results]) =>
      code === CompleteAttempts.code && (results as number[][]).some((one) => one[2] !== succeeded),
  )
}

const latestFormat = 3

/** Returns the feature levels that these commands and their fields need, as a bit set. */
export function levelsIn(commands: readonly CommandFields[]): number {
  let levels = 0
  for (const fields of commands) levels |= byCode[fields[0]]?.levelsIn(fields) ?? 0
  return levels
}

/**
 * Chooses the lowest batch format that covers the commands. A build that does not know the format
 * stops at the entry instead of diverging. Levels above 7 need no format of their own, because
 * their entries are packed (packed-entry.ts).
 */
function chooseBatchFormat(commands: readonly CommandFields[]): number {
  const levels = levelsIn(commands)
  if (levels & (1 << 7)) return latestFormat
  return levels & (1 << 6) || commands.some(remembersHolder) ? 2 : 1
}

/**
 * Detects a CreateTask that combines `memoryMs` with RETURN_EXISTING. It has no field of level 6,
 * but this use of `memoryMs` was introduced with that level.
 */
function remembersHolder(command: CommandFields): boolean {
  if (command[0] !== CreateTask.code || command.length <= 5) return false
  return (
    Array.isArray(command[4]) && reservation.decode(command[4]).onConflict === 'RETURN_EXISTING'
  )
}

export function encodeBatch(atMs: number, commands: readonly CommandFields[]): Uint8Array {
  // `pack` returns a view of a large shared buffer, which the log's entry would keep alive.
  return copyToOwnBuffer(packr.pack([chooseBatchFormat(commands), atMs, commands]))
}

export function decodeBatch(payload: Uint8Array): CommandBatch {
  if (payload.length === 0) return { atMs: 0, commands: [] }
  const [version, atMs, commands] = packr.unpack(payload) as [number, number, CommandFields[]]
  if (version < 1 || version > latestFormat) {
    throw new RangeError(
      `log entry has format ${version}, this build reads up to ${latestFormat}: it was written ` +
        'by a newer schedd; upgrade this node',
    )
  }
  return { atMs, commands: commands.map(commandFromFields) }
}
