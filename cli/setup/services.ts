// Starts a machine's nodes under systemd: `schedd`, then `schedd@2` and so on.

import { spawnSync } from 'node:child_process'
import { existsSync, mkdirSync, writeFileSync } from 'node:fs'
import { UsageError } from '../process/failure.ts'
import { type MachineFiles, suffixOf } from './machine-files.ts'

export const unitOf = (ordinal: number): string =>
  ordinal === 1 ? 'schedd.service' : `schedd@${ordinal}.service`

/** The units run as the user `schedd`, and know only the package's directory. */
export function hasServices({ directory, user }: MachineFiles): boolean {
  return directory === '/etc/schedd' && user !== undefined && existsSync('/run/systemd/system')
}

/** A node that runs is left alone, unless its configuration has changed. */
export function startService(
  ordinal: number,
  { dataDirectory, hasChanged }: { readonly dataDirectory: string; readonly hasChanged: boolean },
): void {
  const unit = unitOf(ordinal)
  if (dataDirectory !== `/var/lib/schedd${suffixOf(ordinal)}`) {
    const folder = `/etc/systemd/system/${unit}.d`
    const path = JSON.stringify(dataDirectory.replaceAll('%', '%%'))
    mkdirSync(folder, { recursive: true })
    writeFileSync(`${folder}/data-directory.conf`, `[Service]\nReadWritePaths=${path}\n`)
  }
  // It also makes systemd read the unit's files again.
  systemctl('enable', unit)
  systemctl(hasChanged ? 'restart' : 'start', unit)
}

function systemctl(verb: string, unit: string): void {
  const { status, stderr, error } = spawnSync('systemctl', [verb, unit], { encoding: 'utf8' })
  if (status === 0) return
  const why = error?.message ?? stderr.trim()
  throw new UsageError(`"systemctl ${verb} ${unit}" failed`, why, 'mend that and run this again')
}
