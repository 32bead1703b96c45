// Finds the entries of the problem list for jobs that outlast their timeout. Such a job works until
// the day on which it outlasts the wait too, and is started again beside itself (LEASE-11).

import type { Overrun } from '#engine/dispatch/workers/overrun-tally'
import { durationMs } from '#engine/kernel/wire-time'
import { idOf, limits } from '#machine'
import { describeDuration } from '../service/time-words.ts'
import { formatCount, formatNames, joinSentences, type Problem } from './problem.ts'
import { queueSubject } from './queue-problems.ts'
import type { ProblemInputs } from './scene.ts'
import type { QueueTotals } from './survey.ts'

export function findOverruns(queue: QueueTotals, { view }: ProblemInputs): Problem[] {
  const wasRaised = ({ handler, timeoutMs }: Overrun): boolean =>
    view
      .jobsNamed(queue.namespace, handler)
      .some((job) => (durationMs(job.declaration?.taskTemplate?.attemptTimeout) ?? 0) > timeoutMs)
  const overruns = queue.overruns
    .filter((one) => one.waitMsMax !== undefined || !wasRaised(one))
    .sort((a, b) => (b.waitMsMax ?? 0) - (a.waitMsMax ?? 0) || a.sinceMs - b.sinceMs)
  const [worst] = overruns
  if (worst === undefined) return []
  const isRepeated = (worst.waitMsMax ?? 0) > limits.overrunMsMax
  const runningCount = overruns.filter(({ waitMsMax }) => waitMsMax !== undefined).length
  const words = () => {
    const jobs = [...new Set(overruns.map(nameJob))]
    const verb = jobs.length === 1 ? 'outlasts its timeout' : 'outlast their timeouts'
    return {
      title: `${formatNames(jobs)} in queue ${queue.id} ${verb}`,
      detail: joinSentences(
        runningCount > 1 && `${formatCount(runningCount, 'handler')} are still running.`,
        describeTask(worst, isRepeated),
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
      severity: isRepeated ? 'ERROR' : 'WARNING',
      count: Math.max(1, runningCount),
      sinceMs: Math.min(...overruns.map(({ sinceMs }) => sinceMs)),
      words,
    },
  ]
}

function nameJob({ handler, timeoutMs }: Overrun): string {
  return `${handler ? `job ${handler}` : 'a task'} (${describeDuration(timeoutMs)})`
}

function describeTask({ key, waitMsMax }: Overrun, isRepeated: boolean): string {
  const task = `Task ${idOf(key)}`
  if (waitMsMax === undefined)
    return `${task} has succeeded all the same, but a slower one would be started twice.`
  const wait = describeDuration(waitMsMax)
  return isRepeated
    ? `${task} has done so repeatedly, and its earlier handlers may still be running. Any ` +
        `further retry now waits up to ${wait}.`
    : `${task} is still running, and any retry starts beside it ${wait} after the timeout.`
}
