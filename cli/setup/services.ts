// Starts a machine's nodes under systemd: `schedd`, then `schedd@2` and so on. They are all part
// of `schedd.target`.

import { spawnSync } from 'node:child_process'
import { mkdirSync, writeFileSync } from 'node:fs'
import type { NodeConfig } from '#engine'
import { UsageError } from '../process/failure.ts'
import { isBucket } from './backup-location.ts'
import { suffixOf } from './machine-files.ts'

export const formatUnitName = (ordinal: number): string =>
  ordinal === 1 ? 'schedd.service' : `schedd@${ordinal}.service`

/**
 * Enables and starts a node's unit. A running node is restarted only if its configuration changed.
 */
export function startService(
  ordinal: number,
  { node: { dataDirectory }, backup: { location } }: NodeConfig,
  hasChanged: boolean,
): void {
  const unit = formatUnitName(ordinal)
  if (dataDirectory !== `/var/lib/schedd${suffixOf(ordinal)}`) {
    allowWrites(unit, 'data-directory.conf', dataDirectory)
  }
  // The leading "-" lets the node start while the share is not mounted.
  if (location !== undefined && !isBucket(location)) {
    allowWrites(unit, 'backup-location.conf', `-${location}`)
  }
  // `enable` also makes systemd reload the unit's files.
  systemctl('enable', unit)
  systemctl(hasChanged ? 'restart' : 'start', unit)
  // Only an active target passes a reload on. An installation from an older tarball has none.
  spawnSync('systemctl', ['enable', '--now', 'schedd.target'])
}

/** Writes a drop-in that lets a unit write to a path. All others are read-only for it. */
function allowWrites(unit: string, dropIn: string, path: string): void {
  const folder = `/etc/systemd/system/${unit}.d`
  const quoted = JSON.stringify(path.replaceAll('%', '%%'))
  mkdirSync(folder, { recursive: true })
  writeFileSync(`${folder}/${dropIn}`, `[Service]\nReadWritePaths=${quoted}\n`)
}

function systemctl(verb: string, unit: string): void {
  const { status, stderr, error } = spawnSync('systemctl', [verb, unit], { encoding: 'utf8' })
  if (status === 0) return
  const why = error?.message ?? stderr.trim()
  throw new UsageError(`"systemctl ${verb} ${unit}" failed`, why, 'fix that and run this again')
}
