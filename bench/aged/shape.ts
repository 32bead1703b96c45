// Describes what an aged store contains. Its times are fixed, so that it can be reused on any day.
// A run moves its clocks to shortly before the store's midnight (shifted-clock.ts).

export interface StoreShape {
  /** Webhooks of the last week. Three quarters have ended, and the others wait for months. */
  readonly history: number
  /** The tasks and daily schedules that are due at midnight. They lie among the other tasks. */
  readonly midnight: number
  /** Jobs that have become due in the last day. Each customer key has twenty of them. */
  readonly backlog: number
  /** If set, those jobs are all due at midnight instead, and every other one has no key. */
  readonly isCampaign?: boolean
}

export const shardCount = 16
export const dayMs = 86_400_000
export const midnightMs: number = Date.UTC(2040, 0, 1)
/** The store's last change was at this time. Finished tasks expire steadily from then on. */
export const stoppedMs: number = midnightMs - 150_000
export const webhookQueues = ['mail', 'billing', 'sync', 'reports'] as const
export const backlogQueue = 'imports'
export const backlogHandler = 'import'
