// A notification, and its wording for people. The object is also the body of a webhook channel.

import type { Condition, Severity, Subject } from '#engine/catalog/notification-records'

export interface Notification {
  /** The same for every try of one message. */
  readonly id: string
  /** The same for all messages about one condition of one rule. */
  readonly alertKey: string
  readonly status: 'firing' | 'resolved'
  /** Of a resolved alert. `closed`: nobody knows whether the condition still holds. */
  readonly resolution?: 'cleared' | 'closed'
  readonly condition: Lowercase<Condition> | 'test'
  readonly severity: Severity
  readonly cluster: string
  readonly namespace: string
  readonly rule: string
  /** '': the whole namespace. */
  readonly queue: string
  readonly description: string
  readonly startTime: string
  readonly endTime?: string
  readonly subjectCount: number
  readonly subjects: readonly Subject[]
}

/** `error` never contains a secret. A mail may be delivered although some recipient is refused. */
export interface SendResult {
  readonly isDelivered: boolean
  readonly error: string
  readonly retryAfterMs?: number
  /** The refusal will recur until somebody changes something. */
  readonly isLasting?: boolean
  /** Of a mail that only some recipients put off: those who have it by now. */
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
} as const

/** One line of names that the API has validated, and therefore fit for a mail header. */
export function titleOf(notification: Notification): string {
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

/** Plain text, to follow the title. */
export function bodyOf(notification: Notification): string {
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

/** Text from users or remote servers as one line of bounded length. */
export function oneLine(text: string, charsMax: number): string {
  const line = text.replaceAll(/[\p{Cc}\s]+/gu, ' ').trim()
  return (line.length <= charsMax ? line : `${line.slice(0, charsMax - 1)}…`).toWellFormed()
}

/** A server's refusal may quote what it was sent. */
export function redacted(text: string, secrets: readonly string[]): string {
  return secrets.reduce((rest, secret) => (secret ? rest.replaceAll(secret, '***') : rest), text)
}
