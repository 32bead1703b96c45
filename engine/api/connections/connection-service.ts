// Connections as resources: the brokers that messages of a namespace go to.
// Owns: their checks; that one in use is not deleted.  Does not: connect (engine/delivery/brokers).
//   RESOURCE-6. A connection goes only when no task that is left to run and no schedule names it.

import { brokerKinds, parseAddress } from '#engine/catalog/broker-kinds'
import { kindOf } from '#engine/catalog/connection-record'
import type { ResourceChange } from '#engine/catalog/resource-table'
import type { ConnectionMessage as Connection, Resource } from '#engine/catalog/resource-view'
import { SchedulerError } from '#engine/kernel/errors'
import { Violations } from '#engine/kernel/violations'
import { toDuration, toTimestamp } from '#engine/kernel/wire-time'
import { apiCodec, apiLimits, type MessageOutputs, namePatterns, statusObject } from '#proto'
import { mergeMasked } from '../request/field-mask.ts'
import { checkPaging } from '../request/paging.ts'
import { checkText } from '../request/policy-input.ts'
import {
  change,
  checkEtag,
  etagOf,
  notFound,
  pageOf,
  refresh,
  type ResourceContext,
} from '../request/resource-calls.ts'
import { type CallContext, richStatusOf } from '../request/status.ts'
import { checkNamespace, checkRequestId } from '../request/validate.ts'

interface Name {
  readonly namespace: string
  readonly id: string
  readonly key: string
}

export interface ConnectionContext extends ResourceContext {
  /** Tasks and schedules that use it, some of them if there are many. */
  readonly users: (name: Name, call: CallContext) => Promise<readonly string[]>
  /** Connects from this node; rejects with the reason if that fails. */
  readonly test: (name: Name, timeoutMs: number) => Promise<{ readonly serverVersion: string }>
}

const codec = apiCodec('Connection')
export const connectionFields = [
  'description',
  'addresses',
  'credential',
  'tls',
  'options',
  'kind',
] as const
const addressesMax = 16
const optionsMax = 64

export class ConnectionService {
  private readonly context: ConnectionContext

  constructor(context: ConnectionContext) {
    this.context = context
  }

  async create(
    request: MessageOutputs['CreateConnectionRequest'],
    call: CallContext,
  ): Promise<object> {
    const v = new Violations()
    const requestId = checkRequestId(v, request.requestId)
    const given = definitionIn(v, request.connection)
    const name = nameOf(v, 'connection.', given)
    checkConnection(v, given)
    v.check()
    await refresh(this.context, call)
    if (this.context.view.namespace(name.namespace) === undefined) {
      throw notFound('namespace', name.namespace)
    }
    if (request.validateOnly) return { connection: toWire({ record: undefined, message: given }) }
    const value = encoded(name, given)
    await change(this.context, { call, requestId, method: 'CreateConnection' }, () => [
      { kind: 'connection', key: name.key, expected: 'absent', value },
    ])
    return { connection: this.read(name) }
  }

  async get(request: MessageOutputs['GetConnectionRequest'], call: CallContext): Promise<object> {
    const name = checkedName(request)
    await refresh(this.context, call)
    return { connection: this.read(name) }
  }

  async list(
    request: MessageOutputs['ListConnectionsRequest'],
    call: CallContext,
  ): Promise<object> {
    const v = new Violations()
    const namespace = checkNamespace(v, 'namespace', request.namespace)
    const paging = checkPaging(v, request)
    v.check()
    await refresh(this.context, call)
    const all = this.context.view.connections(namespace).map(toWire)
    const page = pageOf(all, paging, ({ connectionId }) => connectionId)
    return { connections: page.items, nextPageToken: page.nextPageToken }
  }

  async update(
    request: MessageOutputs['UpdateConnectionRequest'],
    call: CallContext,
  ): Promise<object> {
    const v = new Violations()
    const requestId = checkRequestId(v, request.requestId)
    const changes = definitionIn(v, request.connection)
    const name = nameOf(v, 'connection.', changes)
    v.check()
    const mask = request.updateMask?.paths ?? []
    const plan = (): ResourceChange[] => {
      const found = this.context.view.connection(name.namespace, name.id)
      if (found === undefined) throw notFound('connection', name.key)
      const version = found.record?.version ?? 0
      checkEtag(changes.etag, version, `connection ${name.key}`)
      const current = found.message
      const merged = mergeMasked(v, {
        message: 'Connection',
        current,
        changes,
        mask,
        changeable: connectionFields,
      })
      if (merged.kind !== current.kind) {
        v.add('connection.kind', `is ${kindOf(current) ?? ''} and can not be changed`)
      }
      checkConnection(v, merged)
      v.check()
      const value = encoded(name, merged)
      return [{ kind: 'connection', key: name.key, expected: version, value }]
    }
    if (request.validateOnly) {
      await refresh(this.context, call)
      plan()
    } else await change(this.context, { call, requestId, method: 'UpdateConnection' }, plan)
    return { connection: this.read(name) }
  }

  async delete(
    request: MessageOutputs['DeleteConnectionRequest'],
    call: CallContext,
  ): Promise<object> {
    const v = new Violations()
    const requestId = checkRequestId(v, request.requestId)
    v.check()
    const name = checkedName(request)
    await refresh(this.context, call)
    const found = this.context.view.connection(name.namespace, name.id)
    if (found === undefined && request.allowMissing) return {}
    if (found !== undefined) {
      checkEtag(request.etag, found.record?.version ?? 0, `connection ${name.key}`)
      await this.refuseUsed(name, call)
    }
    await change(this.context, { call, requestId, method: 'DeleteConnection' }, () => {
      const now = this.context.view.connection(name.namespace, name.id)
      checkEtag(request.etag, now?.record?.version ?? 0, `connection ${name.key}`)
      return [{ kind: 'connection', key: name.key, expected: 'any', value: undefined }]
    })
    return {}
  }

  /** That a broker does not answer is the answer, and no failure of the call. */
  async test(request: MessageOutputs['TestConnectionRequest'], call: CallContext): Promise<object> {
    const name = checkedName(request)
    await refresh(this.context, call)
    this.read(name)
    const startedMs = this.context.clock.monotonicMs()
    const took = () => toDuration(this.context.clock.monotonicMs() - startedMs)
    try {
      const { serverVersion } = await this.context.test(name, call.timeoutMs)
      return { error: null, duration: took(), serverVersion }
    } catch (error) {
      const cause = error instanceof Error ? error.message : String(error)
      const told = new SchedulerError('CONNECTION_FAILED', cause, { cause: error })
      return { error: statusObject(richStatusOf(told)), duration: took(), serverVersion: '' }
    }
  }

  private async refuseUsed(name: Name, call: CallContext): Promise<void> {
    const users = await this.context.users(name, call)
    if (users.length === 0) return
    throw new SchedulerError(
      'RESOURCE_BUSY',
      `connection ${name.key} is used by ${users.join(', ')}; change or cancel them first`,
      { metadata: { kind: 'connection', id: name.key } },
    )
  }

  private read(name: Name): Connection {
    const found = this.context.view.connection(name.namespace, name.id)
    if (found === undefined) throw notFound('connection', name.key)
    return toWire(found)
  }
}

function definitionIn(v: Violations, given: Connection | null): Connection {
  if (given === null) v.add('connection', 'is required')
  v.check()
  return given as Connection
}

function checkConnection(v: Violations, connection: Connection): void {
  const { description, addresses, credential, tls, options } = connection
  checkText({ v, field: 'connection.description' }, description, apiLimits.descriptionCharsMax)
  if (credential !== '' && !namePatterns.resourceId.test(credential)) {
    v.add('connection.credential', 'must be the name of a credential: 1 to 100 of [A-Za-z0-9_.-]')
  }
  const kind = kindOf(connection)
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
  checkOptions(v, options, brokerKinds[kind].options)
}

function checkOptions(
  v: Violations,
  options: Connection['options'],
  known: (typeof brokerKinds)['SQS']['options'],
): void {
  for (const [name, value] of Object.entries(options).slice(0, optionsMax + 1)) {
    const check = known[name]
    const names = Object.keys(known)
    const field = `connection.options[${JSON.stringify(name)}]`
    if (check === undefined) {
      const what = names.length === 0 ? 'there is none' : `known are ${names.join(', ')}`
      v.add(field, `is not an option of this kind: ${what}`)
      continue
    }
    const wrong = check(value)
    if (wrong !== '') v.add(field, wrong)
  }
}

function checkedName({
  namespace,
  connectionId,
}: Pick<Connection, 'namespace' | 'connectionId'>): Name {
  const v = new Violations()
  const name = nameOf(v, '', { namespace, connectionId })
  v.check()
  return name
}

function nameOf(
  v: Violations,
  path: string,
  named: Pick<Connection, 'namespace' | 'connectionId'>,
): Name {
  const namespace = checkNamespace(v, `${path}namespace`, named.namespace)
  const id = named.connectionId
  if (!namePatterns.resourceId.test(id)) {
    v.add(`${path}connection_id`, 'is required: 1 to 100 of [A-Za-z0-9_.-]')
  }
  return { namespace, id, key: `${namespace}/${id}` }
}

function encoded({ namespace, id }: Name, connection: Connection): Uint8Array {
  const own = { namespace, connectionId: id, etag: '', createTime: null, updateTime: null }
  return codec.encode({ ...connection, ...own })
}

function toWire({ record, message }: Resource<Connection>): Connection {
  return {
    ...message,
    etag: etagOf(record?.version ?? 0),
    createTime: toTimestamp(record?.createdMs ?? 0) as Connection['createTime'],
    updateTime: toTimestamp(record?.updatedMs ?? 0) as Connection['updateTime'],
  }
}
