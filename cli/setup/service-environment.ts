// Carries the service's environment file over a restore, with the private CAs that it names.
// Without them, the new cluster would fail every webhook to an internal host once it is resumed.

import { existsSync } from 'node:fs'
import { isAbsolute } from 'node:path'
import { parseEnv } from 'node:util'
import type { Output } from '../output/output.ts'
import { MachineFiles, readProtectedFile } from './machine-files.ts'
import type { FileTexts } from './named-files.ts'

const environmentName = 'environment'
const authoritiesName = 'extra-authorities.pem'
const authoritiesVariable = 'NODE_EXTRA_CA_CERTS'
/** These would override the new node's configuration with the identity of an old one. */
const nodeVariables = ['SCHEDD_NODE_ID', 'SCHEDD_DATA_DIRECTORY', 'SCHEDD_CLIENT_LISTEN_HOST']

/** Reads both files, as far as they exist. `movedFrom` is where the directory used to be. */
export function readEnvironment(
  machine: MachineFiles,
  movedFrom: MachineFiles = machine,
): FileTexts {
  if (!machine.has(environmentName)) return {}
  const text = readProtectedFile(machine.pathOf(environmentName))
  const named = parseEnv(text)[authoritiesVariable] ?? ''
  const isInside = named.startsWith(`${movedFrom.directory}/`)
  const path = isInside ? machine.pathOf(named.slice(movedFrom.directory.length)) : named
  const authorities = existsSync(path) && { [authoritiesName]: readProtectedFile(path) }
  return { [environmentName]: text, ...authorities }
}

/**
 * Gives the machine an environment file unless it has one. Its own earlier file, which the manual
 * has the operator move to /etc/schedd.old, is preferred to the one `saved` in a recovery file.
 */
export function restoreEnvironment(
  out: Output,
  machine: MachineFiles,
  saved: FileTexts = {},
): void {
  if (machine.has(environmentName)) return
  const moved = new MachineFiles(`${machine.directory}.old`)
  const isMoved = moved.has(environmentName)
  const files = isMoved ? readEnvironment(moved, machine) : saved
  let text = files[environmentName]
  if (text === undefined) return
  const path = machine.pathOf(environmentName)
  const variables = parseEnv(text)
  const source = isMoved ? moved.directory : 'the recovery file; copy it to the other new machines'
  out.note(`${path} was taken from ${source}`)
  for (const name of nodeVariables.filter((one) => one in variables)) {
    text = commentOut(text, name)
    out.note(`${name} was for the old node, and is now a comment in ${path}`)
  }
  const authorities = files[authoritiesName]
  if (authorities !== undefined && !existsSync(variables[authoritiesVariable] ?? '')) {
    machine.write(authoritiesName, authorities)
    const line = `${authoritiesVariable}=${machine.pathOf(authoritiesName)}`
    text = `${commentOut(text, authoritiesVariable).trimEnd()}\n${line}\n`
    out.note(`it now sets ${line}`)
  }
  machine.write(environmentName, text)
  for (const [name, value = ''] of Object.entries(parseEnv(text))) {
    // The value is not printed, because a secret may begin with a slash too.
    if (isAbsolute(value) && !existsSync(value))
      out.note(`warning: ${name} in ${path} seems to name a file that this machine lacks`)
  }
}

function commentOut(text: string, name: string): string {
  return text.replaceAll(new RegExp(`^[ \\t]*${name}\\b`, 'gm'), '# $&')
}
