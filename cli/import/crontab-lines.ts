// Reads a crontab as cron does. The importer and `worker exec` both use it, so they agree on the
// name of each line.
// Does not: judge the time fields (foreign-cron.ts).

import { resolve } from 'node:path'
import { digestOf } from './draft.ts'

export interface CrontabJob {
  readonly type: 'job'
  readonly line: number
  /** From the user and the command, so it stays when lines move or times change. */
  readonly name: string
  readonly when: string
  /** Only in a system crontab. */
  readonly user: string | undefined
  readonly command: string
  /** What follows the first unescaped `%`. */
  readonly input: string | undefined
  /** The assignments above the line. */
  readonly environment: ReadonlyMap<string, string>
}

export interface CrontabFault {
  readonly type: 'fault'
  readonly line: number
  readonly reason: string
  readonly nearest: string
}

export const isSystemPath = (file: string): boolean =>
  /^\/etc\/(crontab$|cron\.d\/)/.test(resolve(file))

const assignment = /^(?:"([^"=]+)"|'([^'=]+)'|([^\s="'*@]+))[ \t]*=[ \t]*(.*)$/s
/** A leading "-" only keeps cronie from logging the line. */
const job = /^-?(@\S+|(?:\S+[ \t]+){4}\S+)[ \t]+(\S.*)$/s
const timeField = /^([*?][\d/,]*|\d[\d/,-]*|(MON|TUE|WED|THU|FRI|SAT|SUN)([,-]\S+)?)(\s|$)/i
const usualUsers = /^(root|www-data|nobody|apache|nginx|ubuntu|ec2-user|daemon|pi)[ \t]/

export function readCrontab(text: string, isSystem: boolean): (CrontabJob | CrontabFault)[] {
  const found: (CrontabJob | CrontabFault)[] = []
  const counts = new Map<string, number>()
  let environment = new Map<string, string>()
  const lines = text.split(/\r\n?|\n/).map((line) => line.trimStart())
  // One known user gives the whole file away; the others would be run as commands.
  const seemsSystem = lines.some(
    (line) => /^[@*\d]/.test(line) && usualUsers.test(job.exec(line)?.[2] ?? ''),
  )
  for (const [at, content] of lines.entries()) {
    if (content === '' || content.startsWith('#')) continue
    const [, double, single, bare, value] = assignment.exec(content) ?? []
    if (value !== undefined && !content.includes('\0')) {
      const unquoted = value.trimEnd().replace(/^(["'])(.*)\1$/s, '$2')
      environment = new Map(environment).set(double ?? single ?? bare ?? '', unquoted)
      continue
    }
    const read = jobOf(content, { isSystem, seemsSystem })
    if ('reason' in read) {
      found.push({ type: 'fault', line: at + 1, ...read })
      continue
    }
    const { user, command, input } = read
    const digest = digestOf(JSON.stringify([user, command.trim(), input?.trim()]))
    const first = `${programOf(command)}-${digest}`
    const count = (counts.get(first) ?? 0) + 1
    counts.set(first, count)
    const name = count === 1 ? first : `${first}-${count}`
    found.push({ type: 'job', line: at + 1, name, environment, ...read })
  }
  return found
}

type Fault = Pick<CrontabFault, 'reason' | 'nearest'>

/** Faults never quote the command, which may hold a password. */
function jobOf(
  content: string,
  { isSystem, seemsSystem }: { readonly isSystem: boolean; readonly seemsSystem: boolean },
): Pick<CrontabJob, 'when' | 'user' | 'command' | 'input'> | Fault {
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
  if (!isSystem && seemsSystem) {
    return fault('the lines of this file seem to name a user', 'add --system')
  }
  const [, user, command] = isSystem ? (/^(\w[\w.-]*\$?)[ \t]+([^\s-].*)$/s.exec(rest) ?? []) : []
  if (isSystem && command === undefined) {
    return fault('it has no user before the command', 'add the user, or leave out --system')
  }
  if (rest.startsWith('-')) {
    return fault('it has an option of cron before the command', 'remove the option')
  }
  return { when, user, ...splitAtPercent(command ?? rest) }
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

/** A word for people to recognise the line by. It is never an argument, except a script's name. */
function programOf(command: string): string {
  const programs = command.split(/&&|\|\||;/).flatMap((part) => {
    // The value of a leading assignment may be quoted, and then any word could be part of it.
    const [first = '', second = ''] = part.replace(/^[\s({]+/, '').split(/\s+/)
    if (preparations.test(first)) return []
    const isInterpreter = /(^|\/)(python[\d.]*|php[\d.]*|node|ruby|perl|bash|sh)$/.test(first)
    return [isInterpreter && /^[\w./~$]/.test(second) ? second : first]
  })
  const [program = ''] = programs
  const name = /^[\w./~${}-]+$/.test(program) ? (program.split('/').at(-1) ?? '') : ''
  return /^\w[\w.-]{0,29}/.exec(name)?.[0] ?? 'command'
}
