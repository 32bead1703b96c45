// The commands that `worker exec` may run, by the name of their handler.
//   EXEC-1. A task only chooses among the commands that the worker was given on its own machine.
//       Its payload is never part of a command line or of the environment.

import { statSync } from 'node:fs'
import { userInfo } from 'node:os'
import { namePatterns } from '#proto'
import { readText } from '#proto/read'
import { UsageError } from '../failure.ts'
import { isSystemPath, readCrontab } from '../import/crontab-lines.ts'
import { fileBytes } from '../values.ts'
import type { ShellCommand } from './run-command.ts'

export interface Allowed {
  readonly crontab?: string
  readonly system?: boolean
  readonly command?: readonly string[]
}

export function allowedCommands(
  given: Allowed,
  note: (text: string) => void,
): Map<string, ShellCommand> {
  const { crontab, system, command = [] } = given
  const commands = new Map(
    crontab === undefined ? [] : crontabCommands(crontab, system ?? isSystemPath(crontab), note),
  )
  // The worker's own API key is not for its commands.
  const inherited = Object.entries(process.env).filter(([name]) => !name.startsWith('SCHEDCTL_'))
  const environment = Object.fromEntries(inherited)
  for (const pair of command) {
    const [, name = '', text = ''] = /^([^=]*)=(.*\S.*)$/s.exec(pair) ?? []
    if (!namePatterns.handler.test(name) || commands.has(name)) {
      throw new UsageError(
        '--command is not NAME=COMMAND with a name of its own',
        'the name is the handler that tasks ask for: letters, digits and "_.:~-"',
        "write it like --command 'backup=/usr/local/bin/backup --all'",
      )
    }
    commands.set(name, {
      shell: '/bin/sh',
      text,
      directory: process.cwd(),
      environment,
      input: undefined,
    })
  }
  if (commands.size > 0) return commands
  throw new UsageError(
    'there is no command that this worker may run',
    'it runs only what is listed on this machine, never a command that a task brings',
    'give --command NAME=COMMAND, or --crontab FILE with lines for this user',
  )
}

function crontabCommands(
  file: string,
  isSystem: boolean,
  note: (text: string) => void,
): [string, ShellCommand][] {
  const text = readText(fileBytes(file, '--crontab'))
  if (!text.ok) throw new UsageError(`${file} cannot be read`, text.wrong, text.mend)
  const stats = statSync(file)
  if (stats.isFile() && (stats.mode & 0o002) !== 0) {
    const why = 'whoever changes it chooses what this worker runs'
    throw new UsageError(`every user can write to ${file}`, why, `run "chmod o-w ${file}"`)
  }
  const { username, homedir } = userInfo()
  return readCrontab(text.value, isSystem).flatMap((job): [string, ShellCommand][] => {
    const skip = (why: string): [] => {
      note(`line ${job.line} is left out: ${why}`)
      return []
    }
    if (job.type === 'fault') return skip(job.reason)
    if (job.when.toLowerCase() === '@reboot') return skip('@reboot is not a time')
    if ((job.user ?? username) !== username) return skip(`it is for the user ${job.user}`)
    note(`line ${job.line} is the handler ${job.name}`)
    // What cron sets, and nothing of the worker's own.
    const environment = {
      SHELL: '/bin/sh',
      PATH: '/usr/bin:/bin',
      HOME: homedir,
      USER: username,
      ...Object.fromEntries(job.environment),
      LOGNAME: username,
    }
    const { SHELL: shell, HOME: directory } = environment
    return [
      [job.name, { shell, text: job.command, directory, environment, input: job.input ?? '' }],
    ]
  })
}
