// `schedctl problems` lists the problems that need an operator's attention, and sets an exit code
// for scripts. `acknowledge` silences a known problem for a while, and `unacknowledge` undoes that.

import type { MessageOutputs } from '#proto'
import { command, type Options } from '../session/command.ts'
import { exitCodes } from '../process/exit-codes.ts'
import { flags, parsePauseEnd } from '../options/request-options.ts'
import { enumName, object, text } from '../views/task-kinds.ts'
import {
  type Json,
  toProtoJsonList,
  type MessageKind,
  type CellFormatter,
} from '../output/output.ts'
import type { Session } from '../session/session.ts'
import { parseOptionalName } from '../input/values.ts'

type Problem = MessageOutputs['Problem']
type Summary = MessageOutputs['ProblemSummary']

/** The severities, from the most to the least severe. */
export const problemSeverities = ['CRITICAL', 'ERROR', 'WARNING'] as const

const severityOf = (problem: Json): string => enumName('ALERT_SEVERITY_', problem['severity'])

const problemKind: MessageKind = {
  message: 'Problem',
  name: 'problem',
  plural: 'problems',
  idField: 'problemId',
  hasFreeIds: true,
  columns: [
    { header: 'PROBLEM', cell: (item) => text(item['problemId']) },
    { header: 'NAMESPACE', cell: (item) => text(item['namespace']) },
    { header: 'SEVERITY', cell: severityOf },
    { header: 'COUNT', cell: (item) => text(item['count']) },
    { header: 'SINCE', cell: (item, show) => show.time(item['sinceTime']) },
    { header: 'ACKNOWLEDGED', cell: (item) => text(object(item['acknowledgement'])['actor']) },
    { header: 'TITLE', cell: (item) => text(item['title']) },
  ],
}

const listOptions = {
  ...flags.allNamespaces,
  '--fail-on <severity>':
    'lowest severity that gives exit code 1: warning (default), error, critical',
}

export const problemCommands = [
  command({
    usage: 'problems',
    summary: 'list what has failed, expired, was skipped, is stuck or will be late',
    options: listOptions,
    examples: ['problems', 'problems -A --fail-on error -o json'],
    notes:
      'Exit codes: 0 nothing but acknowledged problems, 1 problems, 6 a shard does not answer.\n' +
      '-o wide prints a table.',
    run: listProblems,
  }),
  command({
    usage: 'acknowledge <problem>',
    alias: 'ack',
    summary: 'silence a known problem and its alerts, until it gets worse',
    options: {
      '--note <text>': 'why, or what is being done',
      '--until <time>': 'end at this time',
      '--for <duration>': 'end after this duration (default: 24h, at most 30d)',
      ...flags.requestId,
    },
    examples: ['acknowledge dead-letters/billing --for 4h --note "fix is in review"'],
    async run({ write, done, out, namespace }, options, problemId) {
      const request = {
        namespace,
        problemId,
        note: options.note ?? '',
        until: parsePauseEnd(options).until,
      }
      const { problem } = await write('AcknowledgeProblem', request)
      const [json = {}] = await toProtoJsonList('Problem', [problem ?? {}])
      await done(
        problemKind,
        problem,
        `${problemId} acknowledged; ${describeAcknowledgementEnd(json, out.show)}`,
      )
    },
  }),
  command({
    usage: 'unacknowledge <problem>',
    summary: 'end the acknowledgement of a problem',
    options: flags.requestId,
    examples: ['unacknowledge dead-letters/billing'],
    async run({ write, out, namespace }, _, problemId) {
      await write('UnacknowledgeProblem', { namespace, problemId })
      out.line(`${problemId} is not acknowledged any more`)
    },
  }),
]

async function listProblems(session: Session, options: Options<typeof listOptions>): Promise<void> {
  const { out, settings } = session
  const least = problemSeverities.indexOf(
    parseOptionalName(options.failOn, '--fail-on', problemSeverities) ?? 'WARNING',
  )
  const namespace = options.allNamespaces ? '-' : session.namespace
  const problems: Problem[] = []
  let page: MessageOutputs['ListProblemsResponse'] | undefined
  do {
    const pageToken: string = page?.nextPageToken ?? ''
    page = await session.call('ListProblems', { namespace, pageToken, pageSize: 1_000 })
    problems.push(...page.problems)
  } while (page.nextPageToken !== '')
  const items = await toProtoJsonList('Problem', problems)
  const open = problems.filter(({ acknowledgement }) => acknowledgement === null)
  const verdict = formatVerdict(namespace, open.length, problems.length - open.length)
  if (out.format === 'table' && settings.columns.length === 0) {
    for (const line of items.flatMap((item) => formatProblem(item, namespace, out.show)))
      out.line(line)
    out.line(verdict)
  } else await out.list(problemKind, [items], verdict)
  if (namespace !== '-')
    noteProblems(
      session,
      page.summaries.filter((one) => !['', namespace].includes(one.namespace)),
    )
  const grave = problemSeverities.slice(0, least + 1).map((name) => `ALERT_SEVERITY_${name}`)
  if (open.some(({ severity }) => grave.includes(severity))) process.exitCode = exitCodes.failed
  if (open.some(({ problemId }) => problemId === 'unchecked/shards'))
    process.exitCode = exitCodes.unavailable
}

const formatProblemCount = (count: number): string => `${count} problem${count === 1 ? '' : 's'}`

function formatVerdict(namespace: string, openCount: number, acknowledgedCount: number): string {
  const where = namespace === '-' ? '' : ` in namespace ${namespace}`
  if (openCount + acknowledgedCount === 0) return `Everything${where} is fine.`
  const known = acknowledgedCount === 0 ? '' : `, and ${acknowledgedCount} acknowledged`
  return `${openCount === 0 ? 'No new problems' : formatProblemCount(openCount)}${where}${known}.`
}

/**
 * Prints a note if any of the summarized namespaces has problems. Commands whose own result does
 * not cover those namespaces use it, so that users do not conclude that all is well.
 */
export function noteProblems({ out }: Session, summaries: readonly Summary[]): void {
  const troubled = summaries.filter(
    ({ namespace, problemCount }) => namespace !== '' && problemCount > 0,
  )
  const [first] = troubled
  if (first === undefined) return
  const count = troubled.reduce((sum, { problemCount }) => sum + problemCount, 0)
  const where =
    troubled.length === 1 ? `namespace ${first.namespace}` : `${troubled.length} namespaces`
  out.note(`${formatProblemCount(count)} in ${where}: see "schedctl problems -A"`)
}

function formatProblem(item: Json, asked: string, show: CellFormatter): string[] {
  const given = item['acknowledgement'] === undefined ? undefined : object(item['acknowledgement'])
  const label = (given ? 'KNOWN' : severityOf(item)).padEnd(9)
  const style = given ? 'dim' : severityOf(item) === 'WARNING' ? 'yellow' : 'red'
  const where = asked === '-' && item['namespace'] ? `${text(item['namespace'])}: ` : ''
  const since = item['sinceTime'] ? `, from ${show.time(item['sinceTime'])}` : ''
  const note = given?.['note'] ? ` (${text(given['note'])})` : ''
  const more = [
    text(item['detail']),
    item['error'] ? `Error: ${text(item['error'])}` : '',
    given
      ? `Acknowledged by ${text(given['actor'])}${note}; ${describeAcknowledgementEnd(item, show)}`
      : `${text(item['remedy'])} $ ${text(item['command'])}`,
  ]
  const id = `[${text(item['problemId'])}${since}]`
  return [
    `${show.colour(style, label)}${where}${text(item['title'])}  ${id}`,
    ...more.filter(Boolean).map((line) => `${' '.repeat(label.length)}${line}`),
  ]
}

function describeAcknowledgementEnd(problem: Json, show: CellFormatter): string {
  const { until, endCount } = object(problem['acknowledgement'])
  return `it returns ${show.time(until)}${endCount ? `, or at a count of ${text(endCount)}` : ''}`
}
