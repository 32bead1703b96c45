// Declares what each method of the API does, and who may call it. Access control, the audit log,
// the cutover and the REST gateway read this table, so that none of them guesses from a name.
//   ACCESS-1. Every method names its role here. One that is missing does not compile.

import { defined } from '#base/assert'
import type { ServiceName } from '#proto'
import type { Role } from './context.ts'
import type { Methods } from './methods.ts'

/** A method's name together with its service's, such as `TaskService/GetTask`. */
export type MethodPath = { [S in ServiceName]: `${S}/${keyof Methods<S> & string}` }[ServiceName]

interface MethodTraits {
  /** Whether a call has side effects. The schema's `idempotency_level` tells clients the same. */
  readonly writes: boolean
  /** Whether the cluster refuses a call during a cutover (CUTOVER-1). */
  readonly isGated: boolean
  readonly isAudited: boolean
}

const traitsByEffect = {
  read: { writes: false, isGated: false, isAudited: false },
  /** This read fails for an unknown namespace, where an empty answer would hide a misspelt name. */
  list: { writes: false, isGated: false, isAudited: false },
  change: { writes: true, isGated: true, isAudited: true },
  /** This change selects by a filter, whose empty values the REST gateway refuses. */
  bulkChange: { writes: true, isGated: true, isAudited: true },
  /** Changes to single tasks are too frequent for the audit log, and are reported as events. */
  taskChange: { writes: true, isGated: true, isAudited: false },
  /** Operators must still be able to back up, stop operations and resume during a cutover. */
  control: { writes: true, isGated: false, isAudited: true },
  /** Workers keep their leases during a cutover, in case the cluster resumes. */
  lease: { writes: true, isGated: false, isAudited: false },
  /** A probe tries something outside the cluster, such as a broker or a backup's storage. */
  probe: { writes: true, isGated: false, isAudited: false },
  /** Opening a stream changes nothing. Its handler gates the writes that arrive on it. */
  stream: { writes: false, isGated: false, isAudited: false },
} as const satisfies Record<string, MethodTraits>

type Effect = keyof typeof traitsByEffect

export interface MethodRule {
  /** The required role, or undefined if any authenticated caller may call the method. */
  readonly role: Role | undefined
  /** The scope that the grant must cover: the request's namespaces, or the whole cluster. */
  readonly of: 'namespace' | 'cluster'
  /** If true, a request that names no namespace applies to all namespaces. */
  readonly emptyIsAll?: boolean
  /**
   * If true, any caller may pass `-` (all namespaces), and the method itself leaves out the
   * namespaces that the caller may not see.
   */
  readonly filtersAll?: boolean
}

const anybody = { role: undefined, of: 'cluster' } as const
const viewer = { role: 'ROLE_VIEWER', of: 'namespace' } as const
const worker = { role: 'ROLE_WORKER', of: 'namespace' } as const
const editor = { role: 'ROLE_EDITOR', of: 'namespace' } as const
const admin = { role: 'ROLE_ADMIN', of: 'namespace' } as const
const clusterViewer = { role: 'ROLE_VIEWER', of: 'cluster' } as const
const operator = { role: 'ROLE_OPERATOR', of: 'cluster' } as const

type Row = readonly [Effect, MethodRule]

const methodTable = {
  'NamespaceService/CreateNamespace': ['change', operator],
  'NamespaceService/GetNamespace': ['read', viewer],
  'NamespaceService/ListNamespaces': ['list', clusterViewer],
  'NamespaceService/UpdateNamespace': ['change', operator],
  'NamespaceService/DeleteNamespace': ['change', operator],
  'NamespaceService/GetNamespaceUsage': ['read', viewer],

  // These handlers authorize a call by the grants that it reads or changes (ACCESS-3).
  'AccessService/CreateApiKey': ['change', anybody],
  'AccessService/GetApiKey': ['read', anybody],
  'AccessService/ListApiKeys': ['list', anybody],
  'AccessService/UpdateApiKey': ['change', anybody],
  'AccessService/DeleteApiKey': ['change', anybody],
  'AccessService/SetSubjectGrants': ['change', anybody],
  'AccessService/ListSubjectGrants': ['list', anybody],
  'AccessService/GetCaller': ['read', anybody],

  'CalendarService/CreateCalendar': ['change', admin],
  'CalendarService/GetCalendar': ['read', viewer],
  'CalendarService/ListCalendars': ['list', viewer],
  'CalendarService/UpdateCalendar': ['change', admin],
  'CalendarService/DeleteCalendar': ['change', admin],

  'ClusterService/GetClusterStatus': ['read', clusterViewer],
  'ClusterService/GetActivity': ['read', clusterViewer],
  'ClusterService/GetNamespaceActivity': ['list', viewer],
  'ClusterService/GetHistory': ['list', viewer],
  // Every client needs the map for routing.
  'ClusterService/GetShardMap': ['read', anybody],
  'ClusterService/WatchShardMap': ['stream', anybody],
  'ClusterService/ListNodes': ['list', clusterViewer],
  'ClusterService/GetNode': ['read', clusterViewer],
  'ClusterService/AddNode': ['control', operator],
  'ClusterService/UpdateNode': ['control', operator],
  'ClusterService/RemoveNode': ['control', operator],
  'ClusterService/DrainNode': ['control', operator],
  'ClusterService/UndrainNode': ['control', operator],
  'ClusterService/ListShards': ['list', clusterViewer],
  'ClusterService/GetShard': ['read', clusterViewer],
  'ClusterService/TransferLeader': ['control', operator],
  'ClusterService/AddReplica': ['control', operator],
  'ClusterService/RemoveReplica': ['control', operator],
  'ClusterService/MoveReplica': ['control', operator],
  'ClusterService/RebalanceCluster': ['control', operator],
  'ClusterService/ChangeReplicationFactor': ['control', operator],
  'ClusterService/RecoverCluster': ['control', operator],
  'ClusterService/CompactShard': ['control', operator],
  'ClusterService/CompareShardDigests': ['read', operator],
  'ClusterService/ScrubShard': ['control', operator],
  'ClusterService/RewindClocks': ['control', operator],
  'ClusterService/CreateBackup': ['control', operator],
  'ClusterService/ListBackups': ['list', clusterViewer],
  'ClusterService/VerifyBackup': ['probe', operator],
  'ClusterService/RestoreBackup': ['control', operator],
  'ClusterService/FinalizeUpgrade': ['control', operator],
  'ClusterService/PauseCluster': ['control', operator],
  'ClusterService/ResumeCluster': ['control', operator],

  'ConfigService/ExportResources': ['list', editor],
  'ConfigService/ApplyResources': ['change', admin],
  // The handler requires a higher role if the declaration has to write a queue.
  'ConfigService/DeclareApplication': ['change', editor],
  'ConfigService/DeleteApplication': ['change', admin],

  'JobService/GetJob': ['read', viewer],
  'JobService/GetJobQueues': ['read', viewer],
  'JobService/ListJobs': ['list', viewer],

  'SecretService/CreateWebhookSecret': ['change', admin],
  'SecretService/GetWebhookSecret': ['read', admin],
  'SecretService/ListWebhookSecrets': ['list', admin],
  'SecretService/RotateWebhookSecret': ['change', admin],
  'SecretService/DeleteWebhookSecret': ['change', admin],
  'SecretService/CreateCredential': ['change', admin],
  'SecretService/GetCredential': ['read', admin],
  'SecretService/ListCredentials': ['list', admin],
  'SecretService/UpdateCredential': ['change', admin],
  'SecretService/DeleteCredential': ['change', admin],
  'SecretService/ResealSecrets': ['change', operator], // released name

  'ConnectionService/CreateConnection': ['change', admin],
  'ConnectionService/GetConnection': ['read', viewer],
  'ConnectionService/ListConnections': ['list', viewer],
  'ConnectionService/UpdateConnection': ['change', admin],
  'ConnectionService/DeleteConnection': ['change', admin],
  'ConnectionService/TestConnection': ['probe', admin],

  'EventService/WatchEvents': ['stream', viewer],
  'EventService/ListEvents': ['list', viewer],
  'EventService/ListAuditEvents': ['list', { ...admin, emptyIsAll: true }],

  'NotificationService/ListProblems': ['list', { ...viewer, filtersAll: true }],
  // Editors can retry or delete the tasks behind a problem, so they may also acknowledge it.
  'NotificationService/AcknowledgeProblem': ['change', editor],
  'NotificationService/UnacknowledgeProblem': ['change', editor],
  'NotificationService/CreateNotificationChannel': ['change', admin],
  'NotificationService/GetNotificationChannel': ['read', viewer],
  'NotificationService/ListNotificationChannels': ['list', viewer],
  'NotificationService/UpdateNotificationChannel': ['change', admin],
  'NotificationService/DeleteNotificationChannel': ['change', admin],
  'NotificationService/TestNotificationChannel': ['probe', admin],
  'NotificationService/CreateNotificationRule': ['change', admin],
  'NotificationService/GetNotificationRule': ['read', viewer],
  'NotificationService/ListNotificationRules': ['list', viewer],
  'NotificationService/UpdateNotificationRule': ['change', admin],
  'NotificationService/DeleteNotificationRule': ['change', admin],

  'OperationService/GetOperation': ['read', viewer],
  'OperationService/ListOperations': ['list', { ...viewer, emptyIsAll: true }],
  'OperationService/WaitOperation': ['read', viewer],
  // The guard asks for the role that starts such an operation instead.
  'OperationService/CancelOperation': ['control', editor],
  'OperationService/BulkCancelTasks': ['bulkChange', editor],
  'OperationService/BulkDeleteTasks': ['bulkChange', editor],
  // Only an admin may purge a queue, so an editor must not be able to take that back.
  'OperationService/UncancelTasks': ['change', admin],
  // The records are stored as they are, so the caller is trusted like one who restores a backup.
  'OperationService/UndeleteTasks': ['change', operator],
  'OperationService/BulkRunTasks': ['bulkChange', editor],
  'OperationService/BulkUpdateTaskLabels': ['bulkChange', editor],
  'OperationService/BulkUpdateTaskPolicy': ['bulkChange', editor],
  'OperationService/BulkRerunTasks': ['bulkChange', editor],
  'OperationService/BulkPauseSchedules': ['bulkChange', editor],
  'OperationService/BulkResumeSchedules': ['bulkChange', editor],
  'OperationService/BulkDeleteSchedules': ['bulkChange', editor],

  'QueueService/CreateQueue': ['change', admin],
  'QueueService/GetQueue': ['read', viewer],
  'QueueService/ListQueues': ['list', viewer],
  'QueueService/UpdateQueue': ['change', admin],
  'QueueService/DeleteQueue': ['change', admin],
  'QueueService/PauseQueue': ['change', admin],
  'QueueService/ResumeQueue': ['change', admin],
  'QueueService/DrainQueue': ['change', admin],
  'QueueService/UndrainQueue': ['change', admin],
  'QueueService/PurgeQueue': ['change', admin],
  'QueueService/GetQueueStats': ['read', viewer],
  'QueueService/ListKeys': ['list', viewer],
  'QueueService/SetKeyLimit': ['change', admin],
  'QueueService/PauseKey': ['change', admin],
  'QueueService/ResumeKey': ['change', admin],
  'QueueService/ListDeadLetters': ['list', viewer],
  'QueueService/GetDeadLetter': ['read', viewer],
  'QueueService/RedriveDeadLetter': ['change', admin],
  'QueueService/RedriveDeadLetters': ['bulkChange', admin],
  'QueueService/PurgeDeadLetters': ['bulkChange', admin],

  'ScheduleService/CreateSchedule': ['change', editor],
  'ScheduleService/BatchCreateSchedules': ['change', editor],
  'ScheduleService/GetSchedule': ['read', viewer],
  'ScheduleService/ListSchedules': ['list', viewer],
  'ScheduleService/CountSchedules': ['list', viewer],
  'ScheduleService/UpdateSchedule': ['change', editor],
  'ScheduleService/DeleteSchedule': ['change', editor],
  'ScheduleService/PauseSchedule': ['change', editor],
  'ScheduleService/ResumeSchedule': ['change', editor],
  'ScheduleService/TriggerSchedule': ['change', editor],
  'ScheduleService/BackfillSchedule': ['change', editor],
  'ScheduleService/ListScheduleMatchingTimes': ['list', viewer],
  'ScheduleService/ListOccurrences': ['list', viewer],
  'ScheduleService/ExplainSchedule': ['read', viewer],
  'ScheduleService/GetForecast': ['read', viewer],

  'TaskService/CreateTask': ['taskChange', editor],
  'TaskService/BatchCreateTasks': ['taskChange', editor],
  'TaskService/CreateGroup': ['taskChange', editor],
  'TaskService/AddChildren': ['taskChange', editor],
  'TaskService/GetTask': ['read', viewer],
  'TaskService/BatchGetTasks': ['read', viewer],
  'TaskService/ListTasks': ['list', viewer],
  'TaskService/CountTasks': ['list', viewer],
  'TaskService/CountFailures': ['list', viewer],
  'TaskService/UpdateTask': ['taskChange', editor],
  'TaskService/RescheduleTask': ['taskChange', editor],
  'TaskService/CancelTask': ['taskChange', editor],
  'TaskService/BatchCancelTasks': ['taskChange', editor],
  'TaskService/DeleteTask': ['taskChange', editor],
  'TaskService/RunTask': ['taskChange', editor],
  'TaskService/RetryTask': ['taskChange', editor],
  'TaskService/RerunTask': ['taskChange', editor],
  'TaskService/WaitTask': ['read', viewer],
  'TaskService/ListAttempts': ['list', viewer],
  'TaskService/GetTaskResult': ['read', editor],
  'TaskService/SaveStep': ['taskChange', worker],
  'TaskService/EnqueueStep': ['taskChange', editor],
  'TaskService/SignalTask': ['taskChange', editor],
  'TaskService/GetTaskSteps': ['read', viewer],
  'TaskService/GetTaskLog': ['read', editor],
  'TaskService/ExplainTask': ['read', viewer],
  // Each call on the stream is authorized by the rule of its own method.
  'TaskService/StreamCalls': ['stream', anybody],

  'TargetService/ListDisabledTargets': ['list', viewer],
  'TargetService/DisableTarget': ['change', admin],
  'TargetService/EnableTarget': ['change', admin],
  'TargetService/SetHostLimit': ['change', admin],
  'TargetService/ListHostLimits': ['list', viewer],
  'TargetService/ListReceivers': ['list', viewer],

  // The stream checks the role once its first message names the namespace.
  'WorkerService/PollTasks': ['stream', anybody],
  'WorkerService/LeaseTasks': ['lease', worker],
  'WorkerService/CompleteTask': ['taskChange', worker],
  'WorkerService/FailTask': ['taskChange', worker],
  'WorkerService/SnoozeTask': ['taskChange', worker],
  'WorkerService/HeartbeatTask': ['lease', worker],
  'WorkerService/ReleaseTask': ['taskChange', worker],
  'WorkerService/ListAwaitedTasks': ['list', worker],
  'WorkerService/ListWorkers': ['list', viewer],

  // Reflection describes only the API, and reveals nothing about the cluster.
  'ServerReflection/ServerReflectionInfo': ['stream', anybody],
} as const satisfies Record<MethodPath | 'ServerReflection/ServerReflectionInfo', Row>

type TraitsOf<Path extends MethodPath> = (typeof traitsByEffect)[(typeof methodTable)[Path][0]]

export type WritingMethod = {
  [P in MethodPath]: TraitsOf<P>['writes'] extends true ? P : never
}[MethodPath]

interface MethodProperties extends MethodTraits {
  readonly effect: Effect
  readonly rule: MethodRule
}

const propertiesByPath = new Map<string, MethodProperties>(
  Object.entries(methodTable).map(([path, [effect, rule]]) => [
    path,
    { ...traitsByEffect[effect], effect, rule },
  ]),
)

/** Looks up a method by `Service/Method`. */
export function propertiesOf(path: string): MethodProperties {
  return defined(propertiesByPath.get(path), 'ACCESS-1: every method is in the table')
}
