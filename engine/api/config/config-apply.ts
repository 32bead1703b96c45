// Applies a list of desired resources in two passes. The first runs against an in-memory copy of
// the resources, so that the ordinary services validate everything. The second writes to the
// cluster, on condition that the etags from the first pass are unchanged.
//   RESOURCE-5. Nothing changes if any resource is invalid. A concurrent change between the passes
//       is not overwritten; if it produced the desired state, that counts as success.

import type { ResourceStore } from '#engine/catalog/resource-store'
import { resourceKinds, ResourceTable } from '#engine/catalog/resource-table'
import { SchedulerError } from '#engine/kernel/errors'
import { hash53 } from '#engine/kernel/hash'
import { Violations } from '#engine/kernel/violations'
import type { MessageOutputs } from '#proto'
import type { CallContext, ResourceContext } from '../request/context.ts'
import type { Handlers } from '../request/methods.ts'
import { toRichStatus } from '../request/status.ts'
import {
  applySteps,
  type GivenResource,
  invoke,
  isMissing,
  hasAnyErrorCode,
  upsert,
} from './config-calls.ts'
import {
  type ConfigKind,
  creationOrder,
  type Deletion,
  type Message,
  getStringField,
} from './config-kinds.ts'
import { type Plan, planResource } from './config-plan.ts'
import { listConfiguredKeys, planStateSteps } from './config-states.ts'

type Status = NonNullable<MessageOutputs['ResourceChange']['error']>

export interface ConfigContext extends ResourceContext {
  /** Builds the resource services on top of the given store. */
  readonly handlersOn: (store: ResourceStore) => Handlers
}

/** The error codes of a lost race with another writer. */
const raceLost: readonly string[] = ['RESOURCE_EXISTS', 'SCHEDULE_EXISTS', 'VERSION_MISMATCH']

export class ConfigApply {
  private readonly context: ConfigContext
  private readonly real: Handlers

  constructor(context: ConfigContext) {
    this.context = context
    this.real = context.handlersOn(context.store)
  }

  /**
   * Lists one page of resources. The default queue and namespace have no etag while they exist only
   * implicitly.
   */
  async listPage(
    kind: ConfigKind,
    paging: { readonly namespace: string; readonly pageSize: number; readonly pageToken: string },
    call: CallContext,
  ): Promise<{ readonly found: readonly Message[]; readonly next: string }> {
    const method = `List${kind.message}s`
    const request = { ...paging, view: 'VIEW_FULL' }
    const answer = await invoke({ handlers: this.real, call }, kind, { method, request })
    const found = answer[`${kind.field}s`] as readonly Message[]
    const next = getStringField(answer, 'nextPageToken')
    return { found, next }
  }

  /**
   * Runs the first pass and returns the plans. Throws INVALID_ARGUMENT with the violations of all
   * resources.
   */
  async planAll(given: GivenResource[], namespace: string, call: CallContext): Promise<Plan[]> {
    const copy = { ...(await this.createScratchCopy(call)), namespace, call }
    const plans = new Map<GivenResource, Plan>()
    const wrong = new Map<GivenResource, SchedulerError>()
    await forEachInCreationOrder(given, async (one) => {
      try {
        plans.set(one, await planResource(copy, one))
      } catch (error) {
        if (!(error instanceof SchedulerError) || error.tryAgain !== 'no') throw error
        if (error.code === 'VERSION_MISMATCH') throw error
        wrong.set(one, error)
      }
    })
    const v = new Violations()
    for (const one of given) {
      const error = wrong.get(one)
      for (const { field, description } of error ? toRequestViolations(error, one) : [])
        v.add(field, description)
    }
    v.check()
    return given.flatMap((one) => plans.get(one) ?? [])
  }

  /** Runs the second pass. Returns the error, if any, of each plan and then of each deletion. */
  async applyPlans(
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
    await forEachInCreationOrder([...planned.keys()], async (given) => {
      const one = planned.get(given)
      if (one === undefined || one.action === 'NONE') return
      const as = { namespace, requestId: deriveRequestId(requestId, given) }
      await this.applyPlan(one, as, call).catch(async (error: unknown) => {
        const isAsDesired =
          hasAnyErrorCode(error, raceLost) && (await this.isAsDesired(given, namespace, call))
        if (!isAsDesired) errors.set(one, toStatus(error))
      })
    })
    const isWhole = errors.size === 0
    for (const one of deletions) {
      // Delete nothing after a failed write, because the resource that failed may be the
      // replacement for this one.
      if (!isWhole) {
        errors.set(one, toStatus(deletionSkippedError))
        continue
      }
      const { kind, id, etag } = one
      const request = {
        namespace,
        [kind.idField]: id,
        etag,
        cancelTasks: one.cancelsRuns === true,
        requestId: deriveRequestId(requestId, one),
      }
      const deletion = { method: `Delete${kind.message}`, request }
      await invoke({ handlers: this.real, call }, kind, deletion).catch((error: unknown) => {
        if (!isMissing(error)) errors.set(one, toStatus(error))
      })
    }
    return [...plans, ...deletions].map((one) => errors.get(one))
  }

  private async applyPlan(
    { given, action, before, redefines, isOver }: Plan,
    { namespace, requestId }: { readonly namespace: string; readonly requestId: string },
    call: CallContext,
  ): Promise<void> {
    const { store, clock } = this.context
    const nowMs = clock.wallMs()
    const scope = { handlers: this.real, namespace, call, nowMs }
    const etag = getStringField(before, 'etag')
    const write = { given, isNew: action === 'CREATE', etag, requestId, isOver }
    const now = before === undefined || redefines ? (await upsert(scope, write)).made : before
    const { kind, id } = given
    const isQueue = kind.field === 'queue'
    const keys = isQueue ? listConfiguredKeys(store.table, { namespace, queueId: id }, nowMs) : []
    const steps = planStateSteps(kind, given, { message: now, keys }, nowMs)
    await applySteps(scope, given, { steps, etag: getStringField(now, 'etag'), requestId })
  }

  /** Makes a scratch copy of the current resources. Changes to it never reach the cluster. */
  private async createScratchCopy(call: CallContext) {
    const { store, clock } = this.context
    await store.refresh(call.timeoutMs)
    const records = resourceKinds.flatMap((kind) => store.table.list(kind))
    const lastVersion = records.reduce((last, { version }) => Math.max(last, version), 0)
    const table = new ResourceTable({ lastVersion, records, requests: [] })
    const change: ResourceStore['change'] = async (set) => table.apply(set)
    const handlers = this.context.handlersOn({ table, change, refresh: async () => {} })
    return { handlers, table, nowMs: clock.wallMs() }
  }

  /**
   * Returns whether the resource is already in the desired state, which the winner of a race may
   * have produced.
   */
  private async isAsDesired(
    given: GivenResource,
    namespace: string,
    call: CallContext,
  ): Promise<boolean> {
    try {
      const { action } = await planResource(
        { ...(await this.createScratchCopy(call)), namespace, call },
        given,
      )
      return action === 'NONE'
    } catch (error) {
      // The caller gets the error of the lost race, not that of this check.
      if (error instanceof SchedulerError) return false
      throw error
    }
  }
}

/** The number of resources that are applied concurrently, so that they share disk writes. */
const atOnceMax = 32

/**
 * Runs `act` on each resource. One kind is finished before the next begins, because later kinds
 * refer to earlier ones.
 */
async function forEachInCreationOrder(
  given: readonly GivenResource[],
  act: (one: GivenResource) => Promise<void>,
): Promise<void> {
  for (const field of creationOrder) {
    const next = given.filter(({ kind }) => kind.field === field).values()
    const work = async (): Promise<void> => {
      for (const one of next) await act(one)
    }
    await Promise.all(Array.from({ length: atOnceMax }, work))
  }
}

/** Converts one resource's error into violations whose field paths refer to the whole request. */
function toRequestViolations(error: SchedulerError, { kind, path }: GivenResource) {
  const at = `${kind.field}.`
  if (error.violations.length === 0) return [{ field: path, description: error.message }]
  return error.violations.map(({ field, ...rest }) => ({
    field: field.startsWith(at) ? `${path}.${field.slice(at.length)}` : `${path}.${field}`,
    ...rest,
  }))
}

/** Derives a request id per resource, so that each change of a retried call is idempotent. */
function deriveRequestId(requestId: string, { kind, id }: GivenResource | Deletion): string {
  return requestId && `apply-${hash53(`${requestId}\n${kind.field}\n${id}`).toString(36)}`
}

const deletionSkippedError = new SchedulerError(
  'RESOURCE_BUSY',
  'it was not deleted, because another resource could not be applied',
)

function toStatus(error: unknown): Status {
  const { code, message } = toRichStatus(error)
  return { code, message, details: [] }
}
