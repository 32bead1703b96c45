// Computes the overview's headline, which says whether everything is fine, from the problem
// summaries of all namespaces.

import type { Message } from '../messages.ts'
import { plural } from '../text/wording.ts'

export type Listing = Message<'ListProblemsResponse'>
export type Problem = Message<'Problem'>
export type ProblemSummary = Message<'ProblemSummary'>

export interface Verdict {
  readonly tone: 'good' | 'warn' | 'bad' | ''
  readonly headline: string
  readonly note: string
  /** The number of unacknowledged problems in all namespaces. */
  readonly count: number
  /** The number of unacknowledged problems of the current namespace and of the cluster. */
  readonly ownCount: number
  /** The other namespaces that have problems, acknowledged or not. */
  readonly others: readonly ProblemSummary[]
}

export const severityToTone = (severity: Problem['severity']): 'warn' | 'bad' =>
  severity === 'ALERT_SEVERITY_WARNING' ? 'warn' : 'bad'

export function computeVerdict({ summaries = [] }: Listing, namespace: string): Verdict {
  const sum = (some: readonly ProblemSummary[], field: 'problemCount' | 'acknowledgedCount') =>
    some.reduce((total, one) => total + (one[field] ?? 0), 0)
  const others = summaries
    .filter((one) => one.namespace !== undefined && one.namespace !== namespace)
    .filter(({ problemCount = 0, acknowledgedCount = 0 }) => problemCount + acknowledgedCount > 0)
  const [count, knownCount] = [sum(summaries, 'problemCount'), sum(summaries, 'acknowledgedCount')]
  const ownCount = count - sum(others, 'problemCount')
  const counts = { count, ownCount, others }
  const known =
    knownCount === 0 ? '' : `${plural(knownCount, 'problem is', 'problems are')} acknowledged.`
  if (count + knownCount === 0) {
    const note =
      'Nothing has failed, expired or been skipped, and nothing is stuck or will be late.'
    return { ...counts, tone: 'good', headline: 'Everything is fine.', note }
  }
  if (count === 0) return { ...counts, tone: '', headline: 'No new problems.', note: known }
  const troubled = others.filter(({ problemCount = 0 }) => problemCount > 0)
  const where =
    troubled.length === 1 ? troubled[0]?.namespace : `${troubled.length} other namespaces`
  const headline =
    troubled.length === 0
      ? `${plural(count, 'problem needs', 'problems need')} attention.`
      : ownCount === 0
        ? `${plural(count, 'problem')} in ${where}, none in ${namespace}.`
        : `${plural(ownCount, 'problem')} here, and ${count - ownCount} in ${where}.`
  // The API returns the most severe summary first.
  return { ...counts, tone: severityToTone(summaries[0]?.severity), headline, note: known }
}
