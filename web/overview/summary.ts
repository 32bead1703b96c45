// The top of the overview: one sentence, then each problem with its remedy.

import { type ComponentChildren, h } from 'preact'
import { useState } from 'preact/hooks'
import { invoke, patch, path } from '../api.ts'
import { resumeCluster } from '../cluster/pause.ts'
import { Action, icon, loading, longText, when } from '../controls.ts'
import { RetryGroup } from '../failures/group.ts'
import { linkTo } from '../route.ts'
import { schedctl } from '../schedctl.ts'
import type { PageProps } from '../session.ts'
import { capitalized, plural } from '../wording.ts'
import { type Fix, type Problem, problemsOf, sentenceOf } from './problems.ts'
import type { Reading } from './signals.ts'

/** More than these are behind a button. */
const shownMax = 6

export function Summary(props: PageProps & { readonly reading: Reading }): ComponentChildren {
  const { signals, isComplete, failed } = props.reading
  const [showsAll, setShowsAll] = useState(false)
  const problems = problemsOf(signals)
  const [first] = failed
  if (first !== undefined) {
    const parts = new Intl.ListFormat('en-GB').format(failed.map(([part]) => part))
    problems.push({
      tone: 'warn',
      title: `${parts} could not be checked`,
      detail: first[1].message,
    })
  }
  if (problems.length === 0 && !isComplete) return h('section', { class: 'card' }, loading())
  const tone = problems[0]?.tone ?? 'good'
  const sentence = tone === 'good' ? 'Everything is fine.' : sentenceOf(problems)
  const shown = showsAll ? problems : problems.slice(0, shownMax)
  const more = h('button', { onClick: () => setShowsAll(true) }, `Show all ${problems.length}`)
  return h(
    'section',
    { class: `card attention ${tone}`, 'aria-label': 'What needs attention' },
    h(
      'header',
      null,
      icon(tone === 'good' ? 'check' : 'alert'),
      h('h2', null, sentence),
      tone === 'good' && h('p', null, 'Nothing is failing or late, and there are no dead letters.'),
    ),
    // Without the sentence's numbers, which would be read out at every poll.
    h('p', { class: 'unseen', role: 'status' }, `${plural(problems.length, 'problem')} to look at`),
    shown.length > 0 &&
      h(
        'ul',
        null,
        shown.map((problem) => problemLine(problem, props)),
      ),
    shown.length < problems.length && h('footer', null, more),
    !isComplete && loading(),
  )
}

function problemLine(problem: Problem, props: PageProps): ComponentChildren {
  const { tone, title, detail, since, to, fix } = problem
  const more = { class: 'button quiet', 'aria-label': `Details: ${title}` }
  // The numbers in a title change, which must not close a dialog of this line.
  const group = fix?.type === 'retry' ? [fix.group.kind, fix.group.httpStatus] : []
  return h(
    'li',
    { key: JSON.stringify([to, group, fix?.type ?? title]), class: tone },
    h(
      'div',
      { class: 'about' },
      h('strong', null, to?.page === 'receivers' ? title : capitalized(title)),
      since && h('span', { class: 'note' }, ' began ', when(since)),
      h('div', { class: 'detail' }, longText(detail)),
    ),
    h(
      'div',
      { class: 'actions' },
      fix && fixOf(fix, props),
      to && h('a', { ...more, href: linkTo(props.route, to) }, 'Details'),
    ),
  )
}

function fixOf(fix: Fix, { route, session }: PageProps): ComponentChildren {
  const { namespace } = route
  const at = path`/v1/namespaces/${namespace}`
  switch (fix.type) {
    case 'resumeCluster':
      return resumeCluster(session)
    case 'retry':
      return (
        session.mayCall('QueueService/RedriveDeadLetters', namespace) &&
        h(RetryGroup, { route, group: fix.group })
      )
    case 'resumeNamespace': {
      const act = async (): Promise<string> => {
        await patch(at, { namespace: { paused: false }, updateMask: 'paused' })
        return 'Namespace resumed.'
      }
      const command = schedctl('ns update', [namespace], { noPaused: true })
      const mayResume = session.mayCall('NamespaceService/UpdateNamespace', namespace)
      return mayResume && h(Action, { label: 'Resume namespace', act, command })
    }
    default: {
      const isQueue = fix.type === 'resumeQueue'
      const kind = isQueue ? 'queue' : 'schedule'
      const method = isQueue ? 'QueueService/ResumeQueue' : 'ScheduleService/ResumeSchedule'
      const act = invoke(
        at + path`/${`${kind}s`}/${fix.id}:resume`,
        `${capitalized(kind)} resumed.`,
      )
      const command = schedctl(`${kind} resume`, [fix.id], { namespace })
      const name = `Resume ${kind} ${fix.id}`
      return (
        session.mayCall(method, namespace) && h(Action, { label: 'Resume', name, act, command })
      )
    }
  }
}
