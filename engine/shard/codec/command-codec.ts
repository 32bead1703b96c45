// Log entries as bytes: the code and layout of each command, and the format version of a batch.
// A code is never reused; a new command gets the next one (docs/internals/storage-layout.md, "Log
// entries").

import {
  attemptOutcomes,
  type AttemptResult,
  type Command,
  type CommandBatch,
  namesByCode,
  type ResultDetails,
} from '#machine'
import { definition, reservation, resultDetailFields } from './definition-codec.ts'
import { usesNewFields } from './downgrade.ts'
import {
  bytes,
  type Codec,
  type CommandFields,
  type Fields,
  flag,
  layout,
  listOf,
  number,
  oneOf,
  optional,
  packr,
  text,
} from './layout.ts'
import { overlap, policy, source, step } from './schedule-codec.ts'

export type { CommandFields }

const resultFields = layout<Omit<AttemptResult, 'resetsAttempts' | 'agesAnew' | 'isInterrupted'>>({
  task: number,
  token: number,
  outcome: oneOf(namesByCode(attemptOutcomes, 'command'), 'outcome'),
  status: number,
  error: text,
  response: bytes,
  startedAtMs: number,
  endedAtMs: number,
  retryAfterMs: number,
  jitter: number,
  details: optional(layout<ResultDetails>(resultDetailFields), 0),
  backoffMs: optional(number),
})

/** A result's options are bits of one field, which follows `backoffMs`. */
const optionsField = 12
const resetsAttemptsBit = 1
const resetsAgeBit = 2
const interruptedBit = 4

const result: Codec<AttemptResult> = {
  encode: (value) => {
    const stored = resultFields.encode(value)
    const bits =
      (value.resetsAttempts ? resetsAttemptsBit : 0) |
      (value.agesAnew ? resetsAgeBit : 0) |
      (value.isInterrupted ? interruptedBit : 0)
    if (value.backoffMs !== undefined && bits !== 0) stored.push(bits)
    return stored
  },
  decode: (stored) => {
    let value: AttemptResult = resultFields.decode(stored)
    if (hasOption(stored, resetsAttemptsBit)) value = { ...value, resetsAttempts: true }
    if (hasOption(stored, resetsAgeBit)) value = { ...value, agesAnew: true }
    if (hasOption(stored, interruptedBit)) value = { ...value, isInterrupted: true }
    return value
  },
}

function hasOption(stored: unknown, bit: number): boolean {
  return (((stored as number[])[optionsField] ?? 0) & bit) !== 0
}

type Declarations = {
  readonly [C in Command as C['type']]: { readonly code: number } & Fields<Omit<C, 'type'>>
}

const target = { key: text, expectedVersion: number }
const removal = { requestHash: number, memoryMs: number, creationMemoryMs: optional(number, 0) }

/** Each command is stored as its code, followed by its fields in this order. */
const declared: Declarations = {
  AdvanceClock: { code: 1, clockMs: number, sparesSessions: flag },
  CreateTask: {
    code: 2,
    key: text,
    definition,
    requestHash: number,
    reservation: optional(reservation, 0),
    memoryMs: optional(number, 0),
  },
  UpdateTask: { code: 3, ...target, definition, requestHash: number },
  CancelTask: { code: 4, ...target, requestHash: number, reason: optional(text, 0) },
  OpenSession: { code: 5, sessionId: number, nodeId: number, ttlMs: number },
  RenewSession: { code: 6, sessionId: number },
  CloseSession: { code: 7, sessionId: number },
  GrantLeases: {
    code: 8,
    sessionId: number,
    start: flag,
    keys: listOf(text),
    worker: optional(text, 0),
  },
  ExpireTasks: { code: 9, keys: listOf(text) },
  CompleteAttempts: { code: 10, sessionId: number, results: listOf(result) },
  RunTask: { code: 20, ...target, atMs: number, requestHash: number },
  RescheduleTask: { code: 21, ...target, fireAtMs: number, requestHash: number },
  RetryTask: {
    code: 22,
    ...target,
    fireAtMs: number,
    definition: optional(definition, 0),
    requestHash: number,
  },
  DeleteTask: { code: 23, ...target, force: flag, ...removal },
  TouchLeases: {
    code: 24,
    sessionId: number,
    items: listOf(layout({ task: number, token: number, started: flag, progress: optional(text) })),
  },
  EndWaits: { code: 25, keys: listOf(text), notes: listOf(text) },
  RaiseLevel: { code: 26, level: number },
  StepSchedule: { code: 30, key: text, step },
  DefineSchedule: {
    code: 31,
    ...target,
    spec: bytes,
    template: definition,
    skippedSpec: bytes,
    policy,
    settledMs: number,
    nextNominalMs: number,
    awaitsEnd: flag,
    pause: optional(layout({ reason: text, by: text }), 0),
    step: optional(step, 0),
    updatesRuns: flag,
    requestHash: number,
  },
  PauseSchedule: {
    code: 32,
    ...target,
    reason: text,
    by: text,
    untilMs: number,
    requestHash: number,
  },
  ResumeSchedule: {
    code: 33,
    ...target,
    atMs: number,
    catchUp: flag,
    isManual: flag,
    requestHash: number,
  },
  TriggerSchedule: {
    code: 34,
    ...target,
    source: source as Codec<'MANUAL' | 'BACKFILL'>,
    runs: listOf(layout({ nominalMs: number, fireAtMs: number })),
    isExact: flag,
    overlap: optional(overlap, -1),
    definition: optional(definition, 0),
    requestHash: number,
  },
  RemoveSchedule: { code: 35, ...target, cancelsRuns: flag, ...removal },
}

/** Schedule commands of builds before 0.1.0. No release proposes them. */
const retiredCodes = [11, 12, 13]

type CommandLayout = Codec<Command, CommandFields>
const byType = new Map<string, CommandLayout>()
const byCode: CommandLayout[] = []
for (const [name, { code, ...fields }] of Object.entries(declared)) {
  const type = { encode: () => code, decode: () => name }
  const compiled = layout<{ type: string }>({ type, ...fields }) as unknown as CommandLayout
  byType.set(name, compiled)
  byCode[code] = compiled
}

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

const { CreateTask, CompleteAttempts, DeleteTask, RemoveSchedule, RenewSession, TouchLeases } =
  declared
const reportCodes = new Set([RenewSession.code, CompleteAttempts.code, TouchLeases.code])

/** Whether all commands are reports of executors, for which no client waits. */
export function isReport(commands: readonly CommandFields[]): boolean {
  return commands.every(([code]) => reportCodes.has(code))
}

/**
 * Whether an attempt did not succeed or was taken over by its receiver, so that a task now waits.
 */
export function isWaitBegun(commands: readonly CommandFields[]): boolean {
  const succeeded = attemptOutcomes.SUCCEEDED.command
  return commands.some(
    ([code, , results]) =>
      code === CompleteAttempts.code && (results as number[][]).some((one) => one[2] !== succeeded),
  )
}

const latestFormat = 3

/** The lowest format that covers the commands: an older build stops there rather than diverge. */
function formatOf(commands: readonly CommandFields[]): number {
  if (commands.some(usesNewFields)) return latestFormat
  return commands.some(needsFormat2) ? 2 : 1
}

/** The fields that 0.1.0 added: a remembered dedupe holder or creation, and a reset age. */
function needsFormat2(command: CommandFields): boolean {
  switch (command[0]) {
    case CreateTask.code:
      if (command.length <= 5 || !Array.isArray(command[4])) return false
      return reservation.decode(command[4]).onConflict === 'RETURN_EXISTING'
    case CompleteAttempts.code:
      return (command[2] as unknown[]).some((stored) => hasOption(stored, resetsAgeBit))
    case DeleteTask.code:
    case RemoveSchedule.code:
      return command.length > 6
    default:
      return false
  }
}

export function encodeBatch(atMs: number, commands: readonly CommandFields[]): Uint8Array {
  return packr.pack([formatOf(commands), atMs, commands])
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
