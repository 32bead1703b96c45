// Implements `schedd --check-config`. It reads the configuration and the files that it names, as a
// starting node would, and reports the effective settings. It opens no port and writes nothing, so
// it can run while the node is running.

import { accessSync, constants, existsSync, statSync } from 'node:fs'
import { dirname, resolve } from 'node:path'
import { Document, isMap, isScalar, isSeq, type Node } from 'yaml'
import { systemClock } from '#base/clock'
import { readRootKey } from '#engine/api/access/callers'
import { listStartupWarnings } from '#engine/api/access/start-warnings'
import { Tokens } from '#engine/api/access/tokens'
import { IdentityProvider } from '#engine/api/sign-in/identity-provider'
import { Keyring } from '#engine/catalog/secrets/keyring'
import {
  ConfigError,
  environmentSettings,
  loadConfig,
  type NodeConfig,
  readConfigFile,
} from '#engine/kernel/config'
import { allSettings } from '#engine/kernel/config-settings'
import { resolveTracingSettings } from '#engine/kernel/tracing-config'
import { readTextFile } from '#engine/kernel/text-file'
import { listBackupFileWarnings, listRecipientWarnings } from '../backup/backup-warnings.ts'
import { realEnvironment } from '../process/environment.ts'
import { checkSecurity } from './port-security.ts'
import { startChecks } from './start-refusals.ts'

type Environment = Readonly<Record<string, string | undefined>>
type Warn = (message: string, fields: Readonly<Record<string, unknown>>) => void

export interface ConfigReport {
  /**
   * The effective settings as YAML. A value that does not come from the file has a comment that
   * names its source.
   */
  readonly inForce: string
  readonly warnings: readonly string[]
  /** The errors that would prevent the node from starting. */
  readonly problems: readonly string[]
}

/** Throws a ConfigError if the file itself is unusable. */
export function checkConfig(path: string, env: Environment): ConfigReport {
  const config = loadConfig(path, env)
  const warnings: string[] = []
  const warn: Warn = (message, fields) => {
    const details = Object.entries(fields).map(([name, value]) => `${name}: ${String(value)}`)
    warnings.push([message, ...details].join('; '))
  }
  const problems = listChecks(config, warn).flatMap((check) => {
    try {
      check()
      return []
    } catch (error) {
      if (error instanceof ConfigError) return [error.message]
      throw error
    }
  })
  for (const { message, ...fields } of listStartupWarnings(config)) warn(message, fields)
  const authorities = env['NODE_EXTRA_CA_CERTS']
  if (authorities && !existsSync(authorities)) {
    warn('NODE_EXTRA_CA_CERTS names no file', { file: authorities })
  }
  warnings.push(...listRecipientWarnings(config.backup), ...listBackupFileWarnings(config.backup))
  let inForce = formatAnnotatedConfig(config, readConfigFile(path), env)
  const tracing = resolveTracingSettings(config.tracing, env)
  if (typeof tracing === 'string') warn(`tracing is off: ${tracing}`, {})
  else if (Object.keys(env).some((name) => name.startsWith('OTEL_'))) {
    const effect = tracing ? `spans go to ${tracing.url}, ratio ${tracing.sampleRatio}` : 'no spans'
    inForce += `# With the OTEL_* variables: ${effect}\n`
  }
  return { inForce, warnings, problems }
}

/** Returns a separate check for each section, so that a single run reports all errors. */
function listChecks(config: NodeConfig, warn: Warn): (() => unknown)[] {
  const { access, secrets } = config
  const clock = systemClock
  const readFile = readTextFile
  return [
    ...startChecks.map((check) => () => check(config)),
    () => checkSecurity(config, { clock, warn }),
    () => access && readRootKey(access.rootKeyFile, readFile),
    () => access?.tokens && new Tokens(access.tokens, { clock, readFile, warn }),
    () => access?.oidc && new IdentityProvider(access.oidc, { clock, readFile }),
    () => checkDataDirectory(config.node.dataDirectory, warn),
    () => new Keyring(secrets, readFile, realEnvironment.random),
  ]
}

/**
 * Warns if the data directory cannot be written. This is not an error, because the disk may not be
 * mounted yet, or the node may run as another user.
 */
function checkDataDirectory(path: string, warn: Warn): void {
  let nearest = resolve(path)
  while (!existsSync(nearest)) nearest = dirname(nearest)
  try {
    if (!statSync(nearest).isDirectory()) throw new Error(`${nearest} is not a directory`)
    accessSync(nearest, constants.R_OK | constants.W_OK | constants.X_OK)
  } catch (error) {
    const why = error instanceof Error ? error.message : String(error)
    warn('node.dataDirectory: this user cannot keep data there', { why })
  }
}

function formatAnnotatedConfig(config: NodeConfig, written: unknown, env: Environment): string {
  const secrets = new Set(allSettings().flatMap(({ path, isSecret }) => (isSecret ? [path] : [])))
  const variables = Object.entries(environmentSettings).filter(([name]) => env[name] !== undefined)
  const document = new Document(config, { aliasDuplicateObjects: false })
  const walk = (node: unknown, path: string, given: unknown): void => {
    const part = (key: unknown): unknown => (given as Record<string, unknown>)?.[String(key)]
    if (secrets.has(path)) hide(node)
    if (isMap(node) && node.items.length > 0) {
      for (const { key, value } of node.items) {
        walk(value, path === '' ? String(key) : `${path}.${String(key)}`, part(key))
      }
    } else if (isSeq(node) && node.items.some(isMap)) {
      for (const [at, item] of node.items.entries()) walk(item, `${path}[]`, part(at))
    } else {
      const variable = variables.find(([, setting]) => setting.join('.') === path)?.[0]
      const origin = variable ?? (given === undefined ? 'default' : undefined)
      if (isSeq(node) || isMap(node)) node.flow = true
      if (origin !== undefined) (node as Node).comment = ` ${origin}`
    }
  }
  walk(document.contents, '', written)
  return document.toString({ lineWidth: 0, flowCollectionPadding: false })
}

function hide(node: unknown): void {
  if (isScalar(node)) node.value = '(hidden)'
  else if (isMap(node)) for (const { value } of node.items) hide(value)
  else if (isSeq(node)) for (const item of node.items) hide(item)
}
