// Who may do what: roles in namespaces, and the role that each method of the API needs.
// Owns: both tables.  Does not: know who asks (callers.ts).
//   ACCESS-1. What is not in the table of methods needs the role that may do everything.

import type { MessageOutputs } from '#proto'

export type Grant = MessageOutputs['Grant']
export type Role = Exclude<Grant['role'], 'ROLE_UNSPECIFIED'>

/** Each may do what those before it may. */
const ladder: readonly Role[] = ['ROLE_VIEWER', 'ROLE_EDITOR', 'ROLE_ADMIN', 'ROLE_OPERATOR']

/** Whether a grant is enough for a role there; undefined: in all namespaces and the cluster. */
export function suffices(grant: Grant, needed: Role, namespace: string | undefined): boolean {
  if (grant.namespace !== '' && grant.namespace !== namespace) return false
  // Who works does nothing else, and who does anything else does not work.
  if (needed === 'ROLE_WORKER') return grant.role === needed
  return ladder.indexOf(grant.role as Role) >= ladder.indexOf(needed)
}

export interface MethodRule {
  /** Undefined: anybody who is known. */
  readonly role: Role | undefined
  /** What has to lie within the grant: the namespaces that the request names, or everything. */
  readonly of: 'namespace' | 'cluster'
  /** A request that names no namespace means all of them. */
  readonly emptyIsAll?: boolean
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
  SecretService: { reads: 'ROLE_ADMIN', writes: 'ROLE_ADMIN', of: 'namespace' },
  ConfigService: { reads: 'ROLE_EDITOR', writes: 'ROLE_ADMIN', of: 'namespace' },
  WorkerService: { reads: 'ROLE_VIEWER', writes: 'ROLE_WORKER', of: 'namespace' },
  ClusterService: ofCluster,
  NamespaceService: ofCluster,
}

const anybody = { role: undefined, of: 'cluster' } as const

const methods: Readonly<Record<string, MethodRule>> = {
  'TaskService/GetTaskResult': { role: 'ROLE_EDITOR', of: 'namespace' },
  'ConfigService/ExportResources': { role: 'ROLE_EDITOR', of: 'namespace' },
  'SecretService/ResealSecrets': { role: 'ROLE_OPERATOR', of: 'cluster' },
  'EventService/ListAuditEvents': { role: 'ROLE_ADMIN', of: 'namespace', emptyIsAll: true },
  'OperationService/ListOperations': { role: 'ROLE_VIEWER', of: 'namespace', emptyIsAll: true },
  'NamespaceService/GetNamespace': { role: 'ROLE_VIEWER', of: 'namespace' },
  'NamespaceService/GetNamespaceUsage': { role: 'ROLE_VIEWER', of: 'namespace' },
  // Clients find their way by it.
  'ClusterService/GetShardMap': anybody,
  'ClusterService/WatchShardMap': anybody,
  // Its first message says in which namespace; the stream asks then.
  'WorkerService/PollTasks': anybody,
}

type OperationKind = MessageOutputs['Operation']['kind']

const ofEditors: ReadonlySet<string> = new Set([
  ...['CANCEL_TASKS', 'DELETE_TASKS', 'RUN_TASKS', 'UPDATE_TASK_LABELS'],
  ...['PAUSE_SCHEDULES', 'RESUME_SCHEDULES', 'DELETE_SCHEDULES', 'BACKFILL'],
])
const ofAdmins: ReadonlySet<string> = new Set([
  ...['REDRIVE', 'PURGE_DEAD_LETTERS', 'PURGE_QUEUE', 'DELETE_QUEUE'],
])

/** Who may end an operation is who may begin it. */
export function roleToCancel(kind: OperationKind): Role {
  const name = kind.replace('OPERATION_KIND_', '')
  if (ofEditors.has(name)) return 'ROLE_EDITOR'
  return ofAdmins.has(name) ? 'ROLE_ADMIN' : 'ROLE_OPERATOR'
}

/** Methods that look, and change nothing. */
const looks = /^(?:Get|BatchGet|List|Count|Explain|Wait|Watch)/

export function onlyLooks(path: string): boolean {
  return looks.test(path.slice(path.indexOf('/') + 1))
}

export function ruleOf(path: string): MethodRule {
  const known = methods[path]
  if (known !== undefined) return known
  const [service = ''] = path.split('/')
  // It judges by what each key may do.
  if (service === 'AccessService') return anybody
  const rule = services[service]
  if (rule === undefined) return { role: 'ROLE_OPERATOR', of: 'cluster' }
  return { role: onlyLooks(path) ? rule.reads : rule.writes, of: rule.of }
}
