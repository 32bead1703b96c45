// Lets `schedd restore` continue after an interruption. Once the data is restored, the directory
// looks like that of any node, and a restore must never replace one of those. So the command leaves
// a note before it begins, which stays until the machine is set up. The same command can then do
// the remaining steps. It deletes nothing, so an outdated note can do no harm.

import { hash } from 'node:crypto'
import { rmSync } from 'node:fs'
import { backupTools, setupTools } from '#engine'
import type { MachineFiles } from './machine-files.ts'
import type { Settings } from './named-files.ts'
import type { ClusterRestoreOptions } from './options.ts'
import type { Recovery } from './recovery-file.ts'

const noteName = 'restore.unfinished'

interface Note {
  readonly command: string
  readonly settings: Settings
}

/** Identifies a command by its recovery file, and by all options that affect its result. */
export function identifyCommand(recovery: Recovery, options: ClusterRestoreOptions): string {
  const given = Object.entries(options).filter(([name]) => name !== 'yes' && name !== 'start')
  return hash('sha256', JSON.stringify([recovery, given.toSorted(([a], [b]) => (a < b ? -1 : 1))]))
}

export function noteRestoreBegun(machine: MachineFiles, note: Note): void {
  machine.write(noteName, JSON.stringify(note))
}

export function noteSetupFinished(machine: MachineFiles): void {
  rmSync(machine.pathOf(noteName), { force: true })
}

/** Returns the new node's settings if an earlier run of this command has restored all its data. */
export function findRestoredSettings(
  machine: MachineFiles,
  command: string,
  dataDirectory: string,
): Settings | undefined {
  if (!machine.has(noteName) || !backupTools.holdsData(dataDirectory)) return undefined
  const note = JSON.parse(machine.read(noteName)) as Note
  const { name } = note.settings['cluster'] as Settings
  const isOwn = setupTools.readDataIdentity(dataDirectory)?.clusterId === name
  return note.command === command && isOwn ? note.settings : undefined
}
