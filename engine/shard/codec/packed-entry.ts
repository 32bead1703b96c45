// Log entries in format 4. The three commands that every task passes through are packed field by
// field; all others stay msgpack (docs/internals/storage-layout.md, "Packed entries").
//
//   entry = 4 | atMs | part …            part = form u8 | its fields
//
// The order of the calls below is the stored format.

import { AssertionFailure } from '#base/assert'
import {
  attemptOutcomes,
  type AttemptResult,
  type Command,
  type CommandBatch,
  type CompleteAttempts,
  type CreateTask,
  deliveryGuarantees,
  failureKinds,
  type GrantLeases,
  namesByCode,
  type RetryPolicy,
  type TaskDefinition,
} from '#machine'
import { PackedReader, PackedWriter } from './byte-cursor.ts'
import { type CommandFields, commandFromFields } from './command-codec.ts'
import { isSamePolicy, sharedPolicy } from './definition-codec.ts'
import { oneOf, packr } from './layout.ts'

/** The first byte. An entry of an older format is a msgpack array, which begins with 0x93. */
export const packedEntryFormat = 4

/** `settings` hold for all creations up to the next: the tasks of a batch mostly share them. */
const forms = { others: 0, settings: 1, creation: 2, grant: 3, results: 4 } as const
/** Bits of a result's byte of flags. */
const has = {
  details: 1,
  truncated: 2,
  backoff: 4,
  resetsAttempts: 8,
  agesAnew: 16,
  isInterrupted: 32,
} as const

type Settings = Omit<TaskDefinition, 'fireAtMs' | 'spec' | 'extra'>

const guarantee = oneOf(deliveryGuarantees, 'delivery guarantee')
const outcome = oneOf(namesByCode(attemptOutcomes, 'command'), 'outcome')
const failureKind = oneOf(failureKinds, 'failure kind')
const out = new PackedWriter()

export interface PackedEntry {
  readonly payload: Uint8Array
  /** What `unpackEntry` makes of the payload. */
  readonly batch: CommandBatch
}

export function packEntry(atMs: number, proposed: readonly CommandFields[]): PackedEntry {
  const commands = proposed.map(commandFromFields)
  out.begin()
  out.byte(packedEntryFormat)
  out.compact(atMs)
  let settings: Settings | undefined
  for (let at = 0; at < commands.length; ) {
    const command = commands[at] as Command
    if (!isPackable(command)) {
      let until = at + 1
      while (until < commands.length && !isPackable(commands[until] as Command)) until += 1
      // Read back, because msgpack changes some values, such as half a surrogate pair.
      for (const stored of writeOthers(proposed.slice(at, until))) commands[at++] = stored
      continue
    }
    if (command.type === 'CreateTask') settings = writeCreation(command, settings)
    else if (command.type === 'GrantLeases') commands[at] = writeGrant(command)
    else writeResults(command)
    at += 1
  }
  return { payload: Buffer.from(out.lend()), batch: { atMs, commands } }
}

export function unpackEntry(payload: Uint8Array): CommandBatch {
  const from = new PackedReader(payload, 1)
  const atMs = from.compact()
  const commands: Command[] = []
  let settings: Settings | undefined
  while (!from.isAtEnd) {
    const form = from.byte()
    if (form === forms.settings) settings = readSettings(from)
    else if (form === forms.creation && settings) commands.push(readCreation(from, settings))
    else if (form === forms.grant) commands.push(readGrant(from))
    else if (form === forms.results) commands.push(readResults(from))
    else if (form === forms.others) commands.push(...othersOf(from.bytes()))
    else throw new AssertionFailure(`a part of a packed entry is known: ${form}`)
  }
  return { atMs, commands }
}

/** Its texts are stored as they are, so the leader may apply the very object. */
function isPackable(command: Command): command is CreateTask | GrantLeases | CompleteAttempts {
  if (command.type === 'GrantLeases') return command.worker === undefined
  if (command.type === 'CompleteAttempts') return command.results.every(isWellFormed)
  if (command.type !== 'CreateTask') return false
  const { key, definition, reservation, memoryMs } = command
  if ((reservation ?? memoryMs ?? definition.extra) !== undefined) return false
  return key.isWellFormed() && definition.queue.isWellFormed()
}

function isWellFormed({ error, details }: AttemptResult): boolean {
  if (!error.isWellFormed()) return false
  return !details || (details.errorType.isWellFormed() && details.contentType.isWellFormed())
}

function writeOthers(commands: readonly CommandFields[]): Command[] {
  const bytes = packr.pack(commands)
  out.byte(forms.others)
  out.bytes(bytes)
  return othersOf(bytes)
}

function othersOf(bytes: Uint8Array): Command[] {
  return (packr.unpack(bytes) as CommandFields[]).map(commandFromFields)
}

// ---- creations

function writeCreation(command: CreateTask, settings: Settings | undefined): Settings {
  const { key, definition, requestHash } = command
  if (settings === undefined || !isSameSettings(settings, definition)) writeSettings(definition)
  out.byte(forms.creation)
  out.compact(requestHash)
  out.compact(definition.fireAtMs)
  out.bytes(definition.spec)
  out.text(key)
  return definition
}

function readCreation(from: PackedReader, settings: Settings): CreateTask {
  const requestHash = from.compact()
  const definition: TaskDefinition = {
    fireAtMs: from.compact(),
    queue: settings.queue,
    priority: settings.priority,
    retry: settings.retry,
    attemptTimeoutMs: settings.attemptTimeoutMs,
    startDeadlineMs: settings.startDeadlineMs,
    guarantee: settings.guarantee,
    retentionMs: settings.retentionMs,
    spec: from.bytes(),
  }
  return { type: 'CreateTask', key: from.text(), definition, requestHash }
}

function isSameSettings(a: Settings, b: Settings): boolean {
  return (
    a.queue === b.queue &&
    a.priority === b.priority &&
    a.guarantee === b.guarantee &&
    a.attemptTimeoutMs === b.attemptTimeoutMs &&
    a.startDeadlineMs === b.startDeadlineMs &&
    a.retentionMs === b.retentionMs &&
    isSamePolicy(a.retry, b.retry)
  )
}

function writeSettings(settings: Settings): void {
  const { retry } = settings
  out.byte(forms.settings)
  out.text(settings.queue)
  out.compact(settings.priority)
  out.byte(guarantee.encode(settings.guarantee))
  out.compact(settings.attemptTimeoutMs)
  out.compact(settings.startDeadlineMs)
  out.compact(settings.retentionMs)
  out.compact(retry.maxAttempts)
  out.compact(retry.minBackoffMs)
  out.compact(retry.maxBackoffMs)
  out.compact(retry.multiplierPercent)
  out.compact(retry.jitterPercent)
  out.compact(retry.maxAgeMs)
}

function readSettings(from: PackedReader): Settings {
  return {
    queue: from.text(),
    priority: from.compact(),
    guarantee: guarantee.decode(from.byte()),
    attemptTimeoutMs: from.compact(),
    startDeadlineMs: from.compact(),
    retentionMs: from.compact(),
    retry: sharedPolicy(readRetry(from)),
  }
}

function readRetry(from: PackedReader): RetryPolicy {
  return {
    maxAttempts: from.compact(),
    minBackoffMs: from.compact(),
    maxBackoffMs: from.compact(),
    multiplierPercent: from.compact(),
    jitterPercent: from.compact(),
    maxAgeMs: from.compact(),
  }
}

// ---- grants and results

/** Returns a copy: the list of keys is still the proposer's, who may change it. */
function writeGrant({ type, sessionId, start, keys }: GrantLeases): GrantLeases {
  out.byte(forms.grant)
  out.compact(sessionId)
  out.byte(start ? 1 : 0)
  out.compact(keys.length)
  for (const key of keys) out.text(key)
  return { type, sessionId, start, keys: [...keys] }
}

function readGrant(from: PackedReader): GrantLeases {
  const sessionId = from.compact()
  const start = from.byte() === 1
  return { type: 'GrantLeases', sessionId, start, keys: from.list(from.compact(), readKey) }
}

const readKey = (from: PackedReader): string => from.text()

function writeResults({ sessionId, results }: CompleteAttempts): void {
  out.byte(forms.results)
  out.compact(sessionId)
  out.compact(results.length)
  for (const result of results) writeResult(result)
}

function readResults(from: PackedReader): CompleteAttempts {
  const sessionId = from.compact()
  return { type: 'CompleteAttempts', sessionId, results: from.list(from.compact(), readResult) }
}

function writeResult(result: AttemptResult): void {
  const { details, backoffMs } = result
  out.byte(
    (details === undefined ? 0 : has.details) |
      (details?.truncated === true ? has.truncated : 0) |
      (backoffMs === undefined ? 0 : has.backoff) |
      (result.resetsAttempts === true ? has.resetsAttempts : 0) |
      (result.agesAnew === true ? has.agesAnew : 0) |
      (result.isInterrupted === true ? has.isInterrupted : 0),
  )
  out.compact(result.task)
  out.compact(result.token)
  out.byte(outcome.encode(result.outcome))
  out.compact(result.status)
  out.text(result.error)
  out.bytes(result.response)
  out.compact(result.startedAtMs)
  out.compact(result.endedAtMs)
  out.compact(result.retryAfterMs)
  out.compact(result.jitter)
  if (backoffMs !== undefined) out.compact(backoffMs)
  if (details === undefined) return
  out.byte(failureKind.encode(details.kind))
  out.text(details.errorType)
  out.text(details.contentType)
}

function readResult(from: PackedReader): AttemptResult {
  const flags = from.byte()
  const result: { -readonly [K in keyof AttemptResult]: AttemptResult[K] } = {
    task: from.compact(),
    token: from.compact(),
    outcome: outcome.decode(from.byte()),
    status: from.compact(),
    error: from.text(),
    response: from.bytes(),
    startedAtMs: from.compact(),
    endedAtMs: from.compact(),
    retryAfterMs: from.compact(),
    jitter: from.compact(),
  }
  if (flags & has.backoff) result.backoffMs = from.compact()
  if (flags & has.details) {
    const kind = failureKind.decode(from.byte())
    const truncated = (flags & has.truncated) !== 0
    result.details = { kind, errorType: from.text(), contentType: from.text(), truncated }
  }
  if (flags & has.resetsAttempts) result.resetsAttempts = true
  if (flags & has.agesAnew) result.agesAnew = true
  if (flags & has.isInterrupted) result.isInterrupted = true
  return result
}
