// Reads and checks a node's configuration; every error names the field and its fix.
// Precedence: environment > file > shared file > defaults. config-schema.ts has the settings.

import { readFileSync } from 'node:fs'
import { dirname, resolve } from 'node:path'
import { parse as parseYaml, parseDocument, visit } from 'yaml'
import type { z } from 'zod'
import { InvalidTextError, readDamagedText, readText, replacementCharacter } from '#proto/text'
import { configSchema } from './config-schema.ts'

export { auditKeptDaysDefault } from './config-schema.ts'

export type NodeConfig = z.infer<typeof configSchema>

/** An invalid configuration. `problems` has one line per field, with the fault and its fix. */
export class ConfigError extends Error {
  override readonly name = 'ConfigError'
  readonly problems: readonly string[]

  constructor(source: string, problems: readonly string[]) {
    const head = problems.length === 1 ? '' : `${problems.length} problems:\n  `
    super(`${source}: ${head}${problems.join('\n  ')}`)
    this.problems = problems
  }
}

/** Checks a configuration and fills in the defaults. Throws {@link ConfigError}. */
export function parseConfig(value: unknown, source: string): NodeConfig {
  const parsed = configSchema.safeParse(value, { reportInput: true })
  if (!parsed.success) {
    const formatIssue = (issue: Issue): string => {
      const path = issue.path.join('.') || '(top level)'
      return `${path}: ${describeFix(issue)}${suggestRemovingQuotes(issue)}`
    }
    throw new ConfigError(source, parsed.error.issues.map(formatIssue))
  }
  const problems = findCrossFieldProblems(parsed.data)
  if (problems.length > 0) throw new ConfigError(source, problems)
  return Object.freeze(parsed.data)
}

type Issue = z.core.$ZodIssue
type Environment = Readonly<Record<string, string | undefined>>

/** Words a validation issue so that it says how to fix the setting. */
function describeFix(issue: Issue): string {
  switch (issue.code) {
    case 'invalid_type':
      return issue.message.endsWith('received undefined')
        ? `is missing; give ${describeType(issue.expected)}`
        : `must be ${describeType(issue.expected)} (${issue.message})`
    case 'unrecognized_keys':
      return `there is no setting ${issue.keys.join(', ')} here; remove it or correct its name`
    case 'too_small':
      return `must be at least ${issue.minimum}${describeUnit(issue.origin)}`
    case 'too_big':
      return `must be at most ${issue.maximum}${describeUnit(issue.origin)}`
    case 'invalid_value':
      return `must be one of ${issue.values.map(String).join(', ')}`
    default:
      return issue.message
  }
}

/**
 * Returns a hint for a number or boolean that was written in quotes. Without it, "must be 1, 3 or
 * 5" would make no sense to someone who has written "1".
 */
function suggestRemovingQuotes(issue: Issue): string {
  const { input } = issue
  if (typeof input !== 'string' || !/^(-?\d+(\.\d+)?|true|false)$/.test(input)) return ''
  const meant: unknown = /\d/.test(input) ? Number(input) : input === 'true'
  const wouldFit = (one: Issue): boolean => {
    if (one.code === 'invalid_union') return one.errors.flat().some(wouldFit)
    if (one.code === 'invalid_value') return one.values.some((value) => value === meant)
    return one.code === 'invalid_type' && one.expected.replace('int', 'number') === typeof meant
  }
  return wouldFit(issue) ? `; write ${input} without quotes` : ''
}

function describeType(expected: string): string {
  if (expected === 'object') return 'a section with settings'
  if (expected === 'int') return 'a whole number'
  return expected === 'array' ? 'a list' : `a ${expected}`
}

function describeUnit(origin: string): string {
  if (origin === 'string') return ' character(s)'
  return origin === 'array' ? ' entries' : ''
}

function findCrossFieldProblems(config: NodeConfig): string[] {
  const problems: string[] = []
  const { nodes, replicationFactor } = config.cluster
  const ids = nodes.map((node) => node.id)
  if (new Set(ids).size !== ids.length) {
    problems.push('cluster.nodes: two nodes have the same id; each needs its own')
  }
  if (!ids.includes(config.node.id)) {
    problems.push(
      `node.id: ${config.node.id} is not in cluster.nodes (${ids.join(', ')}); ` +
        'add it there or correct the id',
    )
  }
  const addresses = nodes.flatMap((node) => [node.client, node.peer, node.admin])
  const twice = addresses.find((a, i) => addresses.indexOf(a) !== i)
  if (twice !== undefined)
    problems.push(`cluster.nodes: the address ${twice} is used twice; each needs its own`)
  const isJoining = config.node.joinToken !== undefined
  if (isJoining && nodes.length < 2) {
    problems.push('cluster.nodes: a node that joins needs the address of another one')
  }
  if (!isJoining && nodes.length < replicationFactor && nodes.length !== 1) {
    problems.push(
      `cluster.replicationFactor: ${replicationFactor} replicas need as many nodes, ` +
        `there are ${nodes.length}; add nodes or lower it`,
    )
  }
  const { electionTicks, heartbeatTicks } = config.timing
  if (electionTicks <= 2 * heartbeatTicks) {
    problems.push(
      `timing.electionTicks: must be more than twice timing.heartbeatTicks (${heartbeatTicks})`,
    )
  }
  return problems
}

/** The variables that override the file, each with its section and setting. */
export const environmentSettings = {
  SCHEDD_NODE_ID: ['node', 'id'],
  SCHEDD_DATA_DIRECTORY: ['node', 'dataDirectory'],
  SCHEDD_MEMORY: ['node', 'memory'],
  SCHEDD_CLIENT_LISTEN_HOST: ['client', 'listenHost'],
  SCHEDD_LOG_LEVEL: ['log', 'level'],
} as const

/** Reads a YAML or JSON file, applies the environment's overrides, and validates the result. */
export function loadConfig(path: string, env: Environment): NodeConfig {
  return parseConfig(withEnvironment(readConfigFile(path), env), path)
}

type Section = Record<string, unknown>

const isSection = (value: unknown): value is Section =>
  typeof value === 'object' && value !== null && !Array.isArray(value)

const nodeSectionOf = (file: unknown): Section =>
  isSection(file) && isSection(file['node']) ? file['node'] : {}

/** Reads the file, together with its `node.sharedFile`, without validating the settings. */
export function readConfigFile(path: string): unknown {
  const own = parseFile(path)
  const { sharedFile } = nodeSectionOf(own)
  if (typeof sharedFile !== 'string') return own
  const shared = parseFile(resolve(dirname(path), sharedFile))
  const { countOnMachine, memory, sharedFile: next } = nodeSectionOf(shared)
  if (!isSection(shared) || next !== undefined) {
    throw new ConfigError(path, ['node.sharedFile: must name a file with settings of its own'])
  }
  const inherited = Object.entries({ countOnMachine, memory }).filter(([, v]) => v !== undefined)
  return overlay({ ...shared, node: Object.fromEntries(inherited) }, own)
}

function overlay(below: unknown, above: unknown): unknown {
  if (!isSection(below) || !isSection(above)) return above
  const merged = Object.entries(above).map(([name, value]) => [name, overlay(below[name], value)])
  return { ...below, ...Object.fromEntries(merged) }
}

function parseFile(path: string): unknown {
  let bytes: Buffer
  try {
    bytes = readFileSync(path)
  } catch (error) {
    const reason = error instanceof Error ? error.message : String(error)
    throw new ConfigError(path, [
      `can not be read (${reason}); give an existing file with --config`,
    ])
  }
  const text = readDamagedText(bytes).replaceAll(/\r\n?/g, '\n')
  // An invalid byte is harmless in a comment, but a value would silently lose a character.
  const line = readText(bytes).ok ? undefined : findDamagedValue(text)
  if (line !== undefined) {
    const { message, howToFix } = new InvalidTextError()
    throw new ConfigError(path, [`line ${line}: ${message}; ${howToFix}`])
  }
  try {
    return parseYaml(text)
  } catch (error) {
    // Keep only the start of the parser's message. The rest quotes the file, which may hold a token
    // or a password, and this error is logged.
    const [where = ''] = (error instanceof Error ? error.message : String(error)).split(':\n')
    throw new ConfigError(path, [where])
  }
}

/** Returns the line of the first key or value in which invalid bytes were replaced. */
function findDamagedValue(yaml: string): number | undefined {
  let line: number | undefined
  visit(parseDocument(yaml), {
    Scalar: (_, { value, range }) => {
      if (typeof value !== 'string' || !value.includes(replacementCharacter)) return
      line ??= yaml.slice(0, range?.[0]).split('\n').length
    },
  })
  return line
}

function withEnvironment(value: unknown, env: Environment): unknown {
  if (typeof value !== 'object' || value === null) return value
  const config: Record<string, object | undefined> = { node: {}, ...value }
  for (const [variable, [section, name]] of Object.entries(environmentSettings)) {
    const text = env[variable]
    if (text === undefined) continue
    config[section] = { ...config[section], [name]: name === 'id' ? Number(text) : text }
  }
  return config
}
