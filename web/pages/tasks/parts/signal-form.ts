// The form with which an operator answers a job that waits for a signal, or has died without it.

import { path, post } from '#web/api/api'
import type { FormProps } from '#web/controls/form'
import type { Message, Task } from '#web/messages'
import { schedctl } from '#web/text/schedctl'

/** Returns the name of the signal that the job can use, or undefined if it can use none. */
export function findUsableSignal(
  { state, endTime, steps }: Task,
  explanations: readonly Message<'Explanation'>[],
  jobSteps: readonly Message<'JobStep'>[] = [],
): string | undefined {
  if (explanations.some(({ code }) => code === 'ACCEPTS_LATE_SIGNAL')) {
    const timedOut = jobSteps.filter((step) => step.state === 'STEP_STATE_TIMED_OUT')
    return timedOut.findLast(({ kind }) => kind === 'STEP_KIND_SIGNAL')?.name ?? ''
  }
  return !endTime || state === 'TASK_STATE_FAILED' ? steps?.awaitedSignal : undefined
}

export function signalForm(
  { namespace = '', taskId = '' }: Task,
  awaited: string,
): Omit<FormProps, 'close'> {
  return {
    title: 'Send signal',
    button: 'Send',
    intro: 'The value cannot be changed afterwards, and the job fails if it cannot read it.',
    fields: [
      { name: 'name', label: 'Name', isRequired: true },
      {
        name: 'value',
        label: 'Value as JSON',
        hint: 'what the job expects, such as {"by": "ada"}',
        isLong: true,
        isRequired: true,
      },
    ],
    initial: { name: awaited },
    command: ({ name = '', value }) =>
      schedctl('task signal', [taskId, name], { namespace, value }),
    async send({ name, value }, requestId) {
      const at = path`/v1/namespaces/${namespace}/tasks/${taskId}:signal`
      const request = { name, value, requestId }
      const { outcome, warnings = [] } = await post<'SignalTaskResponse'>(at, request)
      if (warnings.some(({ code }) => code === 'REDRIVE_NEEDED'))
        return 'Signal stored. Retry the task to deliver it.'
      if (outcome === 'SIGNAL_OUTCOME_DELIVERED') return 'Signal delivered.'
      throw new Error(
        outcome === 'SIGNAL_OUTCOME_REPEATED'
          ? 'The job already has this signal, and its first value stays.'
          : 'The signal is too late: the wait or the job has ended.',
      )
    },
  }
}
