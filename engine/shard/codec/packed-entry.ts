// Log entries in format 4. The three commands that every task passes through are packed field by
// field; all others stay msgpack (docs/internals/storage-layout.md, "Packed entries").
//
//   entry = 4 | atMs | part …            part = form u8 | its fields
//
// The order of the fields below is the stored format.

import { copyToOwnBuffer } from '#base/own-bytes'
import { AssertionFailure } from '#base/assert'
import type {
  AttemptResult,
  Command,
  CommandBatch,
  CompleteAttempts,
  CreateTask,
  GrantLeases,
  TaskDefinition,
} from '#machine'
import { PackedReader, PackedWriter } from './byte-cursor.ts'
import { type CommandFields, commandFromFields, commandLayouts, result } from './command-codec.ts'
import { definition } from './definition-codec.ts'
import { packr, compileEquality } from './layout.ts'
import { compilePacking } from './packed-layout.ts'

/** The first byte of a packed entry. Older formats are msgpack arrays, which begin with 0x93. */
export const packedEntryFormat = 4

export const forms = { others: 0, settings: 1, creation: 2, grant: 3, results: 4 } as const

/**
 * The task settings that apply to all following creations, until the next settings part. The tasks
 * of a batch mostly share them.
 */
const settings = compilePacking<TaskDefinition, never, Partial<TaskDefinition>>(definition, {
  isExact: true,
  body: {
    queue: 'text',
    priority: 'compact',
    guarantee: 'byte',
    attemptTimeoutMs: 'compact',
    startDeadlineMs: 'compact',
    retentionMs: 'compact',
    'retry.maxAttempts': 'compact',
    'retry.minBackoffMs': 'compact',
    'retry.maxBackoffMs': 'compact',
    'retry.multiplierPercent': 'compact',
    'retry.jitterPercent': 'compact',
    'retry.maxAgeMs': 'compact',
  },
  rest: { fireAtMs: 'fireAtMs', spec: 'spec' },
  readRest: () => ({}),
})
const settingPaths = Object.keys(settings.packing.body)
const isSameSettings = compileEquality<TaskDefinition>(settingPaths)
const settingNames = settingPaths.map((path) => path.replace(/\..*/, ''))

const creation = compilePacking<CreateTask, TaskDefinition, TaskDefinition>(
  commandLayouts.CreateTask,
  {
    isExact: true,
    body: {
      requestHash: 'compact',
      'definition.fireAtMs': 'compact',
      'definition.spec': 'bytes',
      key: 'text',
    },
    rest: Object.fromEntries(settingNames.map((name) => [`definition.${name}`, name])),
    readRest: (_, shared) => shared,
  },
)

const grant = compilePacking<GrantLeases>(commandLayouts.GrantLeases, {
  isExact: true,
  body: { sessionId: 'compact', start: 'byte', keys: 'texts' },
})

const packedResult = compilePacking<AttemptResult>(result, {
  isExact: true,
  flags: [
    'details',
    'details.truncated',
    'backoffMs',
    'resetsAttempts',
    'agesAnew',
    'isInterrupted',
  ],
  body: {
    task: 'compact',
    token: 'compact',
    outcome: 'byte',
    status: 'compact',
    error: 'text',
    response: 'bytes',
    startedAtMs: 'compact',
    endedAtMs: 'compact',
    retryAfterMs: 'compact',
    jitter: 'compact',
    backoffMs: 'compact',
    'details.kind': 'byte',
    'details.errorType': 'text',
    'details.contentType': 'text',
  },
})

const results = compilePacking<CompleteAttempts>(commandLayouts.CompleteAttempts, {
  body: { sessionId: 'compact', results: packedResult },
})

export const packedParts = { settings, creation, grant, results }

const out = new PackedWriter()

export interface PackedEntry {
  readonly payload: Uint8Array
  /** The batch that `unpackEntry` would decode from the payload. */
  readonly batch: CommandBatch
}

export function packEntry(atMs: number, proposed: readonly CommandFields[]): PackedEntry {
  const commands = proposed.map(commandFromFields)
  out.begin()
  out.byte(packedEntryFormat)
  out.compact(atMs)
  let shared: TaskDefinition | undefined
  for (let at = 0; at < commands.length;) {
    const command = commands[at] as Command
    if (!isPackable(command)) {
      let until = at + 1
      while (until < commands.length && !isPackable(commands[until] as Command)) until += 1
      // Use the decoded commands, because msgpack changes some values, such as half a surrogate
      // pair.
      for (const stored of writeOthers(proposed.slice(at, until))) commands[at++] = stored
      continue
    }
    if (command.type === 'CreateTask') {
      if (shared === undefined || !isSameSettings(shared, command.definition)) {
        shared = command.definition
        out.byte(forms.settings)
        settings.write(out, shared)
      }
      out.byte(forms.creation)
      creation.write(out, command)
    } else if (command.type === 'GrantLeases') {
      out.byte(forms.grant)
      grant.write(out, command)
      // Copy the keys, because the proposer still owns its list and may change it.
      commands[at] = { ...command, keys: [...command.keys] }
    } else {
      out.byte(forms.results)
      results.write(out, command)
    }
    at += 1
  }
  return { payload: copyToOwnBuffer(out.lend()), batch: { atMs, commands } }
}

export function unpackEntry(payload: Uint8Array): CommandBatch {
  const from = new PackedReader(payload, 1)
  const atMs = from.compact()
  const commands: Command[] = []
  let shared: TaskDefinition | undefined
  while (!from.isAtEnd) {
    const form = from.byte()
    if (form === forms.settings) shared = settings.read(from)
    else if (form === forms.creation && shared) commands.push(creation.read(from, shared))
    else if (form === forms.grant) commands.push(grant.read(from))
    else if (form === forms.results) commands.push(results.read(from))
    else if (form === forms.others) commands.push(...decodeOthers(from.bytes()))
    else throw new AssertionFailure(`a part of a packed entry is known: ${form}`)
  }
  return { atMs, commands }
}

/**
 * Returns whether the command survives packing unchanged. The leader can then apply the original
 * object without decoding it (FORMAT-3).
 */
function isPackable(command: Command): command is CreateTask | GrantLeases | CompleteAttempts {
  if (command.type === 'GrantLeases') return grant.fits(command)
  if (command.type === 'CompleteAttempts') return results.fits(command)
  if (command.type !== 'CreateTask') return false
  return creation.fits(command) && settings.fits(command.definition)
}

function writeOthers(commands: readonly CommandFields[]): Command[] {
  const bytes = packr.pack(commands)
  out.byte(forms.others)
  out.bytes(bytes)
  return decodeOthers(bytes)
}

function decodeOthers(bytes: Uint8Array): Command[] {
  return (packr.unpack(bytes) as CommandFields[]).map(commandFromFields)
}
