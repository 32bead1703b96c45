// Authentication and authorization middleware for the API's handlers. A call passes through
// authentication, then the audit log, then authorization. callers.ts identifies a caller from its
// credentials (a `Proof`), and method-table.ts says which role each method needs.

import type { Timer } from '#base/clock'
import { decodeOperation, type OperationRequest } from '#engine/catalog/operation-record'
import { SchedulerError } from '#engine/kernel/errors'
import type {
  CallContext,
  Caller,
  Demand,
  Proof,
  ResourceContext,
  Role,
} from '../request/context.ts'
import { type MethodRule, propertiesOf } from '../request/method-table.ts'
import type { Handler, Handlers } from '../request/methods.ts'
import { operationTable } from '../request/operation-table.ts'
import { notFound } from '../request/resource-calls.ts'
import type { StreamHandler } from '../request/status.ts'
import type { Callers } from './callers.ts'
import type { Refusals } from './refusals.ts'
import { definesNamespace, findRequestNamespaces, redactContents } from './request-scope.ts'
import { grantsRole } from './roles.ts'

/** Open streams are authorized again this often. */
export const recheckMs = 1_000

/** A role that a request needs; an undefined namespace means cluster-wide. */
interface RequiredRole {
  readonly role: Role | undefined
  readonly namespace: string | undefined
}
type GuardContext = Pick<ResourceContext, 'store' | 'clock'> & { readonly refusals: Refusals }

export class Guard {
  readonly callers: Callers
  readonly refusals: Refusals
  readonly #options: GuardContext

  constructor(callers: Callers, context: GuardContext) {
    this.callers = callers
    this.refusals = context.refusals
    this.#options = context
  }

  /** Wraps the handlers with authentication. This is the outermost wrapper. */
  withAuthentication(handlers: Handlers): Handlers {
    return wrapEach(handlers, (path, handler) => async (request, call) => {
      if (hasReportToken(path, request)) return handler(request, call)
      try {
        const proof = await this.callers.verifyToken(call.proof ?? { authorization: '' })
        const caller = this.callers.authenticate(proof)
        return await handler(request, { ...call, proof, actor: caller.actor, caller })
      } catch (error) {
        this.refusals.record(error, { path, peer: call.peer ?? '', proof: call.proof })
        throw error
      }
    })
  }

  /**
   * Wraps the handlers with authorization. This is the innermost wrapper, so that the audit log
   * also records denied calls.
   */
  withAuthorization(handlers: Handlers): Handlers {
    return wrapEach(handlers, (path, handler) => {
      const { rule, writes } = propertiesOf(path)
      return async (request, call) => {
        const { caller } = call
        if (caller === undefined) return handler(request, call)
        const needs = await this.#resolveRequiredRoles(path, request, call)
        for (const need of needs) assertHasRole(caller, need, path)
        const callerNow = (): Caller => {
          const now = call.proof === undefined ? caller : this.callers.authenticate(call.proof)
          for (const need of needs) assertHasRole(now, need, path)
          return now
        }
        const answer = await handler(request, { ...call, assertStillMay: () => void callerNow() })
        // Responses to workers are not redacted, because workers need the payloads of their tasks.
        if (rule.role === undefined || rule.role === 'ROLE_WORKER') return answer
        // A read is authorized again, because the caller may have lost its rights while the call
        // was waiting. A write is not, because it has already taken effect.
        const reader = writes ? caller : callerNow()
        return maySeePayloads(reader, needs) ? answer : redactContents(answer)
      }
    })
  }

  /** Authenticates and authorizes a stream for as long as it lasts. */
  protectStream(path: string, handler: StreamHandler, presented: Proof): StreamHandler {
    const authorized = this.#authorizeStream(path, handler, presented)
    return async (call, demandRole) => {
      try {
        await authorized(call, demandRole)
      } catch (error) {
        this.refusals.record(error, { path, peer: call.getPeer(), proof: presented })
        throw error
      }
    }
  }

  #authorizeStream(path: string, handler: StreamHandler, presented: Proof): StreamHandler {
    const { rule } = propertiesOf(path)
    return async (call) => {
      const settled = this.callers.verifyToken(presented)
      // If the client disconnects while its token is being verified, the handler would miss the
      // event. Check for that before starting the handler.
      const proof = settled instanceof Promise ? await settled : settled
      if (call.cancelled) return
      const needs: RequiredRole[] = []
      const check = (): void => {
        const caller = this.callers.authenticate(proof)
        for (const need of needs) assertHasRole(caller, need, path)
      }
      const demandRole: Demand = (role, namespace) => {
        needs.push({ role, namespace })
        check()
      }
      const { request } = call as { readonly request?: object }
      if (rule.role !== undefined && request !== undefined) {
        needs.push(...listRequiredRoles(path, rule, request))
        const write = call.write.bind(call) as (message: object) => boolean
        const isRedacted = (): boolean => !maySeePayloads(this.callers.authenticate(proof), needs)
        const redactedWrite = (message: object): boolean =>
          write(isRedacted() ? redactContents(message) : message)
        Object.assign(call, { write: redactedWrite, isRedacted: isRedacted() })
      }
      check()
      await this.#runWhileAuthorized(check, call, () => handler(call, demandRole))
    }
  }

  /**
   * Runs a stream's handler and repeats `check` periodically. Once `check` throws, the handler sees
   * a disconnect, and the stream fails with the error from `check`.
   */
  async #runWhileAuthorized(
    check: () => void,
    call: Parameters<StreamHandler>[0],
    run: () => Promise<void>,
  ): Promise<void> {
    let refusal: unknown
    const recheckLater = (): Timer =>
      this.#options.clock.after(recheckMs, () => {
        try {
          check()
          timer = recheckLater()
        } catch (error) {
          refusal = error
          call.emit('cancelled', 'revoked')
        }
      })
    let timer = recheckLater()
    try {
      await run()
    } finally {
      timer.cancel()
    }
    if (refusal !== undefined) throw refusal
  }

  async #resolveRequiredRoles(
    path: string,
    request: object,
    call: CallContext,
  ): Promise<readonly RequiredRole[]> {
    const { rule } = propertiesOf(path)
    const { operationId } = request as { readonly operationId?: unknown }
    if (!path.startsWith('OperationService/') || typeof operationId !== 'string') {
      return listRequiredRoles(path, rule, request)
    }
    const { kind, namespace } = await this.#readOperation(operationId, call)
    const isCancel = path === 'OperationService/CancelOperation'
    const { role } = isCancel ? propertiesOf(operationTable[kind].startedBy).rule : rule
    return [{ role, namespace: namespace === '' ? undefined : namespace }]
  }

  /**
   * Returns the request that started an operation. If the operation was started on another node,
   * this replica may not have applied it yet, so the store is refreshed before it is reported as
   * missing.
   */
  async #readOperation(id: string, call: CallContext): Promise<OperationRequest> {
    const read = () => this.#options.store.table.get('operation', id)
    if (read() === undefined) await this.#options.store.refresh(call.timeoutMs)
    const record = read()
    if (record === undefined) throw notFound('operation', id)
    return decodeOperation(record.value).request
  }
}

function listRequiredRoles(path: string, rule: MethodRule, request: object): RequiredRole[] {
  const { role } = rule
  const { namespace } = request as { readonly namespace?: unknown }
  if (namespace === '-' && rule.filtersAll === true) return []
  const isOfAll = namespace === '-' || (rule.emptyIsAll === true && !namespace)
  if (rule.of === 'cluster' || isOfAll) return [{ role, namespace: undefined }]
  const needs: RequiredRole[] = [...findRequestNamespaces(path, request)].map((each) => ({
    role,
    namespace: each,
  }))
  // Changing a namespace's own settings needs an operator, because a tenant's admins must not set
  // their own quotas.
  if (definesNamespace(path, request)) needs.push({ role: 'ROLE_OPERATOR', namespace: undefined })
  return needs
}

/**
 * A webhook receiver that reports on an attempt is authorized by that attempt's report token, and
 * needs no other credentials.
 */
function hasReportToken(path: string, request: object): boolean {
  if (!path.startsWith('WorkerService/')) return false
  const { report } = request as { readonly report?: { readonly reportToken?: string } | null }
  return typeof report?.reportToken === 'string' && report.reportToken !== ''
}

export function wrapEach(all: Handlers, wrap: (path: string, one: Handler) => Handler): Handlers {
  return Object.fromEntries(Object.entries(all).map(([path, one]) => [path, wrap(path, one)]))
}

export function callerHasRole(
  { grants }: Caller,
  role: Role,
  namespace: string | undefined,
): boolean {
  return grants.some((grant) => grantsRole(grant, role, namespace))
}

function maySeePayloads(caller: Caller, needs: readonly RequiredRole[]): boolean {
  return needs.every(({ namespace }) => callerHasRole(caller, 'ROLE_EDITOR', namespace))
}

function assertHasRole(caller: Caller, { role, namespace }: RequiredRole, path: string): void {
  if (role === undefined || callerHasRole(caller, role, namespace)) return
  const name = role.replace('ROLE_', '').toLowerCase()
  const where = namespace === undefined ? 'in all namespaces' : `in namespace ${namespace}`
  throw new SchedulerError(
    'PERMISSION_DENIED',
    `${caller.actor} may not call ${path}: it needs the role ${name} ${where}`,
    { metadata: { role: name, namespace: namespace ?? '' } },
  )
}
