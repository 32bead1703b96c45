// Finds the fields that an update changed, for the audit log. It reads the resource before the call
// and compares it with the response. The read and the update are separate steps, so without an etag
// another update can come between them.
//
// Secrets are not hidden here. audit-trail.ts hides them before anything is stored.

import { isDeepStrictEqual } from 'node:util'
import { apiCodec, apiLimits, type JsonValue, type MessageName, snakeCase, toJson } from '#proto'
import type { MessageOutputs } from '#proto'
import { isMessage } from '../access/request-scope.ts'
import type { CallContext } from '../request/context.ts'
import type { Handlers } from '../request/methods.ts'

type Message = Readonly<Record<string, unknown>>

/** One changed field. `before` or `after` is undefined if the field was unset at that time. */
export interface Difference {
  readonly path: readonly string[]
  readonly before: JsonValue | undefined
  readonly after: JsonValue | undefined
}

/**
 * Computes the changed fields from the response of a successful call. `scope` is the namespace of
 * the call's audit record.
 */
export type Differ = (answer: object, scope: string) => Difference[]

interface Call {
  readonly handlers: Handlers
  readonly path: string
  readonly request: Message
  readonly context: CallContext
}

/** The timeout for reading the old resource. It is short because the update waits for the read. */
const readTimeoutMs = 1_000

const updatableResources = [
  'Queue',
  'Schedule',
  'Calendar',
  'Connection',
  'Credential',
  'Namespace',
  'ApiKey',
  'Node',
  'NotificationChannel',
  'NotificationRule',
] as const satisfies readonly MessageName[]

/**
 * Fields that the server changes with every update. They are left out because the caller did not
 * change them.
 */
const bookkeeping = /^(?:etag|version|createTime|updateTime|stats|status)$/
/**
 * The names of map fields. Users choose their keys, so the keys are not converted to snake case.
 */
const maps = /^(?:labels|metadata|headers|options)$/

/**
 * Reads the resource that the call is about to change, and returns a function that compares it with
 * the response. Returns undefined if the call updates nothing or the resource cannot be read.
 */
export async function prepareDiffer(call: Call): Promise<Differ | undefined> {
  const method = call.path.slice(call.path.indexOf('/') + 1)
  const name = updatableResources.find((one) => method === `Update${one}`)
  try {
    return await (name === undefined ? setters[method]?.(call) : prepareUpdateDiffer(name, call))
  } catch {
    // The update will run into the same error and report it.
    return undefined
  }
}

async function callReadMethod<Method extends string>(call: Call, method: Method, fields: object) {
  const codec = apiCodec(`${method}Request` as MessageName)
  const handler = call.handlers[call.path.replace(/\w+$/, method)]
  const timeoutMs = Math.min(call.context.timeoutMs, readTimeoutMs)
  const request = codec.decode(codec.encode(fields))
  const answer = await handler?.(request as never, { ...call.context, timeoutMs })
  return answer as MessageOutputs[`${Method}Response` & MessageName]
}

async function prepareUpdateDiffer(
  name: (typeof updatableResources)[number],
  call: Call,
): Promise<Differ> {
  const { updateMask, ...parts } = call.request as { updateMask?: { paths: string[] } | null }
  const [field = '', sent] = Object.entries(parts).find(([, part]) => isMessage(part)) ?? []
  const jsonOf = (holder: unknown): Message =>
    toJson(name, (holder as Message)[field] as never) as Message
  // The Get request identifies a resource by fields that the resource itself has, so the submitted
  // resource can serve as that request.
  const before = jsonOf(await callReadMethod(call, `Get${name}`, sent as object))
  const masked = (updateMask?.paths ?? []).map((path) => path.split('.')[0])
  const given = masked.length > 0 ? masked : Object.keys(jsonOf(parts)).map(snakeCase)
  // An uploaded iCalendar file is not stored, so compare the calendar fields that it fills.
  const named = given.includes('ics') ? [...given, 'days', 'annual_days', 'weekdays'] : given
  const isMeant = ({ path: [root = ''] }: Difference): boolean =>
    !bookkeeping.test(root) && (named.includes('*') || named.includes(snakeCase(root)))
  return (answer) => compare([], before, jsonOf(answer)).filter(isMeant)
}

const pageSize = apiLimits.pageSizeMax

/** Prepares the comparison for each method that changes something without a Get method. */
const setters: Readonly<Record<string, (call: Call) => Promise<Differ | undefined>>> = {
  async SetKeyLimit(call) {
    const { namespace, queueId, key } = call.request
    const { keys } = await callReadMethod(call, 'ListKeys', {
      namespace,
      queueId,
      keyPrefix: key,
      pageSize: 1,
    })
    const limitsOf = (one: MessageOutputs['Key'] | null | undefined): JsonValue =>
      toJson('Key', { limit: one?.limit ?? null, weight: one?.weight ?? 0 })
    const before = limitsOf(keys.find((one) => one.key === key))
    return (answer) =>
      compare([], before, limitsOf((answer as MessageOutputs['SetKeyLimitResponse']).key))
  },
  async SetHostLimit(call) {
    const { namespace } = call.request
    const all = await callReadMethod(call, 'ListHostLimits', { namespace, pageSize })
    if (all.nextPageToken !== '') return undefined
    return (answer) => {
      const { hostLimit } = answer as MessageOutputs['SetHostLimitResponse']
      const host = hostLimit?.host ?? call.request['host']
      const [before, after] = [all.hostLimits.find((one) => one.host === host), hostLimit].map(
        (one) =>
          toJson('HostLimit', { limit: one?.limit ?? null, connections: one?.connections ?? null }),
      )
      return compare([], before, after)
    }
  },
  async SetSubjectGrants(call) {
    const all = await callReadMethod(call, 'ListSubjectGrants', { pageSize })
    if (all.nextPageToken !== '') return undefined
    const before = all.subjects.find(({ subject }) => subject === call.request['subject'])
    return (answer, scope) => {
      // A namespace's admins can read its audit records, and must not learn about the subject's
      // roles in other namespaces.
      const jsonOf = (grants: readonly MessageOutputs['Grant'][] = []): JsonValue =>
        toJson('SubjectGrants', {
          grants: grants.filter((one) => scope === '' || one.namespace === scope),
        })
      const after = (answer as MessageOutputs['SetSubjectGrantsResponse']).grants
      return compare([], jsonOf(before?.grants), jsonOf(after))
    }
  },
  async ApplyResources() {
    return (answer) =>
      (answer as MessageOutputs['ApplyResourcesResponse']).changes.flatMap(listAppliedDifferences)
  },

  async DeleteApplication() {
    return (answer) =>
      (answer as MessageOutputs['DeleteApplicationResponse']).changes.flatMap(
        listAppliedDifferences,
      )
  },

  async DeclareApplication() {
    return (answer) =>
      (answer as MessageOutputs['DeclareApplicationResponse']).changes.flatMap(
        listAppliedDifferences,
      )
  },
}

/**
 * Lists the differences that an apply made to one resource. Each path begins with the resource's
 * name, such as `queues/mail`.
 */
function listAppliedDifferences(change: MessageOutputs['ResourceChange']): Difference[] {
  const { kind, resourceId, action, fields, error } = change
  if (error !== null || action === 'CHANGE_ACTION_NONE') return []
  const name = `${kind.replace('RESOURCE_KIND_', '').toLowerCase()}s/${resourceId}`
  if (action === 'CHANGE_ACTION_CREATE')
    return [{ path: [name], before: undefined, after: 'created' }]
  if (action === 'CHANGE_ACTION_DELETE')
    return [{ path: [name], before: undefined, after: 'deleted' }]
  const parsed = (text: string): unknown => (text === '' ? undefined : JSON.parse(text))
  return fields.flatMap(({ path, oldValue, newValue }) =>
    compare([name, ...path.split('.')], parsed(oldValue), parsed(newValue)),
  )
}

/** Compares two JSON values recursively. Scalars and lists are compared as a whole. */
function compare(path: readonly string[], before: unknown, after: unknown): Difference[] {
  if (isDeepStrictEqual(before, after)) return []
  const whole = [{ path, before, after } as Difference]
  const isObject = (one: unknown): boolean =>
    one === undefined || (isMessage(one) && !Array.isArray(one))
  if (!isObject(before) || !isObject(after)) return whole
  const [old, fresh] = [before ?? {}, after ?? {}] as [Message, Message]
  const names = [...new Set([...Object.keys(old), ...Object.keys(fresh)])]
  const member = (of: Message, name: string): unknown =>
    Object.hasOwn(of, name) ? of[name] : undefined
  // The mere presence of an empty message can be a setting, such as a condition of a notification
  // rule.
  if (names.length === 0) return whole
  return names.flatMap((name) => compare([...path, name], member(old, name), member(fresh, name)))
}

/** Formats a path as in an update mask, with field names in snake case joined by dots. */
export function formatFieldPath(path: readonly string[]): string {
  const isData = (at: number): boolean =>
    maps.test(path[at - 1] ?? '') || path[at]?.includes('/') === true
  return path.map((step, at) => (isData(at) ? step : snakeCase(step))).join('.')
}
