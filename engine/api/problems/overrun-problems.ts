// Finds the entries of the problem list for jobs that outlast their timeout. Such a job works until
// the day on which it outlasts the wait too, and is started again beside itself (LEASE-11). If
// nobody has set its timeout, it never is, but one that hangs is held for a day (LEASE-12).

import type { Overrun } from '#engine/dispatch/workers/overrun-tally'
import { durationMs } from '#engine/kernel/wire-time'
import { idOf, limits } from '#machine'
import { describeDuration } from '../service/time-words.ts'
import { formatCount, formatNames, joinSentences, type Problem } from './problem.ts'
import { queueSubject } from './queue-problems.ts'
import type { ProblemInputs } from './scene.ts'
import type { QueueTotals } from './survey.ts'

/** A handler that has outlasted the default timeout by this much may hang, so somebody must look. */
const suspectAfterMs = 30 * 60_000

export function findOverruns(queue: QueueTotals, { view, nowMs }: ProblemInputs): Problem[] {
  const wasRaised = ({ handler, timeoutMs }: Overrun): boolean =>
    view
      .jobsNamed(queue.namespace, handler)
      .some((job) => (durationMs(job.declaration?.taskTemplate?.attemptTimeout) ?? 0) > timeoutMs)
  const isGrave = ({ neverOverlaps, waitMsMax = 0, sinceMs }: Overrun): boolean =>
    waitMsMax > limits.overrunMsMax && (neverOverlaps !== true || nowMs >= sinceMs + suspectAfterMs)
  const overruns = queue.overruns
    .filter((one) => one.waitMsMax !== undefined || !wasRaised(one))
    .sort(
      (a, b) =>
        Number(isGrave(b)) - Number(isGrave(a)) ||
        (b.waitMsMax ?? 0) - (a.waitMsMax ?? 0) ||
        a.sinceMs - b.sinceMs,
    )
  const [worst] = overruns
  if (worst === undefined) return []
  const runningCount = overruns.filter(({ waitMsMax }) => waitMsMax !== undefined).length
  const words = () => {
    const jobs = [...new Set(overruns.map(nameJob))]
    const verb = jobs.length === 1 ? 'outlasts its timeout' : 'outlast their timeouts'
    return {
      title: `${formatNames(jobs)} in queue ${queue.id} ${verb}`,
      detail: joinSentences(
        runningCount > 1 && `${formatCount(runningCount, 'handler')} are still running.`,
        describeTask(worst),
      ),
      remedy:
        "If the work needs longer, raise the job's timeout option, or a plain task's attempt " +
        'timeout. Restart the worker only if the handler hangs, since the work then begins again.',
      command: `task explain ${idOf(worst.key)}`,
    }
  }
  return [
    {
      ...queueSubject(queue, 'overrun'),
      kind: 'OVERRUN',
      severity: isGrave(worst) ? 'ERROR' : 'WARNING',
      count: Math.max(1, runningCount),
      sinceMs: Math.min(...overruns.map(({ sinceMs }) => sinceMs)),
      words,
    },
  ]
}

function nameJob({ handler, timeoutMs }: Overrun): string {
  return `${handler ? `job ${handler}` : 'a task'} (${describeDuration(timeoutMs)})`
}

function describeTask({ key, waitMsMax, neverOverlaps }: Overrun): string {
  const task = `Task ${idOf(key)}`
  if (waitMsMax === undefined) {
    const risk = neverOverlaps
      ? 'only because it never read its abort signal'
      : 'but a slower one would be started twice'
    return `${task} has succeeded all the same, ${risk}.`
  }
  const wait = describeDuration(waitMsMax)
  if (neverOverlaps)
    return `${task} is still running, and becomes a dead letter unless it ends within ${wait}.`
  return waitMsMax > limits.overrunMsMax
    ? `${task} has done so repeatedly, and its earlier handlers may still be running. Any ` +
        `further retry now waits up to ${wait}.`
    : `${task} is still running, and any retry starts beside it ${wait} after the timeout.`
}
