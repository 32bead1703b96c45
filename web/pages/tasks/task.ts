// The page of one task: why it did or did not run, its timeline, its details and its actions.

import { type ComponentChildren, h } from 'preact'
import { useState } from 'preact/hooks'
import { countShownAttempts } from '#proto/fields'
import { get, path } from '#web/api/api'
import {
  card,
  details,
  errorAlert,
  absoluteTime,
  mainAndAside,
  page,
  pendingPage,
  pill,
  resourceLink,
} from '#web/controls/controls'
import { durationMs, formatSpan, targetText } from '#web/text/format'
import { usePageSubject } from '#web/browser/page-subject'
import { JsonButton } from '#web/controls/json-view'
import { useLive } from '#web/api/live'
import type { Task } from '#web/messages'
import { describeNewerFields } from '#web/resources/table-settings'
import { linkTo, type Route } from '#web/browser/route'
import { schedctl } from '#web/text/schedctl'
import type { PageProps } from '#web/api/session'
import { pairLines } from '#web/controls/form-input'
import { formatTaskTitle, taskTitle } from './parts/cells.ts'
import { listChildGroups, findActiveWait } from './parts/family.ts'
import { TaskActions } from './parts/task-actions.ts'
import { originalLink, taskCopiesLink } from './parts/rerun-links.ts'
import { renderRequest, timeline } from './parts/timeline.ts'
import { verdict } from './parts/verdict.ts'
import { NewTask } from './new-task-on-demand.ts'
import { Chain, loadChain } from './task-chain.ts'
import { Children } from './task-children.ts'
import { findUsableSignal } from './parts/signal-form.ts'
import { stepTimeline } from './steps.ts'
import { nameTaskState } from './parts/words.ts'

export function TaskPage({ route, session }: PageProps): ComponentChildren {
  const { namespace, id } = route
  const [original, setOriginal] = useState<Task>()
  const at = path`/v1/namespaces/${namespace}/tasks/${id}`
  const { value, error, reload } = useLive(at, 2_000, async (signal) => {
    const mayReadLog = session.mayCall('TaskService/GetTaskLog', namespace)
    const [{ task }, { attempts = [] }, { explanations = [] }, log] = await Promise.all([
      get<'GetTaskResponse'>(at, {}, signal),
      get<'ListAttemptsResponse'>(`${at}/attempts`, { view: 'VIEW_FULL' }, signal),
      get<'ExplainTaskResponse'>(`${at}:explain`, {}, signal),
      mayReadLog ? get<'GetTaskLogResponse'>(`${at}/log`, {}, signal) : undefined,
    ])
    const steps = await loadChain(namespace, task ?? {}, signal)
    // A job's first step may be running or have timed out, and none is stored then.
    const mayHaveSteps =
      task?.target?.worker && task.state !== 'TASK_STATE_COMPLETED' ? true : undefined
    const stored =
      (task?.steps ?? mayHaveSteps) &&
      (await get<'GetTaskStepsResponse'>(`${at}/steps`, { view: 'VIEW_FULL' }, signal))
    return {
      task: task ?? {},
      attempts,
      explanations,
      steps,
      jobSteps: stored?.steps,
      log: log?.lines ?? [],
    }
  })
  usePageSubject(value && formatTaskTitle(value.task))
  // If the task has been deleted, show "Not found" instead of its last known state.
  if (value === undefined) return pendingPage(error)
  const { task, attempts, explanations, steps, jobSteps, log } = value
  const mayChange = session.mayCall('TaskService/UpdateTask', namespace)
  const duplicate = (): void => setOriginal(task)
  const command = schedctl('task get', [id], { namespace, output: 'json' })
  const hasStarted = attempts.length > 0 || task.inFlightAttempt !== undefined
  const endsChain = steps?.at(-1)?.taskId === id
  // The children that the last step of a chain has waited for are the other steps.
  const showsChildren = endsChain ? task.started !== undefined : listChildGroups(task).length > 0
  const offersRetry = endsChain && !showsChildren
  return page(
    {
      title: [taskTitle(task), ' ', pill(nameTaskState(task))],
      back: { href: linkTo(route, { page: 'tasks' }), label: 'Tasks' },
      copy: id,
    },
    [
      h(JsonButton, { title: `Task ${id}`, message: task, command }),
      mayChange &&
        h(TaskActions, {
          key: at,
          usableSignal: findUsableSignal(task, explanations, jobSteps),
          route,
          session,
          task,
          after: reload,
          duplicate,
          codes: explanations.map(({ code = '' }) => code),
        }),
    ],
    errorAlert(error),
    verdict(route, task, explanations),
    mainAndAside(
      [
        steps && h(Chain, { route, session, steps, offersRetry, reload }),
        showsChildren && h(Children, { key: at, route, session, task }),
        jobSteps?.[0] && card('Steps', stepTimeline(route, task, jobSteps)),
        card('Timeline', timeline(task, attempts, mayChange, log)),
        !hasStarted && card('Request', renderRequest(task, mayChange)),
      ],
      [card('Details', renderDetails(task, route)), card('Retries and limits', renderLimits(task))],
    ),
    original && h(NewTask, { route, original, close: () => setOriginal(undefined) }),
  )
}

function renderDetails(task: Task, route: Route): ComponentChildren {
  const { scheduleId, endTime, expireTime, parent } = task
  const labels = pairLines(task.labels).map((label) => {
    const href = linkTo(route, { page: 'tasks', query: { labels: label } })
    return h('a', { class: 'label', href }, label)
  })
  // A failure handler has the name of its job, with a suffix.
  const job = task.target?.worker?.handler?.replace(/:failure$/, '')
  return details([
    ['Job', job && resourceLink(route, 'jobs', job)],
    ['Id', job && parent && task.taskId],
    ['Parent', parent && resourceLink(route, 'tasks', parent.taskId)],
    ['Name', parent?.name],
    ['Runs after', parent?.after?.join(', ')],
    ['Events', task.eventCount],
    ['Target', job ? '' : targetText(task.target)],
    ['Queue', resourceLink(route, 'queues', task.queue)],
    ['Schedule', scheduleId && resourceLink(route, 'schedules', scheduleId)],
    ['Created', absoluteTime(task.createTime)],
    [findActiveWait(task) ? 'Not before' : 'Due', absoluteTime(task.scheduleTime)],
    ['Ended', endTime && absoluteTime(endTime)],
    ['Deleted after', expireTime && absoluteTime(expireTime)],
    ['Copy of', originalLink(route, task)],
    ['Reruns', taskCopiesLink(route, task)],
    ['Labels', labels.length === 0 ? undefined : labels],
    ['Metadata', labelText(task.metadata ?? {})],
    ['Priority', task.priority],
    ['Concurrency key', task.concurrencyKey],
    ['Ordering key', task.orderingKey],
    ['Dedupe key', task.dedupe?.key],
    ['Idempotency key', task.renewedIdempotencyKey],
    ['In doubt', task.contentInDoubt && 'The receiver may have kept an earlier payload.'],
    ['Shard', task.shard],
  ])
}

function renderLimits(task: Task): ComponentChildren {
  const { minBackoff, maxBackoff, maxAge } = task.retryPolicy ?? {}
  const length = (text: string | undefined): string =>
    durationMs(text) > 0 ? formatSpan(durationMs(text)) : ''
  const isOnce = task.deliveryGuarantee === 'DELIVERY_GUARANTEE_AT_MOST_ONCE'
  return details([
    ['Attempts', attemptsText(task)],
    [
      'Backoff',
      minBackoff &&
        `${formatSpan(durationMs(minBackoff))} to ${formatSpan(durationMs(maxBackoff))}`,
    ],
    ['Retries for', length(maxAge)],
    ['Timeout', length(task.attemptTimeout)],
    ['Expires if late by', length(task.startDeadline)],
    ['Delivery', isOnce ? 'at most once' : 'at least once'],
    ...describeNewerFields('Task', task),
  ])
}

/** Formats the number of attempts. The maximum is omitted if only the task's age limits them. */
function attemptsText(task: Task): string {
  const { retryPolicy, redriveCount = 0, steps } = task
  const attemptCount = countShownAttempts(task)
  const { maxAttempts = 0 } = retryPolicy ?? {}
  if (steps && maxAttempts > 0) return `${attemptCount}, at most ${maxAttempts} for each step`
  const isRedriven = redriveCount > 0 && maxAttempts > 0
  if (isRedriven) return `${attemptCount}, at most ${maxAttempts} since the last manual retry`
  return maxAttempts > 0 ? `${attemptCount} of ${maxAttempts}` : `${attemptCount}`
}

function labelText(labels: Readonly<Record<string, string | undefined>>): string {
  return pairLines(labels).join(', ')
}
