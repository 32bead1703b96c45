// Implements ConnectionService. A connection is the stored configuration of a message broker to
// which a namespace's tasks can publish. The broker clients are in engine/delivery/brokers.
//   RESOURCE-6. A connection is deleted only when no unfinished task and no schedule names it.

import { brokerKinds, parseAddress } from '#engine/catalog/broker-kinds'
import { toBrokerKind } from '#engine/catalog/connection-record'
import type { ConnectionMessage as Connection } from '#engine/catalog/resource-view'
import { ConnectionRegistry } from '#engine/delivery/brokers/connection-registry'
import { SchedulerError } from '#engine/kernel/errors'
import { Violations } from '#engine/kernel/violations'
import { toDuration } from '#engine/kernel/wire-time'
import { usesConnection } from '#engine/shard/query/connection-use'
import { idOf, lifeOf, type ScheduleRecord } from '#machine'
import { apiCodec, apiLimits, namePatterns, statusObject } from '#proto'
import type { CallContext, ResourceContext, ShardContext } from '../request/context.ts'
import type { Methods } from '../request/methods.ts'
import { checkText } from '../request/policy-input.ts'
import { findMatchingSchedules } from '../request/schedule-users.ts'
import { findFirstMatches } from '../request/shard-calls.ts'
import { toRichStatus } from '../request/status.ts'
import {
  createResource,
  deleteResource,
  type EditableType,
  getResource,
  listMethod,
  noRecordFields,
  type ResourceName,
  updateResource,
  withRecordFields,
} from '../service/crud.ts'
import { busyError, messageOf } from '../service/errors.ts'

export interface ConnectionContext extends ResourceContext {
  /** Returns the names of a few of the tasks and schedules that use the connection. */
  readonly users: (name: ResourceName, call: CallContext) => Promise<readonly string[]>
  /** Connects to the broker from this node, and rejects with the reason if that fails. */
  readonly testConnection: ConnectionRegistry['test']
}

const codec = apiCodec('Connection')
const addressesMax = 16
const optionsMax = 64
/** The maximum number of tasks that the error lists when a connection is still in use. */
const namedMax = 5

const connections: EditableType<Connection, ConnectionContext> = {
  kind: 'connection',
  message: 'Connection',
  find: ({ view }, { namespace, id }) => view.connection(namespace, id),
  toWire: withRecordFields,
  check: checkConnection,
  encode: ({ namespace }, next) => codec.encode({ ...next, ...noRecordFields, namespace }),

  async assertUnused(context, name, call) {
    const users = await context.users(name, call)
    if (users.length === 0) return
    const problem = `connection ${name.key} is used by ${users.join(', ')}`
    throw busyError('connection', name.key, `${problem}; change or cancel them first`)
  },
}

export const connectionMethods: Methods<'ConnectionService', ConnectionContext> = {
  CreateConnection: async (...args) => ({
    connection: (await createResource(connections, ...args)).resource,
  }),
  GetConnection: async (...args) => ({ connection: await getResource(connections, ...args) }),
  ListConnections: listMethod(connections, 'connections'),
  UpdateConnection: async (...args) => ({ connection: await updateResource(connections, ...args) }),
  DeleteConnection: (...args) => deleteResource(connections, ...args),

  /** An unreachable broker is the result of the test, not a failure of the call. */
  async TestConnection(context, request, call) {
    const { namespace, connectionId: id } = await getResource(connections, context, request, call)
    const startedMs = context.clock.monotonicMs()
    const took = () => toDuration(context.clock.monotonicMs() - startedMs)
    try {
      const { serverVersion } = await context.testConnection({ namespace, id }, call.timeoutMs)
      return { error: null, duration: took(), serverVersion }
    } catch (cause) {
      const error = new SchedulerError('CONNECTION_FAILED', messageOf(cause), { cause })
      return { error: statusObject(toRichStatus(error)), duration: took(), serverVersion: '' }
    }
  },
}

/**
 * Returns a function that finds the schedules and unfinished tasks that use a connection.
 * Unfinished tasks have their own index, so a large number of finished tasks cannot hide them.
 */
export function createConnectionUserFinder(context: ShardContext): ConnectionContext['users'] {
  return async ({ namespace, id }, call) => {
    const isUser = (schedule: ScheduleRecord): boolean => {
      const callbacks = lifeOf(schedule).policy.callbacks.map(({ definition }) => definition)
      return [schedule.template, ...callbacks].some((each) => usesConnection(each, id))
    }
    const filter = { connectionInUse: id }
    const [schedules, pages] = await Promise.all([
      findMatchingSchedules(context, { namespace, isUser }, call),
      findFirstMatches(context, call, { kind: 'task', namespace, filter, limit: namedMax }),
    ])
    const tasks = pages.flatMap((one) => one.tasks).map(({ key }) => `task ${idOf(key)}`)
    return [...schedules.map((name) => `schedule ${name}`), ...tasks.slice(0, namedMax)]
  }
}

function checkConnection(v: Violations, connection: Connection, current?: Connection): void {
  if (current !== undefined && connection.kind !== current.kind) {
    v.add('connection.kind', `is ${toBrokerKind(current) ?? ''} and can not be changed`)
  }
  const { description, addresses, credential, tls, options } = connection
  checkText({ v, field: 'connection.description' }, description, apiLimits.descriptionCharsMax)
  if (credential !== '' && !namePatterns.resourceId.test(credential)) {
    v.add('connection.credential', 'must be the name of a credential: 1 to 100 of [A-Za-z0-9_.-]')
  }
  const kind = toBrokerKind(connection)
  if (kind === undefined) {
    v.add('connection.kind', `is required: one of ${Object.keys(brokerKinds).join(', ')}`)
    return
  }
  if (kind === 'SQS' && credential === '') {
    v.add('connection.credential', 'is required for SQS: a credential of the kind aws')
  }
  if (addresses.length === 0 || addresses.length > addressesMax) {
    v.add('connection.addresses', `is required: 1 to ${addressesMax} of host:port`)
  }
  for (const [position, address] of addresses.slice(0, addressesMax).entries()) {
    const parsed = parseAddress(kind, address, tls)
    if (typeof parsed === 'string') v.add(`connection.addresses[${position}]`, parsed)
  }
  const known = brokerKinds[kind].options
  const names = Object.keys(known)
  const choice = names.length === 0 ? 'there is none' : `known are ${names.join(', ')}`
  for (const [name, value] of Object.entries(options).slice(0, optionsMax + 1)) {
    const problem = known[name]?.(value) ?? `is not an option of this kind: ${choice}`
    if (problem !== '') v.add(`connection.options[${JSON.stringify(name)}]`, problem)
  }
}
