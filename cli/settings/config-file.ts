// Reads and writes schedctl's own configuration, $XDG_CONFIG_HOME/schedctl/config.yaml. It holds
// contexts, which are named sets of connection settings.

import { existsSync, mkdirSync, readFileSync, renameSync, writeFileSync } from 'node:fs'
import { homedir } from 'node:os'
import { dirname, join } from 'node:path'
import { errorMessage, UsageError } from '../process/failure.ts'

export interface Context {
  readonly endpoints?: readonly string[]
  readonly namespace?: string
  readonly output?: string
  readonly timeout?: string
  /** This and the next three fields are file paths, like the global options of the same names. */
  readonly authority?: string
  readonly certificate?: string
  readonly certificateKey?: string
  readonly apiKeyFile?: string
}

export interface Configuration {
  readonly currentContext?: string
  readonly contexts: Readonly<Record<string, Context>>
}

export function configPath(): string {
  const { env } = process
  if (env['SCHEDCTL_CONFIG']) return env['SCHEDCTL_CONFIG']
  const home = env['XDG_CONFIG_HOME'] || join(env['HOME'] || homedir(), '.config')
  return join(home, 'schedctl', 'config.yaml')
}

/**
 * Reads the configuration. A missing file counts as empty, since the defaults reach a local
 * cluster.
 */
export async function readConfiguration(): Promise<Configuration> {
  const path = configPath()
  if (!existsSync(path)) return { contexts: {} }
  const { parse } = await import('yaml')
  const { InvalidTextError, readDamagedText, readText, replacementCharacter } = await import(
    '#proto/text'
  )
  try {
    const bytes = readFileSync(path)
    const content: unknown = parse(readDamagedText(bytes)) ?? {}
    if (!readText(bytes).ok && JSON.stringify(content).includes(replacementCharacter))
      throw new InvalidTextError()
    return validateConfiguration(content)
  } catch (error) {
    const [why = ''] = errorMessage(error).split('\n')
    const remedy =
      error instanceof InvalidTextError ? error.howToFix : 'correct the file, or remove it'
    throw new UsageError(`${path} cannot be used`, why, remedy)
  }
}

/**
 * Replaces the file atomically and returns its path. Only the owner can read it, in case contexts
 * hold keys in the future.
 */
export async function writeConfiguration(configuration: Configuration): Promise<string> {
  const { stringify } = await import('yaml')
  const path = configPath()
  mkdirSync(dirname(path), { recursive: true, mode: 0o700 })
  const temporary = `${path}.${process.pid}.tmp`
  writeFileSync(temporary, stringify(configuration), { mode: 0o600 })
  renameSync(temporary, path)
  return path
}

const contextFields = [
  ...['endpoints', 'namespace', 'output', 'timeout'],
  ...['authority', 'certificate', 'certificateKey', 'apiKeyFile'],
]

function validateConfiguration(value: unknown): Configuration {
  if (typeof value !== 'object' || value === null || Array.isArray(value)) {
    throw new TypeError('it is not a mapping with "contexts"')
  }
  const { currentContext, contexts = {}, ...others } = value as Record<string, unknown>
  const [other] = Object.keys(others)
  if (other !== undefined) throw new TypeError(`"${other}" is not known`)
  if (currentContext !== undefined && typeof currentContext !== 'string') {
    throw new TypeError('"currentContext" is not a string')
  }
  if (typeof contexts !== 'object' || contexts === null) {
    throw new TypeError('"contexts" is not a mapping')
  }
  for (const [name, context] of Object.entries(contexts)) checkContext(name, context)
  return {
    contexts: contexts as Configuration['contexts'],
    ...(currentContext === undefined ? {} : { currentContext }),
  }
}

function checkContext(name: string, context: unknown): void {
  if (typeof context !== 'object' || context === null) {
    throw new TypeError(`context "${name}" is not a mapping`)
  }
  for (const [field, value] of Object.entries(context)) {
    if (!contextFields.includes(field)) {
      throw new TypeError(`context "${name}": "${field}" is not known`)
    }
    const isList = Array.isArray(value) && value.every((one) => typeof one === 'string')
    if (field === 'endpoints' ? !isList : typeof value !== 'string') {
      const kind = field === 'endpoints' ? 'list of strings' : 'string'
      throw new TypeError(`context "${name}": "${field}" is not a ${kind}`)
    }
  }
}
