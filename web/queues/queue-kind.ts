// The settings of a queue.

import type { Message } from '../messages.ts'
import type { Kind } from '../resources/kind.ts'
import { settingAt, tableSettings } from '../resources/table-settings.ts'

export type Queue = Message<'Queue'>

const titles = {
  retries: 'Retries, for tasks that set none',
  retention: 'Retention',
  about: 'Labels and pace',
}

const settings = tableSettings('Queue', { titles }).filter(({ label }) => label)

/** What the page of a queue offers to change in place. */
export const limits = {
  rate: settingAt(settings, 'rateLimit.maxDispatchesPerSecond'),
  concurrency: settingAt(settings, 'rateLimit.maxConcurrentDispatches'),
  keyRate: settingAt(settings, 'defaultKeyLimit.maxDispatchesPerSecond'),
  keyConcurrency: settingAt(settings, 'defaultKeyLimit.maxConcurrentDispatches'),
  tasks: settingAt(settings, 'maxTasks'),
  overdue: settingAt(settings, 'overdueAfter'),
}

export const queueKind: Kind<Queue> = {
  noun: 'queue',
  command: 'queue',
  field: 'queue',
  idField: 'queueId',
  collection: 'queues',
  changedBy: 'QueueService/UpdateQueue',
  settings,
}
