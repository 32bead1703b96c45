// Reloads a running node's configuration: applies the sections that can change, and names the
// changed settings that need a restart.

import { isDeepStrictEqual } from 'node:util'
import type { Logger } from 'pino'
import { ConfigError, type NodeConfig } from '#engine/kernel/config'
import { isOpenByAccident } from '#engine/kernel/exposures'
import { listRecipientWarnings, listS3FileWarnings } from '../backup/backup-warnings.ts'
import type { SchedNode } from '../node.ts'
import { assertMayStart } from './start-refusals.ts'

/**
 * The sections that can change without a restart. Code that uses them must read `node.config` each
 * time, or be notified by `reconfigure`.
 */
const reloadable = [
  'aws',
  'backup',
  'insecure',
  'log',
  'notifications',
  'tasks',
  'webhook',
] as const satisfies readonly (keyof NodeConfig)[]

/**
 * Reads the configuration again and applies it. If it is invalid, the error is logged and nothing
 * changes.
 */
export function reload(
  node: Pick<SchedNode, 'config' | 'reconfigure'>,
  logger: Logger,
  read: () => NodeConfig,
): void {
  let written: NodeConfig
  try {
    written = read()
    assertMayStart(written)
  } catch (error) {
    if (!(error instanceof ConfigError)) throw error
    const fields = { event: 'reloadFailed', error: error.message }
    return logger.error(
      fields,
      'the configuration is not reloaded; the previous one stays in force',
    )
  }
  const taken = Object.fromEntries(reloadable.map((section) => [section, written[section]]))
  const merged: NodeConfig = { ...node.config, ...taken }
  // The file may have replaced `insecure` with `tls` and `access`, which wait for a restart. Until
  // then the node stays open, and must be able to reopen itself with the settings in force.
  const config = Object.freeze({ ...merged, insecure: merged.insecure || isOpenByAccident(merged) })
  // Log only the names of the settings, because some values are secret.
  const applied = changedPaths(node.config, config, [])
  const needRestart = changedPaths(config, written, [])
  node.reconfigure(config)
  logger.level = config.log.level
  // Log the result at any log level, because the operator who asked for the reload is waiting for
  // it.
  const always = logger.child({}, { level: 'info' })
  const fields = { event: 'reloaded', applied, needRestart }
  const done = applied.length === 0 ? 'nothing to apply' : `applied ${applied.join(', ')}`
  if (needRestart.length === 0) always.info(fields, done)
  else always.warn(fields, `${done}; only a restart applies ${needRestart.join(', ')}`)
  for (const list of [listRecipientWarnings, listS3FileWarnings]) {
    for (const message of list(config.backup)) always.warn({ event: 'warning' }, message)
  }
}

function changedPaths(before: unknown, after: unknown, path: readonly string[]): string[] {
  if (isDeepStrictEqual(before, after)) return []
  if (!isSection(before) || !isSection(after)) return [path.join('.')]
  const names = new Set([...Object.keys(before), ...Object.keys(after)])
  return [...names].flatMap((name) => changedPaths(before[name], after[name], [...path, name]))
}

function isSection(value: unknown): value is Readonly<Record<string, unknown>> {
  return typeof value === 'object' && value !== null && !Array.isArray(value)
}
