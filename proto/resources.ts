// The resources that have the standard methods of the API, and the names that each goes by.
// The SDK, schedctl and the dashboard build their create, get, list, update and delete from this.
//
// A resource's key is the name of its message. Its methods are named after that message:
// CreateCalendar, GetCalendar, ListCalendars, UpdateCalendar and DeleteCalendar.

export interface ResourceNames {
  /** What users call it. */
  readonly noun: string
  /** Its command in schedctl. */
  readonly command: string
  /** The field of requests and responses that holds one resource. */
  readonly field: string
  readonly idField: string
  /** The field of a list's response that holds the resources. */
  readonly listField: string
  /** The last part of its REST path. */
  readonly collection: string
  /** Whoever may call this method may also create, change and delete the resource. */
  readonly changedBy: string
  /** The resource belongs to no namespace. */
  readonly isOfCluster?: boolean
  /** The requests that hold the caller's fields, if the resource's own message does not. */
  readonly inputs?: readonly string[]
}

function usualNames<Noun extends string>(noun: Noun) {
  const plural = `${noun}s` as const
  const idField = `${noun}Id` as const
  return { noun, command: noun, field: noun, idField, listField: plural, collection: plural }
}

export const resources = {
  Queue: { ...usualNames('queue'), changedBy: 'QueueService/UpdateQueue' },
  Calendar: { ...usualNames('calendar'), changedBy: 'CalendarService/UpdateCalendar' },
  Connection: { ...usualNames('connection'), changedBy: 'ConnectionService/UpdateConnection' },
  Credential: { ...usualNames('credential'), changedBy: 'SecretService/UpdateCredential' },
  Namespace: {
    ...usualNames('namespace'),
    command: 'ns',
    idField: 'namespace',
    isOfCluster: true,
    changedBy: 'NamespaceService/UpdateNamespace',
  },
  NotificationChannel: {
    ...usualNames('channel'),
    collection: 'notificationChannels',
    changedBy: 'NotificationService/UpdateNotificationChannel',
  },
  NotificationRule: {
    ...usualNames('rule'),
    collection: 'notificationRules',
    changedBy: 'NotificationService/UpdateNotificationRule',
  },
  WebhookSecret: {
    ...usualNames('secret'),
    field: 'webhookSecret',
    listField: 'webhookSecrets',
    collection: 'webhookSecrets',
    changedBy: 'SecretService/CreateWebhookSecret',
    inputs: ['CreateWebhookSecretRequest', 'RotateWebhookSecretRequest'],
  },
} as const satisfies Readonly<Record<string, ResourceNames>>

export type ResourceName = keyof typeof resources

/** The messages whose fields, at every depth, need a row in fields.ts. */
export const rootMessageNames: readonly string[] = [
  'Task',
  'Schedule',
  ...Object.entries<ResourceNames>(resources).flatMap(([name, { inputs }]) => inputs ?? name),
]
