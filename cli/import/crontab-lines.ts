// Parses a crontab as cron does, and gives each line a name. `schedctl import crontab` and
// `schedctl worker exec` both use this parser, so they agree on the names. The time fields are
// validated later, in foreign-cron.ts.

import { resolve } from 'node:path'
import { userAndCommand, type UserColumn, guessUserColumn } from './crontab-users.ts'
import { computeShortHash } from './draft.ts'

export interface CrontabJob {
  readonly type: 'job'
  readonly line: number
  /**
   * The name is derived from the user and the command, so it stays the same when the line moves or
   * its times change.
   */
  readonly name: string
  readonly when: string
  /** The user who runs the command. Only system crontabs have this field. */
  readonly user: string | undefined
  /** The first word of the command, if it looks as if it could be a user name instead. */
  readonly possibleUser: string | undefined
  readonly command: string
  /** The command's stdin, which is the text after the first unescaped `%`. */
  readonly input: string | undefined
  /** The environment variables that are assigned above this line. */
  readonly environment: ReadonlyMap<string, string>
}

export interface CrontabFault {
  readonly type: 'fault'
  readonly line: number
  readonly reason: string
  readonly nearest: string
}

export interface CrontabForm {
  /**
   * Whether the lines have a user field. If this is undefined, they are assumed to have none, but a
   * file that seems to have one is refused.
   */
  readonly isSystem?: boolean | undefined
  /** Whether `%` is an ordinary character, as it is for busybox and supercronic in containers. */
  readonly isContainer?: boolean | undefined
}

export const isSystemPath = (file: string): boolean =>
  /^\/etc\/(crontab$|cron\.d\/)/.test(resolve(file))

const assignment = /^(?:"([^"=]+)"|'([^'=]+)'|([^\s="'*@]+))[ \t]*=[ \t]*(.*)$/s
/** A leading "-" only keeps cronie from logging the line. */
const job = /^-?(@\S+|(?:\S+[ \t]+){4}\S+)[ \t]+(\S.*)$/s
const timeField = /^([*?][\d/,]*|\d[\d/,-]*|(MON|TUE|WED|THU|FRI|SAT|SUN)([,-]\S+)?)(\s|$)/i

export function readCrontab(text: string, form: CrontabForm = {}): (CrontabJob | CrontabFault)[] {
  const found: (CrontabJob | CrontabFault)[] = []
  const counts = new Map<string, number>()
  let environment = new Map<string, string>()
  const lines = text.split(/\r\n?|\n/).map((line) => line.trimStart())
  const commands = lines.flatMap((line) => (/^-?[@*\d]/.test(line) && job.exec(line)?.[2]) || [])
  const userColumn = form.isSystem === undefined ? guessUserColumn(text, commands) : 'none'
  for (const [at, content] of lines.entries()) {
    if (content === '' || content.startsWith('#')) continue
    const [, double, single, bare, value] = assignment.exec(content) ?? []
    if (value !== undefined && !content.includes('\0')) {
      const unquoted = value.trimEnd().replace(/^(["'])(.*)\1$/s, '$2')
      environment = new Map(environment).set(double ?? single ?? bare ?? '', unquoted)
      continue
    }
    const read = parseJobLine(content, form, userColumn)
    if ('reason' in read) {
      found.push({ type: 'fault', line: at + 1, ...read })
      continue
    }
    const { user, command, input } = read
    const digest = computeShortHash(JSON.stringify([user, command.trim(), input?.trim()]))
    const first = `${findProgramName(command)}-${digest}`
    const count = (counts.get(first) ?? 0) + 1
    counts.set(first, count)
    const name = count === 1 ? first : `${first}-${count}`
    found.push({ type: 'job', line: at + 1, name, environment, ...read })
  }
  return found
}

type Fault = Pick<CrontabFault, 'reason' | 'nearest'>

/** Parses one job line. An error never quotes the command, which may contain a password. */
function parseJobLine(
  content: string,
  { isSystem = false, isContainer = false }: CrontabForm,
  userColumn: UserColumn,
): Pick<CrontabJob, 'when' | 'user' | 'possibleUser' | 'command' | 'input'> | Fault {
  const fault = (reason: string, nearest: string): Fault => ({ reason, nearest })
  const [, when, rest = ''] = job.exec(content) ?? []
  if (when === undefined || !/^[@*\d~H]/.test(when) || content.includes('\0')) {
    return fault(
      'it is neither NAME=value nor five time fields and a command',
      'correct the line; a command cannot continue on the next one',
    )
  }
  if (timeField.test(rest)) {
    return fault(
      'it has more than five time fields',
      'write five, and add seconds after the import',
    )
  }
  if (userColumn === 'likely') {
    return fault(
      'the lines of this file seem to name a user',
      'add --system, or --no-system if they do not',
    )
  }
  const [, word, afterWord] = userAndCommand.exec(rest) ?? []
  const [user, command] = isSystem ? [word, afterWord] : [undefined, rest]
  if (command === undefined) {
    return fault('it has no user before the command', 'add the user, or use --no-system')
  }
  if (rest.startsWith('-')) {
    return fault('it has an option of cron before the command', 'remove the option')
  }
  const possibleUser = userColumn === 'possible' ? word : undefined
  const parts = isContainer ? { command, input: undefined } : splitAtPercent(command)
  return { when, user, possibleUser, ...parts }
}

function splitAtPercent(text: string): Pick<CrontabJob, 'command' | 'input'> {
  const unescaped = text.replaceAll(/\\.|%/gs, (found) => {
    if (found === '%') return '\n'
    return found === '\\%' ? '%' : found
  })
  const [command = '', ...lines] = unescaped.split('\n')
  const input = lines.length === 0 ? undefined : lines.join('\n').replace(/(?<=[^\n])$/, '\n')
  return { command, input }
}

const preparations = /^(cd|test|\[|sleep|source|\.|export|command|umask)$/

/**
 * Finds the name of the program or script that a command runs, so that people can recognise the
 * line. It never returns any other argument.
 */
function findProgramName(command: string): string {
  const programs = command.split(/&&|\|\||;/).flatMap((part) => {
    // Do not look past a leading `NAME=value`. The value may be quoted, so any later word could be
    // part of it.
    const [first = '', second = ''] = part.replace(/^[\s({]+/, '').split(/\s+/)
    if (preparations.test(first)) return []
    const isInterpreter = /(^|\/)(python[\d.]*|php[\d.]*|node|ruby|perl|bash|sh)$/.test(first)
    return [isInterpreter && /^[\w./~$]/.test(second) ? second : first]
  })
  const [program = ''] = programs
  const name = /^[\w./~${}-]+$/.test(program) ? (program.split('/').at(-1) ?? '') : ''
  return /^\w[\w.-]{0,29}/.exec(name)?.[0] ?? 'command'
}

/**
 * Whether `findProgramName` takes a word inside quotes for the program, as it does in
 * `export DSN="host;password;port"; backup` (IMPORT-3). Such a line cannot simply get another name,
 * because workers find the command of an existing schedule by it.
 */
export function isNamedAfterValue(command: string): boolean {
  const masked = command.replaceAll(/\\.|"(?:\\.|[^"\\])*"|'[^']*'/g, (quoted) =>
    quoted.replaceAll(/[;&|]/g, '_'),
  )
  return ![findProgramName(masked), 'command'].includes(findProgramName(command))
}
