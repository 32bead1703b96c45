// The rows of fields.ts for notification channels and rules.

import type { FieldTable } from './field-row.ts'
import { description, etag, id, labels, namespace, secret } from './standard-fields.ts'

const channelSecret = {
  ...secret,
  help: 'file with the URL, routing key or SMTP password; - for stdin',
}

// biome-ignore format: a row has a line for its option and one for its form
export const notificationRows = {
  NotificationChannel: {
    namespace,
    channelId: id,
    webhook: { label: 'Webhook' },
    slack: { label: 'Slack' },
    email: { label: 'Email' },
    pagerduty: { label: 'PagerDuty' },
    description,
    etag,
  },
  WebhookChannel: {
    url: { ...channelSecret, label: 'URL', file: 'url.txt' },
    signingSecret: {
      flag: '--signing-secret <name>', help: 'webhook: secret to sign with', empty: 'in update',
      label: 'Signing secret', hint: 'default',
    },
    credential: {
      flag: '--credential <name>', empty: 'in update',
      help: 'webhook: credential to authenticate with',
      label: 'Credential', hint: 'none',
    },
  },
  SlackChannel: {
    url: { ...channelSecret, label: 'URL of the incoming webhook', file: 'url.txt' },
  },
  EmailChannel: {
    relay: {
      flag: '--relay <host:port>', help: 'email: SMTP relay', isRequired: true,
      label: 'SMTP relay', hint: 'smtp.example.com:587',
    },
    security: {
      flag: '--security <mode>', help: 'email: starttls (default), tls or none', isRequired: true,
      label: 'Encryption', choices: { STARTTLS: 'STARTTLS', TLS: 'TLS', NONE: 'None' },
    },
    from: { flag: '--from <address>', help: 'email: sender', isRequired: true, label: 'From' },
    to: {
      flag: '--to <address>', help: 'email: recipient', syntax: 'words', isRequired: true,
      label: 'To',
    },
    username: {
      flag: '--username <name>', help: 'email: user to log in as', empty: 'in update',
      label: 'User',
    },
    password: { ...channelSecret, label: 'Password', file: 'password.txt', isRequired: false },
    caPem: {
      flag: '--ca <file>', empty: 'in update',
      help: "email: CA to trust instead of the system's (PEM)",
      label: 'CA to trust (PEM)', syntax: 'pem', file: 'ca.pem', section: 'advanced',
    },
  },
  PagerDutyChannel: {
    routingKey: { ...channelSecret, label: 'Integration key', file: 'key.txt' },
    url: {
      flag: '--events-url <url>', empty: 'in update',
      help: 'pagerduty: another endpoint of the Events API',
      label: 'Events URL', hint: "PagerDuty's own",
    },
  },

  NotificationRule: {
    namespace,
    ruleId: id,
    channels: {
      flag: '--channel <name>', help: 'channel to notify', syntax: 'words', isRequired: true,
      label: 'Channels',
    },
    queue: {
      flag: '--queue <name>', empty: 'in update',
      help: 'watch only this queue (default: the whole namespace)',
      label: 'Queue', hint: 'every queue',
    },
    deadLetters: { label: 'Dead letters', section: 'advanced' },
    failingReceivers: { label: 'Failing receivers', section: 'advanced' },
    lateTasks: { label: 'Late tasks', section: 'advanced' },
    pausedSchedules: { label: 'Paused schedules', section: 'advanced' },
    missedRuns: { label: 'Missed runs', section: 'advanced' },
    lowDisks: { label: 'Low disks', section: 'advanced' },
    failingBackups: { label: 'Failing backups', section: 'advanced' },
    problems: { label: 'Any problem', section: 'advanced' },
    fireAfter: {
      flag: '--fire-after <duration>',
      help: 'notify when a condition has held this long (default: 1m)',
      label: 'Alert after', hint: '1m', section: 'timing',
    },
    resolveAfter: {
      flag: '--resolve-after <duration>',
      help: 'resolve when it has been absent this long (default: 5m)',
      label: 'Resolve after', hint: '5m', section: 'timing',
    },
    groupInterval: {
      flag: '--group-interval <duration>',
      help: 'least time between messages about a growing alert (default: 5m)',
      label: 'Time between updates', hint: '5m', section: 'timing',
    },
    repeatInterval: {
      flag: '--repeat-interval <duration>',
      help: 'remind of an open alert this often (default: 0s, never)',
      label: 'Remind every', hint: 'never', section: 'timing',
    },
    disabled: {
      flag: '--disabled', help: 'stop watching, and close open alerts', helpOfNo: 'watch again',
      label: 'Turned off',
    },
    description: {
      ...description, help: 'text for every message, such as a runbook',
      label: 'Text for every message', hint: 'a link to the runbook',
    },
    labels: { ...labels, help: 'label', noForm: 'they serve to export and prune resource files' },
    severity: {
      flag: '--severity <level>', help: 'info, warning, error (default) or critical',
      label: 'Severity', isRequired: true,
    },
    etag,
  },
  DeadLettersCondition: {
    minCount: {
      flag: '--min-dead-letters <count>', help: 'dead letters in one queue (default: 1)',
      label: 'Dead letters in a queue', hint: '1',
    },
  },
  FailingReceiversCondition: {
    minFailures: {
      flag: '--min-failures <count>', help: 'failed attempts of a queue in a minute (default: 5)',
      label: 'Failures a minute', hint: '5',
    },
    minPercent: {
      flag: '--min-failure-percent <percent>',
      help: "their share of the queue's attempts (default: 50)",
      label: 'Percent of attempts', hint: '50',
    },
  },
  LateTasksCondition: {
    lateAfter: {
      flag: '--late-after <duration>',
      help: 'a task is late when it has been due this long (default: 5m)',
      label: 'A task is late after', hint: '5m',
    },
  },
  PausedSchedulesCondition: {
    includeManual: {
      flag: '--include-manual', help: 'include manual pauses', helpOfNo: 'only automatic pauses',
      label: 'Include manual pauses',
    },
  },
  MissedRunsCondition: {
    ignoreOverlap: {
      flag: '--ignore-overlap', help: 'runs skipped for overlap are not missed',
      helpOfNo: 'runs skipped for overlap count as missed',
      label: 'Ignore runs skipped for overlap',
    },
  },
  LowDisksCondition: {
    onlyFull: {
      flag: '--only-full-disks', help: 'a disk counts only when new work is refused',
      helpOfNo: 'every low disk counts', label: 'Only when new work is refused',
    },
  },
  FailingBackupsCondition: {
    minFailures: {
      flag: '--min-failed-backups <count>', help: 'failed backups in a row (default: 1)',
      label: 'Failed backups in a row', hint: '1',
    },
  },
  ProblemsCondition: {
    minSeverity: {
      flag: '--min-severity <level>', help: 'mildest problem: warning (default), error or critical',
      label: 'Mildest problem',
    },
    scope: {
      flag: '--problem-scope <scope>', label: 'Problems of',
      help: 'namespace, cluster (default: the namespace and the nodes) or all',
    },
  },
} satisfies Partial<FieldTable>
