// Stands before the handlers of the API: who asks, and whether it may.
// Owns: the order of both questions and the audit between them.  Does not: know methods (roles.ts)
// or keys (callers.ts).

import type { Clock, Timer } from '#base/clock'
import { decodeOperation, type OperationRequest } from '#engine/catalog/operation-record'
import type { ResourceStore } from '#engine/catalog/resource-store'
import { SchedulerError } from '#engine/kernel/errors'
import { notFound } from '../request/resource-calls.ts'
import type { CallContext, Handler, StreamHandler } from '../request/status.ts'
import type { Caller, Callers, Proof } from './callers.ts'
import type { Refusals } from './refusals.ts'
import { definesNamespace, namespacesIn, withoutContents } from './request-scope.ts'
import { type MethodRule, onlyLooks, type Role, roleToCancel, ruleOf, suffices } from './roles.ts'

/** Who listens to a stream is asked for its rights this often. */
export const recheckMs = 1_000

type Handlers = Readonly<Record<string, Handler>>

/** Throws if the caller may not. */
export type Demand = (role: Role, namespace: string) => void

/** A role that a request needs, and where; undefined: in all namespaces and the cluster. */
interface Need {
  readonly role: Role | undefined
  readonly namespace: string | undefined
}

export class Guard {
  readonly callers: Callers
  readonly refusals: Refusals
  readonly #door: ResourceStore
  readonly #clock: Clock

  constructor(
    callers: Callers,
    {
      door,
      clock,
      refusals,
    }: { readonly door: ResourceStore; readonly clock: Clock; readonly refusals: Refusals },
  ) {
    this.callers = callers
    this.refusals = refusals
    this.#door = door
    this.#clock = clock
  }

  /** Outermost: says who asks. */
  withCallers(handlers: Handlers): Record<string, Handler> {
    return eachOf(handlers, (path, handler) => async (request, call) => {
      if (isProofItself(path, request)) return handler(request, call)
      try {
        const proof = await this.callers.settle(call.proof ?? { authorization: '' })
        const caller = this.callers.callerOf(proof)
        return await handler(request, { ...call, proof, actor: caller.actor, caller })
      } catch (error) {
        this.refusals.note(error, { path, peer: call.peer ?? '', proof: call.proof })
        throw error
      }
    })
  }

  /** Innermost: what is refused is on record as well. */
  withRoles(handlers: Handlers): Record<string, Handler> {
    return eachOf(handlers, (path, handler) => {
      const rule = ruleOf(path)
      return async (request, call) => {
        const { caller } = call
        if (caller === undefined) return handler(request, call)
        const needs = await this.#needsOf(path, request, call)
        for (const need of needs) demand(caller, need, path)
        const callerNow = (): Caller => {
          const now = call.proof === undefined ? caller : this.callers.callerOf(call.proof)
          for (const need of needs) demand(now, need, path)
          return now
        }
        const answer = await handler(request, { ...call, assertStillMay: () => void callerNow() })
        // A worker is given what it is to do.
        if (rule.role === undefined || rule.role === 'ROLE_WORKER') return answer
        // Who waited for what is there now may have lost its rights; what was changed is changed.
        const reader = onlyLooks(path) ? callerNow() : caller
        return seesContents(reader, needs) ? answer : withoutContents(answer)
      }
    })
  }

  /** The same for a stream, as long as it lasts. */
  stream(path: string, handler: StreamHandler, shown: Proof): StreamHandler {
    const judged = this.#judged(path, handler, shown)
    return async (call, ask) => {
      try {
        await judged(call, ask)
      } catch (error) {
        this.refusals.note(error, { path, peer: call.getPeer(), proof: shown })
        throw error
      }
    }
  }

  #judged(path: string, handler: StreamHandler, shown: Proof): StreamHandler {
    const rule = ruleOf(path)
    return async (call) => {
      const settled = this.callers.settle(shown)
      // Who hung up meanwhile is not heard of any more.
      const proof = settled instanceof Promise ? await settled : settled
      if (call.cancelled) return
      const needs: Need[] = []
      const check = (): void => {
        const caller = this.callers.callerOf(proof)
        for (const need of needs) demand(caller, need, path)
      }
      const ask: Demand = (role, namespace) => {
        needs.push({ role, namespace })
        check()
      }
      const { request } = call as { readonly request?: object }
      if (rule.role !== undefined && request !== undefined) {
        needs.push(...needsOf(path, rule, request))
        const write = call.write.bind(call) as (message: object) => boolean
        const told = (message: object): boolean => {
          const isWhole = seesContents(this.callers.callerOf(proof), needs)
          return write(isWhole ? message : withoutContents(message))
        }
        Object.assign(call, { write: told })
      }
      check()
      await this.#whileTrusted(check, call, () => handler(call, ask))
    }
  }

  /** Rejects with why, soon after `check` throws; to its handler the caller has hung up then. */
  async #whileTrusted(
    check: () => void,
    call: Parameters<StreamHandler>[0],
    run: () => Promise<void>,
  ): Promise<void> {
    let refusal: unknown
    const recheckLater = (): Timer =>
      this.#clock.after(recheckMs, () => {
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

  async #needsOf(path: string, request: object, call: CallContext): Promise<readonly Need[]> {
    const rule = ruleOf(path)
    const { operationId } = request as { readonly operationId?: unknown }
    if (!path.startsWith('OperationService/') || typeof operationId !== 'string') {
      return needsOf(path, rule, request)
    }
    const { kind, namespace } = await this.#operation(operationId, call)
    const role = path.endsWith('/CancelOperation') ? roleToCancel(kind) : rule.role
    return [{ role, namespace: namespace === '' ? undefined : namespace }]
  }

  /** Begun at another node it may not be known here yet. */
  async #operation(id: string, call: CallContext): Promise<OperationRequest> {
    const read = () => this.#door.table.get('operation', id)
    if (read() === undefined) await this.#door.refresh(call.timeoutMs)
    const record = read()
    if (record === undefined) throw notFound('operation', id)
    return decodeOperation(record.value).request
  }
}

function needsOf(path: string, rule: MethodRule, request: object): Need[] {
  const { role } = rule
  const { namespace } = request as { readonly namespace?: unknown }
  const isOfAll = namespace === '-' || (rule.emptyIsAll === true && !namespace)
  if (rule.of === 'cluster' || isOfAll) return [{ role, namespace: undefined }]
  const needs: Need[] = [...namespacesIn(path, request)].map((each) => ({ role, namespace: each }))
  // What a tenant may use is not for its own admins to say.
  if (definesNamespace(path, request)) needs.push({ role: 'ROLE_OPERATOR', namespace: undefined })
  return needs
}

/** Whoever has the token that came with a webhook may report about that attempt. */
function isProofItself(path: string, request: object): boolean {
  if (!path.startsWith('WorkerService/')) return false
  const { report } = request as { readonly report?: { readonly reportToken?: string } | null }
  return typeof report?.reportToken === 'string' && report.reportToken !== ''
}

function eachOf(
  handlers: Handlers,
  wrap: (path: string, handler: Handler) => Handler,
): Record<string, Handler> {
  return Object.fromEntries(
    Object.entries(handlers).map(([path, handler]) => [path, wrap(path, handler)]),
  )
}

export function may({ grants }: Caller, role: Role, namespace: string | undefined): boolean {
  return grants.some((grant) => suffices(grant, role, namespace))
}

function seesContents(caller: Caller, needs: readonly Need[]): boolean {
  return needs.every(({ namespace }) => may(caller, 'ROLE_EDITOR', namespace))
}

function demand(caller: Caller, { role, namespace }: Need, path: string): void {
  if (role === undefined || may(caller, role, namespace)) return
  const name = role.replace('ROLE_', '').toLowerCase()
  const where = namespace === undefined ? 'in all namespaces' : `in namespace ${namespace}`
  throw new SchedulerError(
    'PERMISSION_DENIED',
    `${caller.actor} may not call ${path}: it needs the role ${name} ${where}`,
    { metadata: { role: name, namespace: namespace ?? '' } },
  )
}
