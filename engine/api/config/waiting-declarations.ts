// Keeps the declarations that have to wait for the workers of other revisions, and applies them
// when those have gone. A deploy step declares only once, so nobody else would.
//   RESOURCE-9. The server applies a waiting declaration only by repeating its call, with its
//       caller's rights. So RESOURCE-8 holds for it, and the audit log has its changes.
//
// Old instances keep declaring their own revision during a deploy, so the newest declaration is not
// always the wanted one. Each revision has its own record, and the connected workers choose.

import { status } from '@grpc/grpc-js'
import {
  buildDeclarationKey,
  type DeclarationFacts,
  type DeclareRequest,
  decodeDeclaration,
  decodeDeclaredRequest,
  encodeDeclaration,
  isRollingOut,
  listDeclarations,
  revisionLabel,
  type WaitingDeclaration,
} from '#engine/catalog/declaration-record'
import { applicationLabel } from '#engine/catalog/job-record'
import { buildRemovals, type ResourceChange } from '#engine/catalog/resource-table'
import type { BackgroundJob } from '#engine/kernel/background/scheduler'
import { SchedulerError } from '#engine/kernel/errors'
import { joinKey } from '#machine'
import type { MessageOutputs } from '#proto'
import type { CallContext, ResourceContext } from '../request/context.ts'
import type { Handler } from '../request/methods.ts'
import { commitChanges } from '../request/resource-calls.ts'
import { createLeaderJob, type LeaderJobContext, tryChange } from '../service/leader-job.ts'
import type { ServingWorker } from '../workers/worker-versions.ts'

export const declarationLimits = {
  /** The time between two looks at the workers, while any declaration waits. */
  intervalMs: 1_000,
  /** How long a revision's workers must have been alone, since others may be reconnecting. */
  aloneMs: 2_000,
  /** The same for an application without any workers, as after a restart of the whole cluster. */
  desertedMs: 15_000,
  /** The wait after a try that has failed. */
  retryMs: 10_000,
  /** A declaration is dropped if its revision has not taken over within this time. */
  waitMsMax: 7 * 86_400_000,
  /** The maximum number of waiting declarations of one application. The oldest is dropped. */
  perApplicationMax: 8,
  timeoutMs: 30_000,
} as const

/** Instances that start together declare together. Within this time only the first one writes. */
const rewriteAfterMs = 60_000

/** Returns whether the declaration is stored already, and storing it again would add nothing. */
export function isDeclarationStored(context: ResourceContext, facts: DeclarationFacts): boolean {
  const record = context.store.table.get('declaration', buildDeclarationKey(facts))
  if (record === undefined) return false
  const isFresh = context.clock.wallMs() < record.updatedMs + rewriteAfterMs
  return !facts.isAhead || (decodeDeclaration(record).isAhead && isFresh)
}

export async function storeDeclaration(
  context: ResourceContext,
  facts: DeclarationFacts,
  request: DeclareRequest,
  call: CallContext,
): Promise<void> {
  const { store } = context
  const [key, value] = [buildDeclarationKey(facts), encodeDeclaration(facts, request)]
  await commitChanges(context, { call, requestId: '', method: 'DeclareApplication' }, () => {
    const expected = store.table.get('declaration', key)?.version ?? 'absent'
    const put: ResourceChange = { kind: 'declaration', key, expected, value }
    const others = listDeclarations(store.table, facts.namespace, facts.application)
      .map(({ record }) => record)
      .filter((record) => record.key !== key)
    return [put, ...buildRemovals(others.slice(declarationLimits.perApplicationMax - 1))]
  })
}

/** Drops the waiting declarations that are obsolete once this one has been applied in full. */
export async function dropObsoleteDeclarations(
  context: ResourceContext,
  applied: DeclarationFacts,
  call: CallContext,
): Promise<void> {
  const all = listDeclarations(context.store.table, applied.namespace, applied.application)
  const own = all.find(({ revision }) => revision === applied.revision)
  // A deploy step's declaration must outlive the repeated ones of the running instances, because
  // its own workers have yet to start. Only a later deploy replaces it.
  const isReplaced = ({ record }: WaitingDeclaration): boolean =>
    own?.isAhead === true ? record.version < own.record.version : applied.isAhead
  const obsolete = all.filter((one) => one === own || !one.isAhead || isReplaced(one))
  if (obsolete.length === 0) return
  // If another call has changed one of them meanwhile, it is dropped the next time.
  await tryChange(context, buildRemovals(obsolete.map(({ record }) => record)), call.timeoutMs)
}

const transientCodes: ReadonlySet<number> = new Set([
  status.UNAVAILABLE,
  status.DEADLINE_EXCEEDED,
  status.ABORTED,
])

/** Returns whether a change has failed in a way that another try may cure. */
export function mayBeRetried({ error }: MessageOutputs['ResourceChange']): boolean {
  return error !== null && transientCodes.has(error.code)
}

interface ApplierContext extends ResourceContext, LeaderJobContext {
  readonly workers: () => Promise<readonly ServingWorker[]>
  /** The handler of DeclareApplication. */
  readonly declare: Handler
}

/** The background job that applies waiting declarations. A new leader starts its waits again. */
export class DeclarationApplier {
  readonly #context: ApplierContext
  /** The monotonic times at which the declarations that nothing holds back are due. */
  #dueAt = new Map<string, number>()

  constructor(context: ApplierContext) {
    this.#context = context
  }

  backgroundJobs(): BackgroundJob[] {
    return [
      createLeaderJob(this.#context, {
        name: 'apply waiting declarations',
        everyMs: declarationLimits.intervalMs,
        failure: 'a waiting declaration could not be applied; a later round tries again',
        isEnabled: () => this.#context.store.table.countOf('declaration') > 0,
        run: () => this.#round(),
      }),
    ]
  }

  async #round(): Promise<void> {
    const { store, clock, leads } = this.#context
    const all = store.table.list('declaration').map(decodeDeclaration)
    const nowMs = clock.wallMs()
    const expired = all.find(({ record }) => nowMs > record.updatedMs + declarationLimits.waitMsMax)
    if (expired !== undefined) return await this.#drop(expired, 'its revision has never taken over')
    const ready = findReady(all, await this.#context.workers(), nowMs)
    const startedMs = clock.monotonicMs()
    const nameOf = ({ declaration, waitMs }: Ready): string =>
      `${declaration.record.version} ${waitMs}`
    this.#dueAt = new Map(
      ready.map((one) => [nameOf(one), this.#dueAt.get(nameOf(one)) ?? startedMs + one.waitMs]),
    )
    for (const one of ready) {
      if (!leads() || startedMs < (this.#dueAt.get(nameOf(one)) ?? Infinity)) continue
      this.#dueAt.set(nameOf(one), startedMs + declarationLimits.retryMs)
      await this.#apply(one.declaration)
    }
  }

  /** Repeats the call, which drops the record if it succeeds (RESOURCE-9). */
  async #apply(declaration: WaitingDeclaration): Promise<void> {
    const { actor, isAdmin, namespace, application, revision } = declaration
    const grant = { role: isAdmin ? 'ROLE_ADMIN' : 'ROLE_EDITOR', namespace } as const
    const call: CallContext = {
      timeoutMs: declarationLimits.timeoutMs,
      ...(actor !== undefined && { actor, caller: { actor, grants: [grant] } }),
    }
    try {
      const answer = await this.#context.declare(decodeDeclaredRequest(declaration) as never, call)
      // The client that would log these has gone.
      for (const change of (answer as MessageOutputs['DeclareApplicationResponse']).changes) {
        const problem = change.error?.message ?? change.warnings[0]
        if (problem === undefined) continue
        const fields = { namespace, application, revision, resource: change.resourceId, problem }
        this.#context.warn('a waiting declaration was applied with a problem', fields)
      }
    } catch (error) {
      if (!(error instanceof SchedulerError) || error.tryAgain !== 'no') throw error
      await this.#drop(declaration, error.message)
    }
  }

  async #drop(declaration: WaitingDeclaration, reason: string): Promise<void> {
    const { namespace, application, revision, record } = declaration
    this.#context.warn('a waiting declaration was dropped', {
      namespace,
      application,
      revision,
      reason,
    })
    await tryChange(this.#context, buildRemovals([record]), declarationLimits.timeoutMs)
  }
}

interface Ready {
  readonly declaration: WaitingDeclaration
  /** How long it has to stay ready before it is applied. */
  readonly waitMs: number
}

/** Finds, for each application, the declaration that nothing holds back any more. */
function findReady(
  all: readonly WaitingDeclaration[],
  workers: readonly ServingWorker[],
  nowMs: number,
): Ready[] {
  const byApplication = Map.groupBy(workers, ({ namespace, labels }) =>
    joinKey(namespace, labels[applicationLabel] ?? ''),
  )
  const newestFirst = all.toSorted((a, b) => b.record.version - a.record.version)
  const waiting = Map.groupBy(newestFirst, (one) => joinKey(one.namespace, one.application))
  return [...waiting].flatMap(([name, declarations]) => {
    const running = byApplication.get(name)
    // Without workers, only a recent deploy shows what is wanted. An older one may have been given
    // up, and must not take effect just because the old workers restart.
    const declaration = declarations.find((one) =>
      running === undefined
        ? isRollingOut(one, nowMs)
        : running.every(({ labels }) => labels[revisionLabel] === one.revision),
    )
    const waitMs = running === undefined ? declarationLimits.desertedMs : declarationLimits.aloneMs
    return declaration === undefined ? [] : [{ declaration, waitMs }]
  })
}
