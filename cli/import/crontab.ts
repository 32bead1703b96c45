// Turns the lines of a crontab into schedules for `schedctl worker exec`. Commands and variables
// stay in the crontab on the worker's machine. A schedule only names its line, so that a task can
// never supply a command of its own (EXEC-1).

import { type CrontabJob, isNamedAfterValue, readCrontab } from './crontab-lines.ts'
import { type Draft, formatSeconds, type Entry, translateEntry, toValidId } from './draft.ts'
import { type Imported, type ImportOptions, longestAttempt, refuse } from './draft.ts'
import { dialects, splitCronFields, translateCron } from './foreign-cron.ts'

/**
 * A run expires if no worker starts it within this time, just as cron misses a run while its
 * machine is off.
 */
const startWithinMs = 60_000

export function importCrontab(text: string, options: ImportOptions): Imported {
  const timeZone = options.timeZone ?? new Intl.DateTimeFormat().resolvedOptions().timeZone
  const entries = readCrontab(text, options).map((line): Entry => {
    const origin = `line ${line.line}`
    if (line.type === 'fault') return { ...line, type: 'refused', origin }
    return translateEntry(origin, (notes) => translateJob(line, { ...options, timeZone }, notes))
  })
  const { isSystem, isContainer } = options
  const system = isSystem === undefined ? '' : isSystem ? ' --system' : ' --no-system'
  const form = `${system}${isContainer ? ' --container' : ''}`
  const notes = [
    'The commands stay in the crontab. Run them with:',
    `  schedctl worker exec --queue ${options.queue} --crontab FILE${form}`,
    "Output is kept in each task's history and is not mailed. A run is stopped after 24 hours.",
    'On the night that clocks go forward, a run at 02:30 starts at 03:30; cron starts it at 03:00.',
  ]
  if (options.timeZone === undefined) {
    notes.push(`Times are in this machine's zone, ${timeZone}; --time-zone names another.`)
  }
  return { notes, entries }
}

function translateJob(
  job: CrontabJob,
  options: ImportOptions & { readonly timeZone: string },
  notes: string[],
): Draft {
  if (job.when.toLowerCase() === '@reboot') {
    refuse(
      '@reboot is an event of one machine, not a time',
      'leave it in cron, or use a systemd unit',
    )
  }
  if (isNamedAfterValue(job.command)) {
    refuse(
      'its name would show a part of a quoted value, which may be a secret',
      'set that variable on a line of its own, and delete any schedule that the line already has',
    )
  }
  const fields = splitCronFields(job.when, [5])
  const cron = translateCron(fields, dialects.vixie, notes)
  const timeZone = job.environment.get('CRON_TZ') || options.timeZone
  notes.push(
    ...describeDifferences(job, timeZone),
    ...(options.isContainer ? [] : describeUnsetVariables(job)),
  )
  // If the minute or the hour begins with a star, cron makes no correction for daylight saving
  // time: a skipped time does not run, and a repeated time runs twice.
  const isWild = fields.slice(0, 2).some((field) => field.startsWith('*'))
  const delayMs = 60_000 * Number(/^\d{1,3}$/.exec(job.environment.get('RANDOM_DELAY') ?? '') ?? 0)
  if (delayMs > 0) notes.push('RANDOM_DELAY became jitter, which the next times do not include.')
  return {
    id: toValidId(`${options.queue}.${job.name}`),
    timing: { ...cron, timeZone, ...(isWild ? { gap: 'SKIP', overlap: 'BOTH' } : {}) },
    schedule: {
      overlapPolicy: 'OVERLAP_POLICY_ALLOW_ALL',
      catchup: { mode: 'CATCHUP_MODE_SKIP' },
      jitter: delayMs > 0 ? { max: formatSeconds(delayMs) } : undefined,
    },
    template: {
      target: { worker: { handler: job.name } },
      retryPolicy: { maxAttempts: 1 },
      deliveryGuarantee: 'DELIVERY_GUARANTEE_AT_MOST_ONCE',
      startDeadline: formatSeconds(startWithinMs + delayMs),
      attemptTimeout: longestAttempt,
    },
  }
}

function describeDifferences(job: CrontabJob, timeZone: string): string[] {
  const { environment, input, user, possibleUser } = job
  const notes: string[] = []
  if (environment.get('CRON_TZ')) {
    notes.push("CRON_TZ sets its zone, as in cronie. Debian's cron ignores that variable.")
  }
  if ((environment.get('TZ') || timeZone) !== timeZone) {
    notes.push(`TZ is passed to the command but, as in cron, the times are in ${timeZone}.`)
  }
  if (environment.get('MAILTO')) notes.push('MAILTO has no effect: add a notification rule.')
  if (input !== undefined) {
    notes.push(
      'As in cron, "%" ends the command and the rest is its input. "\\%" is a percent sign.',
      'To busybox and supercronic "%" is text: for their crontabs add --container.',
    )
  }
  if (user !== undefined) notes.push(`Only a worker that runs as ${user} takes it.`)
  if (possibleUser !== undefined) {
    notes.push(`"${possibleUser}" is run as a program. If it is a user, add --system.`)
  }
  return notes
}

/** The environment variables that the worker or the shell sets. */
const givenVariables = /^(SHELL|PATH|HOME|USER|LOGNAME|PWD|RANDOM|UID|HOSTNAME|TASK_\w+)$/

function describeUnsetVariables({ command, input = '', environment }: CrontabJob): string[] {
  // Search the input too, since a "%" that was meant literally moves the rest of the command there.
  const text = `${command} ${input}`.replaceAll(/\\.|"[^"]*"|'[^']*'/g, (part) =>
    part.startsWith('"') ? part : '',
  )
  const isSet = (name: string): boolean =>
    environment.has(name) ||
    givenVariables.test(name) ||
    new RegExp(String.raw`\b${name}=|\{${name}:?[=-]|\b(for|read)( -r)? ${name}\b`).test(text)
  const used = [...text.matchAll(/\$\{?([A-Za-z_]\w*)/g)].map(([, name = '']) => name)
  // Report only upper-case names. Other text after a "$" could be part of a password.
  const unset = [...new Set(used)].filter((name) => /^[A-Z][A-Z\d_]+$/.test(name) && !isSet(name))
  if (unset.length === 0) return []
  const names = unset.map((name) => `$${name}`).join(', ')
  return [`The crontab does not set ${names}. With --container, a command has the worker's too.`]
}
