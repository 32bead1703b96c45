// Role-based access control (RBAC): the roles, and the role that each API method needs.
//   ACCESS-1. A method that the tables do not cover needs the operator role.

import type { MessageOutputs } from '#proto'
import type { Grant, Role } from '../request/context.ts'

/** Each role includes those before it. */
const ladder: readonly Role[] = ['ROLE_VIEWER', 'ROLE_EDITOR', 'ROLE_ADMIN', 'ROLE_OPERATOR']

/** Whether a grant gives a role in a namespace; undefined means cluster-wide. */
export function suffices(grant: Grant, needed: Role, namespace: string | undefined): boolean {
  if (grant.namespace !== '' && grant.namespace !== namespace) return false
  // The worker role neither includes nor is included in any other.
  if (needed === 'ROLE_WORKER') return grant.role === needed
  return ladder.indexOf(grant.role as Role) >= ladder.indexOf(needed)
}

export interface MethodRule {
  /** Undefined: any authenticated caller. */
  readonly role: Role | undefined
  /** The scope that the grant must cover: the request's namespaces, or the whole cluster. */
  readonly of: 'namespace' | 'cluster'
  /** A request that names no namespace means all of them. */
  readonly emptyIsAll?: boolean
  /** `-` means the namespaces that the caller may see, and the method leaves out the others. */
  readonly filtersAll?: boolean
}

interface ServiceRule {
  readonly reads: Role
  readonly writes: Role
  readonly of: MethodRule['of']
}

const ofTasks = { reads: 'ROLE_VIEWER', writes: 'ROLE_EDITOR', of: 'namespace' } as const
const ofResources = { reads: 'ROLE_VIEWER', writes: 'ROLE_ADMIN', of: 'namespace' } as const
const ofCluster = { reads: 'ROLE_VIEWER', writes: 'ROLE_OPERATOR', of: 'cluster' } as const

const services: Readonly<Record<string, ServiceRule>> = {
  TaskService: ofTasks,
  ScheduleService: ofTasks,
  OperationService: ofTasks,
  QueueService: ofResources,
  CalendarService: ofResources,
  TargetService: ofResources,
  ConnectionService: ofResources,
  EventService: ofResources,
  NotificationService: ofResources,
  SecretService: { reads: 'ROLE_ADMIN', writes: 'ROLE_ADMIN', of: 'namespace' },
  ConfigService: { reads: 'ROLE_EDITOR', writes: 'ROLE_ADMIN', of: 'namespace' },
  WorkerService: { reads: 'ROLE_VIEWER', writes: 'ROLE_WORKER', of: 'namespace' },
  ClusterService: ofCluster,
  NamespaceService: ofCluster,
}

const anybody = { role: undefined, of: 'cluster' } as const

const methods: Readonly<Record<string, MethodRule>> = {
  'TaskService/GetTaskResult': { role: 'ROLE_EDITOR', of: 'namespace' },
  'TaskService/GetTaskLog': { role: 'ROLE_EDITOR', of: 'namespace' },
  'WorkerService/ListAwaitedTasks': { role: 'ROLE_WORKER', of: 'namespace' },
  // It asks for more if it has to write a queue.
  'ConfigService/DeclareApplication': { role: 'ROLE_EDITOR', of: 'namespace' },
  'ConfigService/ExportResources': { role: 'ROLE_EDITOR', of: 'namespace' },
  'SecretService/ResealSecrets': { role: 'ROLE_OPERATOR', of: 'cluster' }, // released name
  'EventService/ListAuditEvents': { role: 'ROLE_ADMIN', of: 'namespace', emptyIsAll: true },
  'OperationService/ListOperations': { role: 'ROLE_VIEWER', of: 'namespace', emptyIsAll: true },
  'NamespaceService/GetNamespace': { role: 'ROLE_VIEWER', of: 'namespace' },
  'NamespaceService/GetNamespaceUsage': { role: 'ROLE_VIEWER', of: 'namespace' },
  'ClusterService/GetNamespaceActivity': { role: 'ROLE_VIEWER', of: 'namespace' },
  'NotificationService/ListProblems': { role: 'ROLE_VIEWER', of: 'namespace', filtersAll: true },
  // Those who can retry or delete the tasks of a problem can also say that they know of it.
  'NotificationService/AcknowledgeProblem': { role: 'ROLE_EDITOR', of: 'namespace' },
  'NotificationService/UnacknowledgeProblem': { role: 'ROLE_EDITOR', of: 'namespace' },
  'ClusterService/GetHistory': { role: 'ROLE_VIEWER', of: 'namespace' },
  // Every client needs the map for routing.
  'ClusterService/GetShardMap': anybody,
  'ClusterService/WatchShardMap': anybody,
  // The stream checks the role once its first message names the namespace.
  'WorkerService/PollTasks': anybody,
  // It describes the API, and nothing of the cluster.
  'ServerReflection/ServerReflectionInfo': anybody,
}

type OperationKind = MessageOutputs['Operation']['kind']

const ofEditors: ReadonlySet<string> = new Set([
  ...['CANCEL_TASKS', 'DELETE_TASKS', 'RUN_TASKS', 'UPDATE_TASK_LABELS'],
  ...['PAUSE_SCHEDULES', 'RESUME_SCHEDULES', 'DELETE_SCHEDULES', 'BACKFILL'],
])
const ofAdmins: ReadonlySet<string> = new Set([
  ...['REDRIVE', 'PURGE_DEAD_LETTERS', 'PURGE_QUEUE', 'DELETE_QUEUE'],
])

/** Cancelling an operation needs the same role as starting it. */
export function roleToCancel(kind: OperationKind): Role {
  const name = kind.replace('OPERATION_KIND_', '')
  if (ofEditors.has(name)) return 'ROLE_EDITOR'
  return ofAdmins.has(name) ? 'ROLE_ADMIN' : 'ROLE_OPERATOR'
}

const readOnlyMethods = /^(?:Get|BatchGet|List|Count|Explain|Wait|Watch)/

export function isReadOnly(path: string): boolean {
  return readOnlyMethods.test(path.slice(path.indexOf('/') + 1))
}

export function ruleOf(path: string): MethodRule {
  const known = methods[path]
  if (known !== undefined) return known
  const [service = ''] = path.split('/')
  // AccessService authorizes by the grants concerned (ACCESS-3).
  if (service === 'AccessService') return anybody
  const rule = services[service]
  if (rule === undefined) return { role: 'ROLE_OPERATOR', of: 'cluster' }
  return { role: isReadOnly(path) ? rule.reads : rule.writes, of: rule.of }
}
