// Turns the "schedule" of GitHub Actions workflows into schedules that dispatch the workflows.

import { z } from 'zod'
import { isObject, parseEntries, buildPayloadFields, validateShape } from './documents.ts'
import {
  type Draft,
  translateEntry,
  toValidId,
  type Imported,
  type ImportOptions,
} from './draft.ts'
import { refuse, singleCall, type Timing } from './draft.ts'
import { dialects, splitCronFields, expandMinutes, translateCron } from './foreign-cron.ts'

const time = z.object({ cron: z.string(), timezone: z.string().default('UTC') })
const input = z.object({ required: z.boolean().optional(), default: z.unknown().optional() })
const dispatch = z.object({ inputs: z.record(z.string(), input.nullable()).nullish() }).nullish()

/** The shortest interval at which GitHub starts a scheduled workflow. */
const intervalMinutesMin = 5

export function importGithubActions(text: string, options: ImportOptions): Imported {
  const { repository = '', fileName, ref = 'main', credential = 'github' } = options
  const { apiUrl = 'https://api.github.com' } = options
  const notes = [
    `Put a token that may write Actions into: schedctl credential create ${credential} --bearer --allow-host ${URL.parse(apiUrl)?.hostname} …`,
    `Workflows run on the branch ${ref}. If that is not the default branch, name it with --ref.`,
    "A run is COMPLETED once GitHub has accepted it, whatever the workflow's result.",
    'A failed call is not repeated, because that could start the workflow twice.',
    'Workflows that are disabled at GitHub look like the others in their files.',
    'Remove "schedule" from the workflows when you resume the schedules, or they run twice.',
  ]
  if (!/\bschedule\b/.test(text)) return { notes, entries: [] }
  if (fileName === undefined) {
    refuse('GitHub knows a workflow by the name of its file', 'name the file or its folder')
  }
  const [workflow] = parseEntries(text, [])
  const events = isObject(workflow) && isObject(workflow['on']) ? workflow['on'] : {}
  const path = `repos/${repository}/actions/workflows/${encodeURIComponent(fileName)}/dispatches`
  const headers = { accept: 'application/vnd.github+json' }
  const webhook = { url: `${apiUrl.replace(/\/$/, '')}/${path}`, headers, credential }
  const name = `${repository.replace('/', '.')}.${fileName.replace(/\.ya?ml$/, '')}`
  const entries = [events['schedule'] ?? []].flat().map((item, at) =>
    translateEntry(`${fileName}, schedule ${at + 1}`, (own): Draft => {
      own.push(...describeDifferences(events, listCode(workflow).join('\n')))
      return {
        id: toValidId(at === 0 ? name : `${name}-${at + 1}`),
        timing: translateTiming(validateShape(time, item, 'a workflow with "- cron: …"'), own),
        schedule: { overlapPolicy: 'OVERLAP_POLICY_ALLOW_ALL' },
        template: {
          target: { webhook },
          ...buildPayloadFields(Buffer.from(JSON.stringify({ ref }))),
          retryPolicy: singleCall,
        },
      }
    }),
  )
  return { notes, entries }
}

function translateTiming({ cron, timezone }: z.infer<typeof time>, notes: string[]): Timing {
  const fields = splitCronFields(cron, [5])
  const timing = { ...translateCron(fields, dialects.posix, notes), timeZone: timezone }
  const minutes = expandMinutes(fields[0] ?? '', dialects.posix)
  const gaps = minutes.map((minute, at) => (minutes[at + 1] ?? (minutes[0] ?? 0) + 60) - minute)
  if (Math.min(...gaps) < intervalMinutesMin) {
    notes.push('GitHub started it at most every 5 minutes; schedd starts it at each of its times.')
  }
  if (timezone !== 'UTC') {
    notes.push('If a change of clocks skips 02:30, it runs at 03:30; GitHub ran it at 03:00.')
  }
  return timing
}

/** Matches `github.event.schedule` in an expression, and `context.payload.schedule` in a script. */
const readsSchedule = /\b(github\.event|context\.payload)(\??\.schedule\b|\[['"]schedule['"]\])/i

/** Lists the strings of a workflow. The comment lines of its scripts are left out. */
function listCode(value: unknown): string[] {
  if (typeof value === 'string') return [value.replaceAll(/^[ \t]*(#|\/\/).*/gm, '')]
  return typeof value === 'object' && value !== null ? Object.values(value).flatMap(listCode) : []
}

/**
 * Returns notes on how a run started by `workflow_dispatch` differs from one started by `schedule`.
 * Refuses a workflow that could not work that way.
 */
function describeDifferences(events: Readonly<Record<string, unknown>>, code: string): string[] {
  if (readsSchedule.test(code)) {
    refuse(
      'the workflow reads github.event.schedule, which a dispatched run does not have',
      'let it read an input instead, import it, and add "inputs" to the payloads',
    )
  }
  const given = validateShape(dispatch, events['workflow_dispatch'], 'a valid workflow')
  const inputs = Object.entries(given?.inputs ?? {})
  const [needed] = inputs.find(([, one]) => one?.required && one.default === undefined) ?? []
  if (needed !== undefined) {
    refuse(`a dispatch needs the input "${needed}"`, 'give the input a default in the workflow')
  }
  const filled = inputs.filter(([, one]) => one?.default !== undefined).map(([name]) => name)
  return [
    !('workflow_dispatch' in events) &&
      'Add "workflow_dispatch:" under "on:" in the workflow, or GitHub refuses the call.',
    filled.length > 0 &&
      `These inputs were empty, and now have their defaults: ${filled.join(', ')}.`,
    /event_?name/i.test(code) &&
      'The workflow reads the name of its event, which is now "workflow_dispatch", not "schedule".',
    /\b(github[._](triggering_)?|context\.)actor\b/i.test(code) &&
      "Its actor is now the token's owner.",
    /\bgithub[._]event_path\b|\btoJSON\(\s*github(\.event)?\s*\)/i.test(code) &&
      'The workflow reads its whole event, which no longer has the field "schedule".',
  ].filter((note) => note !== false)
}
