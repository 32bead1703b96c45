// Defines a notification about an alert, and formats it as a title and a text. The object itself is
// also the JSON body that a webhook channel receives.

import type { Condition, Severity, Subject } from '#engine/catalog/notification-records'

export interface Notification {
  /** The id of the message. It stays the same when sending is retried. */
  readonly id: string
  /** The id of the alert. All messages about one condition of one rule share it. */
  readonly alertKey: string
  readonly status: 'firing' | 'resolved'
  /**
   * How a resolved alert ended. `closed` means that its rule was changed, disabled or deleted, so
   * the condition may still hold.
   */
  readonly resolution?: 'cleared' | 'closed'
  readonly condition: Lowercase<Condition> | 'test'
  readonly severity: Severity
  readonly cluster: string
  readonly namespace: string
  readonly rule: string
  /** The queue that the rule watches, or '' for the whole namespace. */
  readonly queue: string
  readonly description: string
  readonly startTime: string
  readonly endTime?: string
  readonly subjectCount: number
  readonly subjects: readonly Subject[]
}

export interface SendOptions {
  readonly timeoutMs: number
  /** The timeout for email channels. It defaults to `timeoutMs`. */
  readonly mailTimeoutMs?: number
  /** The recipients who already received this email in an earlier attempt. */
  readonly reached?: readonly string[]
}

/**
 * The result of sending a notification. `error` never contains a secret. A mail can count as
 * delivered and still have an error, if some of its recipients were refused.
 */
export interface SendResult {
  readonly isDelivered: boolean
  readonly error: string
  readonly retryAfterMs?: number
  /**
   * True if the failure is permanent, so that retrying will not help until someone fixes the cause.
   */
  readonly isLasting?: boolean
  /** The recipients that already have a mail, if the relay deferred only some of the others. */
  readonly reached?: readonly string[]
}

export const delivered: SendResult = { isDelivered: true, error: '' }
export const failed = (error: string): SendResult => ({ isDelivered: false, error })

const wording = {
  dead_letters: { noun: 'queue', title: 'dead letters', command: 'dlq list' },
  failing_receivers: { noun: 'queue', title: 'failing receivers', command: 'queue list' },
  late_tasks: { noun: 'queue', title: 'late tasks', command: 'queue list' },
  paused_schedules: {
    noun: 'schedule',
    title: 'paused schedules',
    command: 'schedule list --state paused',
  },
  missed_runs: { noun: 'schedule', title: 'missed runs', command: 'problems' },
  low_disks: { noun: 'node', title: 'low disk space', command: 'problems' },
  failing_backups: { noun: 'check', title: 'failing backups', command: 'problems' },
  problems: { noun: 'problem', title: 'attention needed', command: 'problems' },
} as const

/**
 * Formats the title. It is one line and contains only names that the API has validated, so it is
 * safe in a mail header.
 */
export function formatTitle(notification: Notification): string {
  const { condition, cluster, namespace, subjectCount, subjects } = notification
  const place = `(namespace ${namespace}, cluster ${cluster})`
  if (condition === 'test') return `[TEST] A sample notification from schedd ${place}`
  const { noun, title } = wording[condition]
  const status = notification.resolution === 'closed' ? 'closed' : notification.status
  const nouns = [...new Set(subjects.map(({ kind }) => kind ?? noun))].sort()
  const several = `${subjectCount} ${nouns.map((one) => `${one}s`).join(' and ') || `${noun}s`}`
  const which = subjectCount === 1 ? `${nouns[0] ?? noun} ${subjects[0]?.id}` : several
  return `[${status.toUpperCase()}] ${title}: ${which} ${place}`
}

/** Formats the plain text that follows the title. */
export function formatBody(notification: Notification): string {
  const { condition, namespace, rule, severity, subjects, subjectCount, resolution } = notification
  if (condition === 'test') return notification.description
  const { noun, command } = wording[condition]
  const unnamed = subjectCount - subjects.length
  const until = notification.endTime === undefined ? '' : ` until ${notification.endTime}`
  const lines = [
    resolution === 'cleared' && 'This is over. The last report was:',
    resolution === 'closed' &&
      'The rule was changed, disabled or deleted, so this may not be over. The last report was:',
    ...subjects.map(({ id, detail, kind }) => `- ${kind ?? noun} ${id}: ${detail}`),
    unnamed > 0 && `- and ${unnamed} more`,
    notification.description,
    `Rule ${rule}, severity ${severity}, firing from ${notification.startTime}${until}`,
    resolution === undefined && `Details: schedctl -n ${namespace} ${command}`,
  ]
  return lines.filter(Boolean).join('\n')
}

/** Turns text from users or remote servers into one line of bounded length. */
export function toSingleLine(text: string, charsMax: number): string {
  const line = text.replaceAll(/[\p{Cc}\s]+/gu, ' ').trim()
  return (line.length <= charsMax ? line : `${line.slice(0, charsMax - 1)}…`).toWellFormed()
}

/**
 * Replaces each secret in the text with asterisks. A server's error message may quote what it was
 * sent.
 */
export function redactSecrets(text: string, secrets: readonly string[]): string {
  return secrets.reduce((rest, secret) => (secret ? rest.replaceAll(secret, '***') : rest), text)
}
