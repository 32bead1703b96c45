// The banner at the top of a task's page, which explains why the task did or did not run.

import { countShownAttempts } from '#proto/fields'
import { type ComponentChildren, h } from 'preact'
import { callout, relativeTime } from '#web/controls/controls'
import { skipText, formatSpan, formatEnum } from '#web/text/format'
import type { Message, Task } from '#web/messages'
import { linkTo, type Route } from '#web/browser/route'
import { dateTime } from '#web/text/zone'
import { plainMessage } from '#web/api/plain-message'
import { progressText } from './attempt-log.ts'
import { hasFailedWaiting, hasRun, findActiveWait, waitText } from './family.ts'
import { sentence, nameTaskState } from './words.ts'
import { plural } from '#web/text/wording'

type Explanation = Message<'Explanation'>

interface Verdict {
  readonly tone: string
  readonly headline: ComponentChildren
  readonly reasons: readonly string[]
}

/** The codes of explanations that say what a retry would do. */
const repairCodes = new Set([
  'SUPERSEDED',
  'CALLER_MOVED_ON',
  'MAY_HAVE_COMPENSATED',
  'CALLER_COMPENSATED',
  'CALL_CANCELLED',
  'OUTCOME_FORGOTTEN',
  'FAILURE_STAYS',
  'REDRIVE_NEEDED',
  'ACCEPTS_LATE_SIGNAL',
])

export function verdict(
  route: Route,
  task: Task,
  explanations: readonly Explanation[],
): ComponentChildren {
  const others = explanations.filter(({ code = '' }) => !repairCodes.has(code))
  const { tone, headline, reasons } = explainTaskState(task, others)
  const repeats = explanations.filter(
    ({ code = '' }) => code === 'LATE_SUCCESS' || repairCodes.has(code),
  )
  const lines = [...reasons, ...repeats.map(({ message }) => plainMessage(message))]
    .filter(Boolean)
    .map((text) => h('p', null, sentence(inDisplayZone(text))))
  const text = h('div', { class: 'verdict' }, h('strong', null, headline), lines)
  return callout(tone, text, renderRemedyLink(route, task, explanations))
}

/** Converts the UTC times in a message from the server to the display time zone. */
export function inDisplayZone(message: string): string {
  return message.replaceAll(/\d{4}-\d\d-\d\dT[\d:.]+Z/g, (time) =>
    Number.isNaN(Date.parse(time)) ? time : dateTime(time),
  )
}

/** Matches the codes of explanations that the page's timeline and details already cover. */
const redundantCodes =
  /^(?:CREATED|ATTEMPT|LATE_SUCCESS|REDRIVEN|NOT_DUE|RETRY_BACKOFF|MAX_AGE|START_DEADLINE)/

function explainTaskState(task: Task, explanations: readonly Explanation[]): Verdict {
  if (findActiveWait(task) || hasFailedWaiting(task)) return explainWait(task, explanations)
  const { attemptCount = 0, nextAttemptTime, endTime } = task
  const error = task.lastError?.message ?? ''
  const waits = explanations.filter(({ code = '' }) => !redundantCodes.test(code))
  const reasons = waits.map(({ message = '' }) => message)
  const isPaused = waits.some(({ code = '' }) => code.endsWith('_PAUSED'))
  const lastSleep = describeLastSleep(task)
  if (lastSleep) return { tone: isPaused ? 'warn' : 'busy', headline: lastSleep, reasons }
  switch (nameTaskState(task)) {
    case 'pending': {
      const headline = [
        'Has not run: it is not due yet. It is due ',
        relativeTime(nextAttemptTime),
        '.',
      ]
      return { tone: isPaused ? 'warn' : 'busy', headline, reasons }
    }
    case 'ready': {
      const headline = ['Was due ', relativeTime(nextAttemptTime), ', and has to wait.']
      return { tone: 'warn', headline, reasons: [...reasons, error && `last error: ${error}`] }
    }
    case 'waiting': {
      const jobs = plural(task.steps?.callingCount ?? 0, 'job')
      const { awaitedSignal, signalTimeoutTime } = task.steps ?? {}
      const headline = awaitedSignal
        ? [
            `Waits for the signal "${awaitedSignal}", and gives up `,
            relativeTime(signalTimeoutTime),
            '.',
          ]
        : `Waits for ${jobs} that it has called.`
      return { tone: isPaused ? 'warn' : 'busy', headline, reasons }
    }
    case 'sleeping':
    case 'snoozed': {
      const headline = [
        `Is ${nameTaskState(task)}, and continues `,
        relativeTime(nextAttemptTime),
        '.',
      ]
      return { tone: isPaused ? 'warn' : 'busy', headline, reasons }
    }
    case 'retrying': {
      const what = error === '' ? 'Was put off.' : `Attempt ${attemptCount} failed.`
      const headline = [what, ' The next attempt is due ', relativeTime(nextAttemptTime), '.']
      return { tone: 'warn', headline, reasons: [error, ...reasons] }
    }
    case 'claimed':
    case 'running': {
      const { grantTime, deadlineTime } = task.inFlightAttempt ?? {}
      if (explanations.some(({ code }) => code === 'OVERRUN')) {
        const fact = `Attempt ${attemptCount} has timed out, but its handler is still running.`
        const headline = [
          fact,
          ' The task stops waiting for it ',
          relativeTime(deadlineTime),
          ' at the earliest.',
        ]
        return { tone: 'warn', headline, reasons: [progressText(task.inFlightAttempt ?? {})] }
      }
      const began = [`Attempt ${attemptCount} is running. It began `, relativeTime(grantTime)]
      const headline = [began, ' and times out ', relativeTime(deadlineTime), '.']
      return { tone: 'busy', headline, reasons: [progressText(task.inFlightAttempt ?? {})] }
    }
    case 'completed': {
      const which = attemptCount > 1 ? `, with attempt ${attemptCount}` : ''
      return {
        tone: 'good',
        headline: ['Succeeded ', relativeTime(endTime), `${which}.`],
        reasons: [],
      }
    }
    default:
      return explainUnsuccessfulEnd(task, reasons.at(-1) ?? '')
  }
}

/**
 * Describes a job that has begun a sleep while older steps still wait. Those have usually lost a
 * race, so the handler will run when they end, but only to sleep on.
 */
function describeLastSleep(task: Task): ComponentChildren {
  const {
    sleepingCount = 0,
    callingCount = 0,
    signalCount = 0,
    lastName,
    sleepEndTime,
  } = task.steps ?? {}
  const isWaiting = /^(?:sleeping|waiting)$/.test(nameTaskState(task))
  if (!isWaiting || !sleepEndTime || sleepingCount + callingCount + signalCount < 2)
    return undefined
  return [`Is sleeping in its step "${lastName}", which ends `, relativeTime(sleepEndTime), '.']
}

/** Explains a task that is waiting for other tasks, or that has failed because of them. */
function explainWait(task: Task, explanations: readonly Explanation[]): Verdict {
  const own = hasRun(task) ? 'Its own attempt succeeded' : 'Has not run'
  const wait = findActiveWait(task)
  const told = explanations.filter(({ code = '' }) => /^AWAIT|^NOT_SEALED|_PAUSED$/.test(code))
  const reasons = told.map(({ message = '' }) => message)
  if (wait === undefined) {
    const why = endTexts[formatEnum(task.endReason, 'END_REASON')]
    const headline = [`${own}. It failed `, relativeTime(task.endTime), `: ${why}.`]
    // The error has the counts and the first error of the innermost group that has failed.
    return { tone: 'bad', headline, reasons: [task.lastError?.message ?? '', ...reasons] }
  }
  const headline = [
    `${own}. It ${waitText(task)}, and stops waiting `,
    relativeTime(wait.deadlineTime),
    '.',
  ]
  if (!wait.sealed && !wait.unfinishedCount) {
    const advice =
      'if the program that adds its children has failed, run it again with the same id. ' +
      '"Run now" goes on with the children that are here'
    return { tone: 'warn', headline, reasons: [...reasons, advice] }
  }
  const isTroubled = told.some(({ code = '' }) => /_FAILED$|_PAUSED$|_HELD$/.test(code))
  return { tone: isTroubled ? 'warn' : 'busy', headline, reasons }
}

/** Explains a task that has ended without success. */
function explainUnsuccessfulEnd(task: Task, explanation: string): Verdict {
  const { attemptCount = 0, endTime, startDeadline = '0s' } = task
  const error = task.lastError?.message ?? ''
  const reason = formatEnum(task.endReason, 'END_REASON')
  const why = endTexts[reason] ?? reason
  switch (formatEnum(task.state, 'TASK_STATE')) {
    case 'failed': {
      const headline = [
        'Failed ',
        relativeTime(endTime),
        ` after ${plural(attemptCount, 'attempt')}.`,
      ]
      return { tone: 'bad', headline, reasons: [error, why] }
    }
    case 'skipped': {
      const headline = 'Did not run: it was skipped.'
      return { tone: 'warn', headline, reasons: [skipText(task.skipReason)] }
    }
    case 'expired': {
      const limit = formatSpan(Number.parseFloat(startDeadline) * 1_000)
      const headline = `Did not run: it could not start within ${limit} of its time.`
      return { tone: 'warn', headline, reasons: [error] }
    }
    default: {
      // The reason that the user gave for cancelling is available only in the explanation's text.
      const given = /^[^:]*: (.*)/s.exec(explanation)?.[1]
      const hasRun = countShownAttempts(task) > 0
      const what = hasRun ? 'Was cancelled ' : 'Did not run: it was cancelled '
      const reasons = [why, given === undefined ? '' : `reason: ${given}`]
      return { tone: '', headline: [what, relativeTime(endTime), '.'], reasons }
    }
  }
}

const endTexts: Readonly<Record<string, string>> = {
  'max attempts': 'it has used all attempts of its retry policy',
  'max age': 'it has reached the age at which its retry policy gives up',
  'permanent error': 'this error is not retried',
  'target disabled': 'its URL is disabled',
  'outcome unknown': 'the request may have arrived, and the task may run only once',
  'lease lost': 'the node or worker that ran it was lost too often',
  'cancelled by request': '',
  replaced: 'a later task took its place',
  'schedule deleted': 'its schedule was deleted',
  'dependency failed': 'tasks that it waited for did not succeed',
  'wait timeout': 'its wait for other tasks timed out',
  'parent cancelled': 'its parent, or a task above that, was cancelled',
}

/** Renders a link to the page where the user can fix whatever is blocking the task. */
function renderRemedyLink(
  route: Route,
  task: Task,
  all: readonly Explanation[],
): ComponentChildren {
  const codes = [...all.map(({ code }) => code), task.endReason].join(' ')
  const link = (label: string, to: Partial<Route>): ComponentChildren =>
    h('a', { class: 'button', href: linkTo(route, to) }, label)
  if (codes.includes('CLUSTER_PAUSED')) return link('Open the cluster', { page: 'cluster' })
  if (/\b(?:QUEUE|KEY)_/.test(codes)) {
    return link('Open the queue', { page: 'queues', id: task.queue ?? '' })
  }
  if (codes.includes('AWAITED_HELD')) return link('See the queues', { page: 'queues' })
  if (codes.includes('NO_WORKER')) return link('See the workers', { page: 'workers' })
  if (/\bHOST_|CIRCUIT_OPEN|END_REASON_TARGET_DISABLED/.test(codes)) {
    return link('See the receivers', { page: 'receivers' })
  }
  const { taskId: id = '', after } = task.parent ?? {}
  return after && codes.includes('AWAIT') ? link('Open its group', { page: 'tasks', id }) : null
}
