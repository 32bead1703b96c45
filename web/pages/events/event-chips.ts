// The toggle buttons (chips) that filter the events page. The table must list every event type of
// the API, so the compiler reports a new type that has not been assigned to a chip.

import type { Message } from '#web/messages'

type EventType = NonNullable<Message<'Event'>['type']>

/** An empty string means that no chip selects the event type. */
const chipByEventType: Readonly<Record<EventType, string>> = {
  EVENT_TYPE_TASK_FAILED: 'failed',
  EVENT_TYPE_TASK_EXPIRED: 'failed',
  EVENT_TYPE_LEASE_LOST: 'failed',
  EVENT_TYPE_DEAD_LETTERS_FULL: 'failed',
  EVENT_TYPE_TARGET_DISABLED: 'failed',
  EVENT_TYPE_TASK_RETRYING: 'retried',
  EVENT_TYPE_TASK_REDRIVEN: 'retried',
  EVENT_TYPE_TASK_OVERDUE: 'late',
  EVENT_TYPE_FORECAST_LATE: 'late',
  EVENT_TYPE_TASK_SKIPPED: 'skipped',
  EVENT_TYPE_TASK_CANCELLED: 'skipped',
  EVENT_TYPE_TASK_COMPLETED: 'completed',
  EVENT_TYPE_TASK_CREATED: 'created',
  EVENT_TYPE_SCHEDULE_CREATED: 'schedules',
  EVENT_TYPE_SCHEDULE_UPDATED: 'schedules',
  EVENT_TYPE_SCHEDULE_PAUSED: 'schedules',
  EVENT_TYPE_SCHEDULE_RESUMED: 'schedules',
  EVENT_TYPE_SCHEDULE_COMPLETED: 'schedules',
  EVENT_TYPE_SCHEDULE_DELETED: 'schedules',
  EVENT_TYPE_QUEUE_PAUSED: 'queues',
  EVENT_TYPE_QUEUE_RESUMED: 'queues',
  EVENT_TYPE_TASK_UPDATED: '',
  EVENT_TYPE_TASK_CLAIMED: '',
  EVENT_TYPE_TASK_STARTED: '',
  EVENT_TYPE_LEADER_CHANGED: '',
  EVENT_TYPE_NODE_UP: '',
  EVENT_TYPE_NODE_DOWN: '',
  EVENT_TYPE_CLOCK_SKEW: '',
  EVENT_TYPE_CLUSTER_PAUSED: '',
  EVENT_TYPE_CLUSTER_RESUMED: '',
  EVENT_TYPE_BACKUP_COMPLETED: '',
  EVENT_TYPE_BACKUP_FAILED: '',
  EVENT_TYPE_UNSPECIFIED: '',
}

export const eventChips: readonly string[] = [...new Set(Object.values(chipByEventType))].filter(
  Boolean,
)

export const typesOfChips = (chips: readonly string[]): string[] =>
  Object.entries(chipByEventType).flatMap(([type, chip]) => (chips.includes(chip) ? [type] : []))
