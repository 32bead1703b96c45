// The actions next to a problem on the overview page: a button that fixes it, a link to details,
// and a button that acknowledges it.

import { type ComponentChildren, h } from 'preact'
import { invoke, patch, path, post } from '#web/api/api'
import { routeToWorkers } from '#web/browser/application-label'
import { resumeCluster } from '../cluster/pause.ts'
import { Action } from '#web/controls/controls'
import { FormButton, type Values } from '#web/controls/form'
import type { Route } from '#web/browser/route'
import { inputNowMs } from '#web/text/input-clock'
import { schedctl } from '#web/text/schedctl'
import type { PageProps } from '#web/api/session'
import { capitalized } from '#web/text/wording'
import { RetryQueue } from './retry-queue.ts'
import type { Problem } from '#web/problems/verdict'

const kindOf = ({ kind = 'PROBLEM_KIND_UNSPECIFIED' }: Problem): string =>
  kind.replace('PROBLEM_KIND_', '')

/**
 * Returns the label and destination of the link to a problem's details. The label is empty if no
 * page has details.
 */
export function chooseDetailsLink(
  problem: Problem,
  route: Route,
): readonly [string, Partial<Route>] {
  const { subjectKind, subject: id = '', queue = '' } = problem
  if (subjectKind === 'schedule') return ['See runs', { page: 'schedules', id }]
  switch (kindOf(problem)) {
    case 'DEAD_LETTERS':
    case 'ATTEMPTS_FAILING':
    case 'SCHEDULE_FAILING':
      return ['See causes', { page: 'failures', query: { queue, range: 'all' } }]
    case 'EXPIRED':
    case 'SKIPPED':
      return ['See tasks', { page: 'tasks', query: { queue, states: kindOf(problem) } }]
    case 'SCHEDULE_PAUSED':
      return ['See schedules', { page: 'schedules' }]
    case 'RECEIVER_DOWN':
    case 'TARGET_DISABLED':
      return ['See receiver', { page: 'receivers' }]
    case 'NO_WORKER':
    case 'WORKER_STUCK':
    case 'UNREADABLE':
      return ['See workers', { page: 'workers' }]
    case 'DEPLOY_WAITING':
      return ['See workers', routeToWorkers(id)]
    case 'FORECAST_LATE':
      return ['See forecast', { page: 'forecast', query: { queue } }]
    case 'CALENDAR_ENDING':
      return ['See calendars', { page: 'settings', id: 'calendars' }]
    case 'RULE_BROKEN':
      return ['See alerts', { page: 'alerts' }]
    case 'CLUSTER_DEGRADED':
      return ['See cluster', { page: 'cluster' }]
    default:
      return subjectKind === 'queue' ? ['See queue', { page: 'queues', id }] : ['', route]
  }
}

export function renderFixButton(
  problem: Problem,
  { route, session }: PageProps,
): ComponentChildren {
  const { namespace } = route
  const { subject: id = '', subjectKind: kind = '' } = problem
  const at = path`/v1/namespaces/${namespace}`
  switch (kindOf(problem)) {
    case 'CLUSTER_PAUSED':
      return resumeCluster(session)
    case 'DEAD_LETTERS':
      return (
        session.mayCall('QueueService/RedriveDeadLetters', namespace) &&
        h(RetryQueue, { route, problem })
      )
    case 'NAMESPACE_PAUSED': {
      const act = async (): Promise<string> => {
        await patch(at, { namespace: { paused: false }, updateMask: 'paused' })
        return 'Namespace resumed.'
      }
      const command = schedctl('ns update', [namespace], { noPaused: true })
      const mayResume = session.mayCall('NamespaceService/UpdateNamespace', namespace)
      return mayResume && h(Action, { label: 'Resume namespace', act, command })
    }
    case 'QUEUE_PAUSED':
    case 'SCHEDULE_PAUSED': {
      const isQueue = kindOf(problem) === 'QUEUE_PAUSED'
      // When many schedules are paused, they are reported as one problem of their queue, so there
      // is no single schedule to resume.
      if (!isQueue && kind === 'queue') return null
      const method = isQueue ? 'QueueService/ResumeQueue' : 'ScheduleService/ResumeSchedule'
      const act = invoke(at + path`/${`${kind}s`}/${id}:resume`, `${capitalized(kind)} resumed.`)
      const command = schedctl(`${kind} resume`, [id], { namespace })
      const name = `Resume ${kind} ${id}`
      return (
        session.mayCall(method, namespace) && h(Action, { label: 'Resume', name, act, command })
      )
    }
    default:
      return null
  }
}

const hourMs = 3_600_000
const spans = [
  ['1', '1 hour'],
  ['4', '4 hours'],
  ['24', '1 day'],
  ['168', '1 week'],
  ['720', '30 days'],
] as const

/** A button that acknowledges the problem, or that takes the acknowledgement back. */
export function acknowledgement(problem: Problem, { session }: PageProps): ComponentChildren {
  const { namespace, problemId = '', title = '' } = problem
  if (
    namespace === undefined ||
    !session.mayCall('NotificationService/AcknowledgeProblem', namespace)
  )
    return null
  const at = path`/v1/namespaces/${namespace}/problems`
  if (problem.acknowledgement !== undefined) {
    const act = async (): Promise<string> => {
      await post(`${at}:unacknowledge`, { problemId })
      return 'The problem counts again.'
    }
    const command = schedctl('unacknowledge', [problemId], { namespace })
    return h(Action, { label: 'Reopen', name: `Reopen: ${title}`, isQuiet: true, act, command })
  }
  const send = async ({ note, hours }: Values, requestId: string): Promise<string> => {
    const until = new Date(inputNowMs() + Number(hours) * hourMs).toISOString()
    await post(`${at}:acknowledge`, { problemId, note, until, requestId })
    return 'Problem acknowledged.'
  }
  return h(FormButton, {
    label: 'Acknowledge',
    name: `Acknowledge: ${title}`,
    isQuiet: true,
    form: {
      title: 'Acknowledge problem',
      subject: problemId,
      button: 'Acknowledge',
      intro: [
        h('strong', null, title),
        h('br', null),
        'It stops counting for everybody, and rules send nothing about it. It returns sooner if ' +
          'it gets worse, or ends and begins again.',
      ],
      fields: [
        { name: 'note', label: 'Note', api: 'note', hint: 'what is being done' },
        { name: 'hours', label: 'For', api: 'until', choices: spans },
      ],
      initial: { hours: '24' },
      command: ({ note, hours }) =>
        schedctl('acknowledge', [problemId], { namespace, note, for: `${hours}h` }),
      send,
    },
  })
}
