// Role-based access control (RBAC): the roles, and the role that each API method needs.
//   ACCESS-1. A method that the tables do not cover needs the operator role.

import type { MessageOutputs } from '#proto'
import type { Grant, Role } from '../request/context.ts'

/** The roles in ascending order. Each role includes the permissions of the roles before it. */
const roleHierarchy: readonly Role[] = ['ROLE_VIEWER', 'ROLE_EDITOR', 'ROLE_ADMIN', 'ROLE_OPERATOR']

/**
 * Returns whether a grant gives the needed role in a namespace. An undefined namespace means that
 * the role is needed cluster-wide.
 */
export function grantsRole(grant: Grant, needed: Role, namespace: string | undefined): boolean {
  if (grant.namespace !== '' && grant.namespace !== namespace) return false
  // The worker role neither includes nor is included in any other.
  if (needed === 'ROLE_WORKER') return grant.role === needed
  return roleHierarchy.indexOf(grant.role as Role) >= roleHierarchy.indexOf(needed)
}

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

interface ServiceRule {
  readonly reads: Role
  readonly writes: Role
  readonly of: MethodRule['of']
}

const taskServiceRule = { reads: 'ROLE_VIEWER', writes: 'ROLE_EDITOR', of: 'namespace' } as const
const resourceServiceRule = { reads: 'ROLE_VIEWER', writes: 'ROLE_ADMIN', of: 'namespace' } as const
const clusterServiceRule = { reads: 'ROLE_VIEWER', writes: 'ROLE_OPERATOR', of: 'cluster' } as const

const services: Readonly<Record<string, ServiceRule>> = {
  TaskService: taskServiceRule,
  ScheduleService: taskServiceRule,
  OperationService: taskServiceRule,
  JobService: taskServiceRule,
  QueueService: resourceServiceRule,
  CalendarService: resourceServiceRule,
  TargetService: resourceServiceRule,
  ConnectionService: resourceServiceRule,
  EventService: resourceServiceRule,
  NotificationService: resourceServiceRule,
  SecretService: { reads: 'ROLE_ADMIN', writes: 'ROLE_ADMIN', of: 'namespace' },
  ConfigService: { reads: 'ROLE_EDITOR', writes: 'ROLE_ADMIN', of: 'namespace' },
  WorkerService: { reads: 'ROLE_VIEWER', writes: 'ROLE_WORKER', of: 'namespace' },
  ClusterService: clusterServiceRule,
  NamespaceService: clusterServiceRule,
}

const anybody = { role: undefined, of: 'cluster' } as const

const methods: Readonly<Record<string, MethodRule>> = {
  'TaskService/GetTaskResult': { role: 'ROLE_EDITOR', of: 'namespace' },
  'TaskService/GetTaskLog': { role: 'ROLE_EDITOR', of: 'namespace' },
  'WorkerService/ListAwaitedTasks': { role: 'ROLE_WORKER', of: 'namespace' },
  // The handler requires a higher role if the declaration has to write a queue.
  'ConfigService/DeclareApplication': { role: 'ROLE_EDITOR', of: 'namespace' },
  'ConfigService/ExportResources': { role: 'ROLE_EDITOR', of: 'namespace' },
  'SecretService/ResealSecrets': { role: 'ROLE_OPERATOR', of: 'cluster' }, // released name
  'EventService/ListAuditEvents': { role: 'ROLE_ADMIN', of: 'namespace', emptyIsAll: true },
  'OperationService/ListOperations': { role: 'ROLE_VIEWER', of: 'namespace', emptyIsAll: true },
  // Only an admin may purge a queue, so an editor must not be able to take that back.
  'OperationService/UncancelTasks': { role: 'ROLE_ADMIN', of: 'namespace' },
  // The records are stored as they are, so the caller is trusted like one who restores a backup.
  'OperationService/UndeleteTasks': { role: 'ROLE_OPERATOR', of: 'cluster' },
  'NamespaceService/GetNamespace': { role: 'ROLE_VIEWER', of: 'namespace' },
  'NamespaceService/GetNamespaceUsage': { role: 'ROLE_VIEWER', of: 'namespace' },
  'ClusterService/GetNamespaceActivity': { role: 'ROLE_VIEWER', of: 'namespace' },
  'NotificationService/ListProblems': { role: 'ROLE_VIEWER', of: 'namespace', filtersAll: true },
  // Editors can retry or delete the tasks behind a problem, so they may also acknowledge it.
  'NotificationService/AcknowledgeProblem': { role: 'ROLE_EDITOR', of: 'namespace' },
  'NotificationService/UnacknowledgeProblem': { role: 'ROLE_EDITOR', of: 'namespace' },
  'ClusterService/GetHistory': { role: 'ROLE_VIEWER', of: 'namespace' },
  // Every client needs the map for routing.
  'ClusterService/GetShardMap': anybody,
  'ClusterService/WatchShardMap': anybody,
  // The stream checks the role once its first message names the namespace.
  'WorkerService/PollTasks': anybody,
  // Each call on the stream is authorized by the rule of its own method.
  'TaskService/StreamCalls': anybody,
  // Reflection describes only the API, and reveals nothing about the cluster.
  'ServerReflection/ServerReflectionInfo': anybody,
}

type OperationKind = MessageOutputs['Operation']['kind']

const editorOperations: ReadonlySet<string> = new Set([
  ...['CANCEL_TASKS', 'DELETE_TASKS', 'RUN_TASKS', 'UPDATE_TASK_LABELS'],
  ...['UPDATE_TASK_POLICY', 'RERUN_TASKS'],
  ...['PAUSE_SCHEDULES', 'RESUME_SCHEDULES', 'DELETE_SCHEDULES', 'BACKFILL'],
])
const adminOperations: ReadonlySet<string> = new Set([
  ...['REDRIVE', 'PURGE_DEAD_LETTERS', 'PURGE_QUEUE', 'DELETE_QUEUE', 'UNCANCEL_TASKS'],
])

/** Cancelling an operation needs the same role as starting it. */
export function roleToCancel(kind: OperationKind): Role {
  const name = kind.replace('OPERATION_KIND_', '')
  if (editorOperations.has(name)) return 'ROLE_EDITOR'
  return adminOperations.has(name) ? 'ROLE_ADMIN' : 'ROLE_OPERATOR'
}

const readOnlyMethods = /^(?:Get|BatchGet|List|Count|Explain|Wait|Watch)/

export function isReadOnly(path: string): boolean {
  return readOnlyMethods.test(path.slice(path.indexOf('/') + 1))
}

export function findMethodRule(path: string): MethodRule {
  const known = methods[path]
  if (known !== undefined) return known
  const [service = ''] = path.split('/')
  // AccessService does its own authorization, based on the grants that the call reads or changes
  // (ACCESS-3).
  if (service === 'AccessService') return anybody
  const rule = services[service]
  if (rule === undefined) return { role: 'ROLE_OPERATOR', of: 'cluster' }
  return { role: isReadOnly(path) ? rule.reads : rule.writes, of: rule.of }
}
