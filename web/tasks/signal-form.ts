// The form with which an operator answers a job that waits for a signal.

import { path, post } from '../api.ts'
import type { FormProps } from '../form.ts'
import type { Task } from '../messages.ts'
import { schedctl } from '../schedctl.ts'

export function signalForm({ namespace = '', taskId = '', steps }: Task): Omit<FormProps, 'close'> {
  return {
    title: 'Send signal',
    button: 'Send',
    intro: 'The value cannot be changed afterwards, and the job fails if it cannot read it.',
    fields: [
      { name: 'name', label: 'Name', isRequired: true },
      {
        name: 'value',
        label: 'Value as JSON',
        hint: 'true, or {"by": "ada"}',
        isLong: true,
        isRequired: true,
      },
    ],
    initial: { name: steps?.awaitedSignal ?? '' },
    command: ({ name = '', value }) =>
      schedctl('task signal', [taskId, name], { namespace, value }),
    async send({ name, value }, requestId) {
      const at = path`/v1/namespaces/${namespace}/tasks/${taskId}:signal`
      const { outcome } = await post<'SignalTaskResponse'>(at, { name, value, requestId })
      if (outcome === 'SIGNAL_OUTCOME_DELIVERED') return 'Signal delivered.'
      throw new Error(
        outcome === 'SIGNAL_OUTCOME_REPEATED'
          ? 'The job already has this signal, and its first value stays.'
          : 'The signal is too late: the wait or the job has ended.',
      )
    },
  }
}
