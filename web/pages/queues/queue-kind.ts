// Describes queues to the dashboard's generic resource forms.

import { resources } from '#proto/fields'
import type { Message } from '#web/messages'
import type { Kind } from '#web/resources/kind'
import { formSettings, settingAt } from '#web/resources/table-settings'

export type Queue = Message<'Queue'>

const titles = {
  retries: 'Retries, for tasks that set none',
  retention: 'Retention',
  about: 'Labels and pace',
}

const settings = formSettings('Queue', { titles })

/** The limits that can be edited in place on a queue's page. */
export const limits = {
  rate: settingAt(settings, 'rateLimit.maxDispatchesPerSecond'),
  concurrency: settingAt(settings, 'rateLimit.maxConcurrentDispatches'),
  keyRate: settingAt(settings, 'defaultKeyLimit.maxDispatchesPerSecond'),
  keyConcurrency: settingAt(settings, 'defaultKeyLimit.maxConcurrentDispatches'),
  tasks: settingAt(settings, 'maxTasks'),
  overdue: settingAt(settings, 'overdueAfter'),
}

export const queueKind: Kind<Queue> = { ...resources.Queue, settings }
