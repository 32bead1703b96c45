// The rows of fields.ts for namespaces, calendars and connections.

import type { FieldTable } from './field-row.ts'
import { description, etag, id, labels, namespace } from './standard-fields.ts'

function quota(flag: `--${string}`, what: string, label: string) {
  return { flag, help: `maximum ${what}`, label }
}

// biome-ignore format: a row has a line for its option and one for its form
export const settingsRows = {
  Namespace: {
    namespace: id,
    description,
    labels: { ...labels, noForm: 'the dashboard does not filter namespaces by label' },
    createQueuesOnUse: {
      flag: '--create-queues-on-use', help: 'create a queue on its first task',
      helpOfNo: 'refuse tasks of unknown queues',
      label: 'Create a queue with its first task',
    },
    paused: {
      flag: '--paused', help: 'stop starting tasks', helpOfNo: 'start tasks',
      label: 'Paused: no task starts',
    },
    quotas: { hint: 'no quota' },
    retention: {
      parts: {
        maxAge: { help: 'default retention of ended tasks' },
        maxCount: { notOffered: 'a count is usually set for each queue' },
      },
    },
    allowedHosts: {
      flag: '--allow-host <host>', help: 'restrict webhooks to hosts: *.example.com',
      label: 'Webhooks go only to', hint: 'any host', syntax: 'words',
    },
    etag,
  },
  NamespaceQuotas: {
    maxLiveTasks: quota('--max-tasks <count>', 'unfinished tasks', 'Unfinished tasks'),
    maxSchedules: quota('--max-schedules <count>', 'schedules', 'Schedules'),
    maxQueues: quota('--max-queues <count>', 'queues', 'Queues'),
    maxPayloadBytes: quota(
      '--max-payload-bytes <count>', 'payload bytes of all stored tasks', 'Bytes of payloads',
    ),
    maxWritesPerSecond:
      quota('--max-writes <per second>', 'writes per second', 'Writes per second'),
    maxDispatchesPerSecond:
      quota('--rate <per second>', 'attempts started per second', 'Starts per second'),
    maxConcurrentDispatches:
      quota('--concurrency <count>', 'attempts in flight', 'Tasks at a time'),
  },

  Calendar: {
    namespace,
    calendarId: id,
    description,
    days: {
      flag: '--day <YYYY-MM-DD[=name]>', help: 'a single day', syntax: 'days', addedBy: 'add-day',
      label: 'Days', hint: '2027-03-26 Good Friday',
    },
    annualDays: {
      flag: '--every-year <MM-DD>', help: 'a day of every year', syntax: 'words',
      addedBy: 'add-every-year',
      label: 'Every year', hint: '01-01, 12-25',
    },
    weekdays: {
      flag: '--weekday <name>', help: 'days of the week, for example sat,sun', syntax: 'weekdays',
      addedBy: 'add-weekday',
      label: 'Every week', hint: 'sat, sun',
    },
    ics: {
      flag: '--ics <file>', help: 'import the all-day events of an iCalendar file; - for stdin',
      label: 'Import an .ics file', syntax: 'ics', file: 'calendar.ics',
      note: 'Its all-day events replace the days that the calendar has.',
    },
    icsOnly: {
      flag: '--ics-only <text>',
      help: 'import only events whose name, description or category contains this text',
      label: 'Import only events containing', hint: 'public holiday',
    },
    icsExcept: {
      flag: '--ics-except <text>', help: 'skip events that contain this text',
      label: 'Skip events containing', hint: 'observance',
    },
    icsUrl: {
      flag: '--ics-url <url>', empty: 'in update',
      help: 'subscribe to an iCalendar file, read daily; update to "" to stop',
      label: 'Subscribe to', hint: 'https://example.com/holidays.ics',
      note: 'The cluster reads it every day.',
    },
    etag,
  },
  CalendarDay: { date: { byHand: '--day' }, name: { byHand: '--day' } },

  Connection: {
    namespace,
    connectionId: id,
    kind: {
      flag: '--kind <kind>', help: 'rabbitmq, nats, redis, kafka, sqs', isRequired: true,
      label: 'Broker',
      choices: { RABBITMQ: 'RabbitMQ', NATS: 'NATS', REDIS: 'Redis', KAFKA: 'Kafka', SQS: 'SQS' },
    },
    addresses: {
      flag: '--address <host:port>', help: 'broker address', syntax: 'words', isRequired: true,
      label: 'Addresses', hint: 'mq.internal:5672',
    },
    credential: {
      flag: '--credential <name>', help: 'credential to authenticate with', empty: 'in update',
      label: 'Credential', hint: 'none',
    },
    tls: {
      flag: '--tls', help: 'connect with TLS', helpOfNo: 'connect without TLS',
      label: 'Connect with TLS',
    },
    options: {
      flag: '--option <name=value>', help: 'broker option, for example vhost=/billing',
      label: 'Options', hint: 'vhost=/billing', syntax: 'longMap', section: 'advanced',
      note: 'One per line: vhost (RabbitMQ), domain (NATS), db (Redis), mechanism (Kafka), ca.',
    },
    description,
    etag,
  },
} satisfies Partial<FieldTable>
