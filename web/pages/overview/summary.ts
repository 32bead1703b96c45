// The top of the overview page: a headline that says whether everything is fine, the problems with
// their remedies, and a summary of the other namespaces.

import { type ComponentChildren, h } from 'preact'
import { useContext, useState } from 'preact/hooks'
import {
  commandLine,
  icon,
  loading,
  longText,
  pill,
  table,
  relativeTime,
} from '#web/controls/controls'
import { count, durationMs, formatSpan } from '#web/text/format'
import { useUnlessFrozen } from '#web/api/live'
import { linkTo, type Route } from '#web/browser/route'
import { schedctl } from '#web/text/schedctl'
import type { PageProps } from '#web/api/session'
import { capitalized, plural } from '#web/text/wording'
import { Problems } from '#web/problems/problems'
import { acknowledgement, chooseDetailsLink, renderFixButton } from './remedies.ts'
import {
  type Problem,
  type ProblemSummary,
  severityToTone,
  computeVerdict,
} from '#web/problems/verdict'

/** The number of problems that are shown before the user asks for more. */
const shownMax = 10

export function Summary(props: PageProps): ComponentChildren {
  const { namespace } = props.route
  const { value, error } = useContext(Problems)
  const listing = useUnlessFrozen(namespace, value)
  const [showsAll, setShowsAll] = useState(false)
  if (listing === undefined && error === undefined)
    return h('section', { class: 'card' }, loading())
  const verdict = computeVerdict(listing ?? {}, namespace)
  // If the poll failed, say so instead of showing a stale "Everything is fine."
  const unknown = error && {
    tone: 'warn',
    headline: 'The problems could not be checked.',
    note: error.message,
  }
  const { tone, headline, note } = unknown ?? verdict
  const { problems = [], nextPageToken } = listing ?? {}
  const open = problems.filter((problem) => problem.acknowledgement === undefined)
  const known = problems.filter((problem) => problem.acknowledgement !== undefined)
  const shown = showsAll ? open : open.slice(0, shownMax)
  const lines = (some: readonly Problem[]): ComponentChildren =>
    some.length > 0 &&
    h(
      'ul',
      null,
      some.map((problem) => problemLine(problem, props)),
    )
  const more =
    shown.length < open.length
      ? h('button', { onClick: () => setShowsAll(true) }, `Show ${open.length - shown.length} more`)
      : nextPageToken && ['For the rest:', commandLine(schedctl('problems', [], { namespace }))]
  return h(
    'section',
    { class: `card attention ${tone}`, 'aria-label': 'What needs attention' },
    h(
      'header',
      null,
      icon(tone === 'good' ? 'check' : tone === '' ? 'info' : 'alert'),
      h('h2', null, headline),
      note && h('p', null, note),
    ),
    h('p', { class: 'unseen', role: 'status' }, `${plural(verdict.count, 'problem')} to look at`),
    lines(shown),
    more && h('footer', null, more),
    lines(known),
    verdict.others.length > 0 &&
      h('div', { class: 'elsewhere' }, otherNamespaces(verdict.others, props.route)),
  )
}

function problemLine(problem: Problem, props: PageProps): ComponentChildren {
  const { problemId, kind, title = '', subjectKind, detail, error, sinceTime, remedy } = problem
  const given = problem.acknowledgement
  const [label, to] = chooseDetailsLink(problem, props.route)
  const fix = renderFixButton(problem, props)
  const link = {
    class: 'button quiet',
    'aria-label': `${label}: ${title}`,
    href: linkTo(props.route, to),
  }
  const by = given?.actor === 'anonymous' ? '' : ` by ${given?.actor}`
  const isAhead = kind === 'PROBLEM_KIND_FORECAST_LATE'
  return h(
    'li',
    { key: problemId, class: given ? 'known' : severityToTone(problem.severity) },
    h(
      'div',
      { class: 'about' },
      h('strong', null, subjectKind === 'receiver' ? title : capitalized(title)),
      sinceTime && !isAhead && h('span', { class: 'note' }, ' began ', relativeTime(sinceTime)),
      given
        ? h(
            'div',
            { class: 'detail' },
            `Acknowledged${by}${given.note ? `: ${given.note}` : ''}. It returns `,
            relativeTime(given.until),
            given.endCount ? `, or at a count of ${count(given.endCount)}.` : '.',
          )
        : [
            h(
              'div',
              { class: 'detail' },
              [detail?.replace(/[^.!?]$/, '$&.'), remedy].filter(Boolean).join(' '),
            ),
            error && h('div', { class: 'words' }, longText(error)),
          ],
    ),
    h(
      'div',
      { class: 'actions' },
      fix,
      label !== '' && h('a', link, label),
      acknowledgement(problem, props),
    ),
  )
}

function otherNamespaces(summaries: readonly ProblemSummary[], route: Route): ComponentChildren {
  const name = ({ namespace = '' }: ProblemSummary): ComponentChildren =>
    h('a', { href: linkTo(route, { namespace, page: 'overview' }) }, namespace)
  const worst = ({ problemCount = 0, acknowledgedCount, severity, title }: ProblemSummary) =>
    problemCount === 0
      ? `${acknowledgedCount} acknowledged`
      : [pill(plural(problemCount, 'problem'), severityToTone(severity)), ' ', title]
  const waited = ({ delay }: ProblemSummary): string =>
    durationMs(delay) < 1_000 ? '–' : formatSpan(durationMs(delay))
  return table(summaries, { keyOf: (row) => row.namespace, none: '' }, [
    { title: 'Other namespaces', cell: name },
    { title: 'Worst problem', isLong: true, cell: worst },
    { title: 'Dead letters', isNumber: true, cell: (row) => count(row.deadLetterCount) },
    { title: 'Behind by', isNumber: true, cell: waited },
  ])
}
