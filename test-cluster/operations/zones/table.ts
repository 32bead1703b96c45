// Formats the results of `npm run find-bugs -- sick-machine` as a Markdown table.

import { decideOutcome, type Verdict } from './judge.ts'
import type { Row } from './rows.ts'

export interface RowResult extends Verdict {
  readonly sick: number
  /** What `schedctl problems` shows at the end of the load. */
  readonly problems: readonly string[]
}

const columns = [
  'failure',
  'nodes',
  'verdict',
  'tasks',
  'repeated',
  'latest task',
  'failed calls',
  'calls stall for',
  'calls before → after',
  'sick node',
  '`problems`',
]

export const tableHead = `| ${columns.join(' | ')} |\n|${'---|'.repeat(columns.length)}`

/** `result` is undefined if the run broke off. */
export function formatRow(row: Row, nodes: number, result: RowResult | undefined): string {
  const { title, statedLimit } = row
  if (result === undefined) return `| ${title} | ${nodes} | FAILED: the run broke off |`
  const { violations, callMs, problems } = result
  const outcome = decideOutcome(violations, statedLimit)
  const cells = [
    title,
    nodes,
    outcome === 'passed' ? outcome : `${outcome}: ${violations.join('; ')}`,
    result.taskCount,
    result.repeatedCount,
    formatSeconds(result.lateMsMax),
    result.failedCallCount,
    formatSeconds(result.disturbedMs),
    `${callMs.before} → ${callMs.after} ms`,
    result.sick,
    problems.join('; ').replaceAll('\n', ' ') || 'nothing',
  ]
  return `| ${cells.join(' | ')} |`
}

function formatSeconds(ms: number): string {
  return `${(ms / 1_000).toFixed(1)} s`
}
