// Turns the options of a resource's command into its message and its update mask.

import {
  type DefinedMessage,
  findChoosablePart,
  type OfferedField,
  offeredFields,
} from '#proto/fields'
import { camelCase, readInputBytes, readFileBytes, readSecretInput } from '../input/values.ts'
import { UsageError } from '../process/failure.ts'
import type { OptionPaths } from './clear-option.ts'
import { parseFieldOptions, mapOptionsToPaths, type Purpose } from './field-options.ts'
import { tableOptions } from './table-options.ts'

/** The values that Commander has parsed, by the names of their options in camelCase. */
export type GivenOptions = Readonly<Record<string, unknown>>

export interface Definition {
  /** Holds only the fields that were given. */
  readonly message: Record<string, unknown>
  readonly paths: string[]
}

export interface ReadContext extends Purpose {
  /** The kind of a channel or a credential. The options of other kinds are not read. */
  readonly kind?: string
  /** The subject of the error "… needs a secret". The default is "--secret-file". */
  readonly secretUser?: string
}

/** Returns the key under which Commander stores an option, such as `eventsUrl` for `events-url`. */
const optionKey = ({ option }: OfferedField): string => camelCase(option.replaceAll('-', '_'))

export async function readDefinition(
  name: DefinedMessage,
  options: GivenOptions,
  context: ReadContext = {},
): Promise<Definition> {
  const { kind, secretUser = '--secret-file' } = context
  const fields = offeredFields(name).filter(
    (field) => kind === undefined || (findChoosablePart(field) ?? kind) === kind,
  )
  const values = { ...options }
  for (const field of fields) {
    const key = optionKey(field)
    const path = options[key]
    if (typeof path !== 'string') continue
    if (field.syntax === 'ics') values[key] = await readCalendarFile(path)
    if (field.syntax === 'pem' && path !== '')
      values[key] = await readPemFile(path, `--${field.option}`)
    if (field.syntax === 'secret') values[key] = await readSecretInput(path, secretUser)
  }
  const { message, paths } = parseFieldOptions(tableOptions(fields), values, context)
  return { message: { ...message }, paths }
}

/**
 * Finds a given option that belongs to another kind of channel or credential, which
 * `readDefinition` would ignore. `--secret-file` belongs to every kind.
 */
export function findOptionOfOtherKind(
  name: DefinedMessage,
  options: GivenOptions,
  kind: string,
): { readonly option: string; readonly owner: string } | undefined {
  for (const field of offeredFields(name)) {
    const owner = findChoosablePart(field) ?? kind
    if (owner === kind || field.option === 'secret-file' || !(optionKey(field) in options)) continue
    return { option: field.option, owner }
  }
  return undefined
}

/**
 * Lists the options that `--clear` accepts. Options that read a file are left out, because the file
 * is not a stored value. So are the fields of a oneof, because the resource may be of another kind.
 */
export function listClearablePaths(name: DefinedMessage): OptionPaths {
  const fields = offeredFields(name).filter(
    ({ isImmutable, file, parent }) => !isImmutable && file === undefined && !parent?.isInOneof,
  )
  return mapOptionsToPaths(tableOptions(fields))
}

async function readCalendarFile(path: string): Promise<string> {
  const { readIcalText } = await import('#proto/text')
  const read = readIcalText(await readInputBytes(path, '--ics'))
  if (read.ok) return read.value
  throw new UsageError(`--ics: ${path} cannot be used`, read.wrong, read.howToFix)
}

/** Unlike a secret, it cannot come from stdin, which the same command may need for that secret. */
async function readPemFile(path: string, option: string): Promise<string> {
  const { decodeInput } = await import('../input/decode-input.ts')
  return decodeInput(readFileBytes(path, option), `${option}: ${path}`)
}
