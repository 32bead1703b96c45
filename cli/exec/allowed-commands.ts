// The commands that `worker exec` may run, by the name of their handler.
//   EXEC-1. A task only chooses among the commands that the worker was given on its own machine.
//       Its payload is never part of a command line or of the environment.

import { statSync } from 'node:fs'
import { userInfo } from 'node:os'
import { namePatterns } from '#proto'
import { readText } from '#proto/text'
import { UsageError } from '../process/failure.ts'
import { type CrontabJob, isSystemPath, readCrontab } from '../import/crontab-lines.ts'
import { readFileBytes } from '../input/values.ts'
import type { ShellCommand } from './run-command.ts'

export interface Allowed {
  readonly crontab?: string
  readonly system?: boolean
  readonly container?: boolean
  readonly command?: readonly string[]
}

export function loadAllowedCommands(
  given: Allowed,
  note: (text: string) => void,
): Map<string, ShellCommand> {
  const { crontab, command = [] } = given
  const commands = new Map(crontab === undefined ? [] : loadCrontabCommands(crontab, given, note))
  const environment = inheritedEnvironment()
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

/** Returns the worker's environment without SCHEDCTL_ variables, which may hold its API key. */
function inheritedEnvironment(): ShellCommand['environment'] {
  const inherited = Object.entries(process.env).filter(([name]) => !name.startsWith('SCHEDCTL_'))
  return Object.fromEntries(inherited)
}

function loadCrontabCommands(
  file: string,
  { system, container: isContainer }: Allowed,
  note: (text: string) => void,
): [string, ShellCommand][] {
  const text = readText(readFileBytes(file, '--crontab'))
  if (!text.ok) throw new UsageError(`${file} cannot be read`, text.wrong, text.howToFix)
  const stats = statSync(file)
  if (stats.isFile() && (stats.mode & 0o002) !== 0) {
    const why = 'whoever changes it chooses what this worker runs'
    throw new UsageError(`every user can write to ${file}`, why, `run "chmod o-w ${file}"`)
  }
  const isSystem = system ?? (isSystemPath(file) || undefined)
  return readCrontab(text.value, { isSystem, isContainer }).flatMap(
    (job): [string, ShellCommand][] => {
      const skip = (why: string): [] => {
        note(`line ${job.line} is left out: ${why}`)
        return []
      }
      if (job.type === 'fault') return skip(`${job.reason}; ${job.nearest}`)
      if (job.when.toLowerCase() === '@reboot') return skip('@reboot is not a time')
      if (job.user !== undefined && job.user !== userInfo().username) {
        return skip(`it is for the user ${job.user}`)
      }
      note(`line ${job.line} is the handler ${job.name}`)
      if (job.possibleUser !== undefined) {
        note(
          `line ${job.line} runs "${job.possibleUser}" as a program; if it is a user, add --system`,
        )
      }
      const setting = isContainer ? buildContainerContext(job) : buildCronContext(job)
      return [[job.name, { ...setting, text: job.command, input: job.input ?? '' }]]
    },
  )
}

type ExecutionContext = Pick<ShellCommand, 'shell' | 'directory' | 'environment'>

/** Builds the environment that cron would give the job. Nothing is inherited from the worker. */
function buildCronContext(job: CrontabJob): ExecutionContext {
  const { username, homedir } = userInfo()
  const environment = {
    SHELL: '/bin/sh',
    PATH: '/usr/bin:/bin',
    HOME: homedir,
    USER: username,
    ...Object.fromEntries(job.environment),
    LOGNAME: username,
  }
  return { shell: environment.SHELL, directory: environment.HOME, environment }
}

/**
 * Builds the environment for --container, which inherits the worker's. It does not look up the
 * user, who may have no name in a container.
 */
function buildContainerContext({ environment }: CrontabJob): ExecutionContext {
  return {
    shell: environment.get('SHELL') ?? '/bin/sh',
    directory: process.cwd(),
    environment: { ...inheritedEnvironment(), ...Object.fromEntries(environment) },
  }
}
