// How resources come to be as they are given: first on a copy of what there is, so that everything
// is checked by the methods that do it, then in the cluster.
// Owns: the two passes, their order, etags between them.  Does not: know what a resource means, or
// what has to change (config-plan.ts).
//   RESOURCE-5. Nothing is changed if one of the resources is wrong. What was changed by someone
//       else between the two passes is not overwritten; if they made it as it is to be, that is
//       done.

import type { KeyMessage } from '#engine/catalog/key-record'
import type { ResourceStore } from '#engine/catalog/resource-store'
import { SchedulerError } from '#engine/kernel/errors'
import { hash53 } from '#engine/kernel/hash'
import { Violations } from '#engine/kernel/violations'
import type { MessageOutputs } from '#proto'
import type { ResourceContext } from '../request/resource-calls.ts'
import { type CallContext, richStatusOf } from '../request/status.ts'
import { ask, type GivenResource, type Handlers, isMissing, isOf, make } from './config-calls.ts'
import {
  type ConfigKind,
  type Deletion,
  makingOrder,
  type Message,
  textOf,
} from './config-kinds.ts'
import { type Plan, planOf, takeAll } from './config-plan.ts'
import { heldKeysOf, stepsTo } from './config-states.ts'
import { OverlayStore } from './overlay-store.ts'

type Status = NonNullable<MessageOutputs['ResourceChange']['error']>

export interface ConfigContext extends ResourceContext {
  /** The methods of all services of resources, on these resources. */
  readonly handlersOn: (door: ResourceStore) => Handlers
}

/** How services say that somebody else was first. */
const raceLost: readonly string[] = ['RESOURCE_EXISTS', 'SCHEDULE_EXISTS', 'VERSION_MISMATCH']

export class ConfigApply {
  private readonly context: ConfigContext
  private readonly real: Handlers

  constructor(context: ConfigContext) {
    this.context = context
    this.real = context.handlersOn(context.door)
  }

  /** Keys of a queue that are not as the others. */
  keysOf(namespace: string, queueId: string): readonly KeyMessage[] {
    const { door, clock } = this.context
    return heldKeysOf(door.table, { namespace, queueId }, clock.wallMs())
  }

  /** A page of what there is of a kind, without the queue and namespace that nobody made. */
  async page(
    kind: ConfigKind,
    paging: { readonly namespace: string; readonly pageSize: number; readonly pageToken: string },
    call: CallContext,
  ): Promise<{ readonly found: readonly Message[]; readonly next: string }> {
    const method = `List${kind.message}s`
    const request = { ...paging, view: 'VIEW_FULL' }
    const answer = await ask({ handlers: this.real, call }, kind, { method, request })
    const found = answer[`${kind.field}s`] as readonly Message[]
    const next = textOf(answer, 'nextPageToken')
    return { found: found.filter(({ etag }) => etag !== ''), next }
  }

  /** Throws INVALID_ARGUMENT with everything that is wrong, each with its place. */
  async check(
    given: readonly GivenResource[],
    namespace: string,
    call: CallContext,
  ): Promise<Plan[]> {
    const copy = { ...(await this.copy(call)), namespace, call }
    const plans = new Map<GivenResource, Plan>()
    const wrong = new Map<GivenResource, SchedulerError>()
    await eachByKind(given, async (one) => {
      try {
        plans.set(one, await planOf(copy, one))
      } catch (error) {
        if (!(error instanceof SchedulerError) || error.tryAgain !== 'no') throw error
        if (error.code === 'VERSION_MISMATCH') throw error
        wrong.set(one, error)
      }
    })
    const v = new Violations()
    for (const one of given) {
      const error = wrong.get(one)
      for (const { field, description } of error ? placed(error, one) : [])
        v.add(field, description)
    }
    v.check()
    return given.flatMap((one) => plans.get(one) ?? [])
  }

  /** What went wrong with each, in the order of the plans and deletions; undefined: nothing. */
  async carryOut(
    what: {
      readonly plans: readonly Plan[]
      readonly deletions: readonly Deletion[]
      readonly namespace: string
      readonly requestId: string
    },
    call: CallContext,
  ): Promise<(Status | undefined)[]> {
    const { plans, deletions, namespace, requestId } = what
    const errors = new Map<Plan | Deletion, Status>()
    const planned = new Map(plans.map((plan) => [plan.given, plan]))
    await eachByKind([...planned.keys()], async (given) => {
      const one = planned.get(given)
      if (one === undefined || one.action === 'NONE') return
      const as = { namespace, requestId: partOf(requestId, given) }
      await this.carryOutOne(one, as, call).catch(async (error: unknown) => {
        const isSo = isOf(error, raceLost) && (await this.isSo(given, namespace, call))
        if (!isSo) errors.set(one, statusOf(error))
      })
    })
    const isWhole = errors.size === 0
    for (const one of deletions) {
      // What may replace it was not made.
      if (!isWhole) {
        errors.set(one, statusOf(stays))
        continue
      }
      const { kind, id, etag } = one
      const request = { namespace, [kind.idField]: id, etag, requestId: partOf(requestId, one) }
      const deletion = { method: `Delete${kind.message}`, request }
      await ask({ handlers: this.real, call }, kind, deletion).catch((error: unknown) => {
        if (!isMissing(error)) errors.set(one, statusOf(error))
      })
    }
    return [...plans, ...deletions].map((one) => errors.get(one))
  }

  private async carryOutOne(
    { given, action, before, redefines, isOver }: Plan,
    { namespace, requestId }: { readonly namespace: string; readonly requestId: string },
    call: CallContext,
  ): Promise<void> {
    const { door, clock } = this.context
    const nowMs = clock.wallMs()
    const place = { handlers: this.real, namespace, call, nowMs }
    const etag = textOf(before, 'etag')
    const making = {
      given,
      action: action as 'CREATE',
      etag,
      requestId,
      validateOnly: false,
      isOver,
    }
    const now = before === undefined || redefines ? await make(place, making) : before
    const { kind, id } = given
    const isQueue = kind.field === 'queue'
    const keys = isQueue ? heldKeysOf(door.table, { namespace, queueId: id }, nowMs) : []
    const steps = stepsTo(kind, given, { message: now, keys }, nowMs)
    await takeAll(place, given, { steps, etag: textOf(now, 'etag'), requestId })
  }

  /** What there is, to be changed without consequences. */
  private async copy(call: CallContext) {
    const { door, clock } = this.context
    await door.refresh(call.timeoutMs)
    const overlay = new OverlayStore(door.table)
    const handlers = this.context.handlersOn(overlay)
    return { handlers, table: overlay.table, nowMs: clock.wallMs() }
  }

  /** Somebody else was first: it may be as it is to be all the same. */
  private async isSo(given: GivenResource, namespace: string, call: CallContext): Promise<boolean> {
    try {
      const { action } = await planOf({ ...(await this.copy(call)), namespace, call }, given)
      return action === 'NONE'
    } catch (error) {
      // What was lost is told, not what went wrong in looking after it.
      if (error instanceof SchedulerError) return false
      throw error
    }
  }
}

/** Resources of a kind at a time: each of them waits for a disk, and what waits together shares. */
const atOnceMax = 32

/** Kind after kind, since they use each other. */
async function eachByKind(
  given: readonly GivenResource[],
  act: (one: GivenResource) => Promise<void>,
): Promise<void> {
  for (const field of makingOrder) {
    const next = given.filter(({ kind }) => kind.field === field).values()
    const work = async (): Promise<void> => {
      for (const one of next) await act(one)
    }
    await Promise.all(Array.from({ length: atOnceMax }, work))
  }
}

/** The violations of one resource with their places in the request. */
function placed(error: SchedulerError, { kind, path }: GivenResource) {
  const at = `${kind.field}.`
  if (error.violations.length === 0) return [{ field: path, description: error.message }]
  return error.violations.map(({ field, description }) => ({
    field: field.startsWith(at) ? `${path}.${field.slice(at.length)}` : `${path}.${field}`,
    description,
  }))
}

/** Each change of a repeated call is known as done. */
function partOf(
  requestId: string,
  { kind, id }: { readonly kind: ConfigKind; readonly id: string },
): string {
  return requestId === ''
    ? ''
    : `apply-${hash53(`${requestId}\n${kind.field}\n${id}`).toString(36)}`
}

const stays = new SchedulerError('RESOURCE_BUSY', 'it stays, since not everything else was made')

function statusOf(error: unknown): Status {
  const { code, message } = richStatusOf(error)
  return { code, message, details: [] }
}
