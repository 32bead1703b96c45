// Applies a stored declaration when only the workers of its revision are left. A deploy step
// declares only once, and a rollback to an earlier image may repeat no such step at all.
//   RESOURCE-9. The server applies a stored declaration only by repeating its call, with its
//       caller's rights. So RESOURCE-8 holds for it, and the audit log has its changes.

import { status } from '@grpc/grpc-js'
import {
  decodeDeclaration,
  decodeDeclaredRequest,
  isRollingOut,
  isWaiting,
  revisionLabel,
  type StoredDeclaration,
} from '#engine/catalog/declaration-record'
import { applicationLabel } from '#engine/catalog/job-record'
import { buildRemovals } from '#engine/catalog/resource-table'
import type { BackgroundJob } from '#engine/kernel/background/scheduler'
import { SchedulerError } from '#engine/kernel/errors'
import { joinKey } from '#machine'
import type { MessageOutputs } from '#proto'
import { findCurrentGrants } from '../access/callers.ts'
import { grantsRole } from '../access/roles.ts'
import type { CallContext, ServiceContext } from '../request/context.ts'
import type { Handler } from '../request/methods.ts'
import { createLeaderJob, type LeaderJobContext, tryChange } from '../service/leader-job.ts'
import type { ServingWorker } from '../workers/worker-versions.ts'
import { cancelOrphanedCallbacks } from './orphaned-callbacks.ts'

export const declarationLimits = {
  /** The time between two looks at the workers, while any declaration waits. */
  intervalMs: 1_000,
  /** The same while none waits, but a rollback could bring back a replaced one. */
  idleIntervalMs: 3_000,
  /** How long a revision's workers must have been alone, since others may be reconnecting. */
  aloneMs: 2_000,
  /** The same for an application without any workers, as after a restart of the whole cluster. */
  desertedMs: 15_000,
  /** The wait after a try that has failed. */
  retryMs: 10_000,
  /** A declaration is dropped if its revision has not taken over within this time. */
  waitMsMax: 7 * 86_400_000,
  timeoutMs: 30_000,
} as const

const transientCodes: ReadonlySet<number> = new Set([
  status.UNAVAILABLE,
  status.DEADLINE_EXCEEDED,
  status.ABORTED,
])

/** Returns whether a change has failed in a way that another try may cure. */
export function mayBeRetried({ error }: MessageOutputs['ResourceChange']): boolean {
  return error !== null && transientCodes.has(error.code)
}

interface ApplierContext extends ServiceContext, LeaderJobContext {
  readonly workers: () => Promise<readonly ServingWorker[]>
  /** The handler of DeclareApplication. */
  readonly declare: Handler
}

/** The background job that applies waiting declarations. A new leader starts its waits again. */
export class DeclarationApplier {
  readonly #context: ApplierContext
  /** The monotonic times at which the declarations that nothing holds back are due. */
  #dueAt = new Map<string, number>()
  #lastRoundMs = -Infinity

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
    const startedMs = clock.monotonicMs()
    const waiting = all.filter(isWaiting)
    if (!all.some((one) => isUnapplied(one, nowMs))) return
    const isIdle = waiting.length === 0 && this.#dueAt.size === 0
    if (isIdle && startedMs < this.#lastRoundMs + declarationLimits.idleIntervalMs) return
    this.#lastRoundMs = startedMs
    const expired = waiting.find(
      ({ record }) => nowMs > record.updatedMs + declarationLimits.waitMsMax,
    )
    if (expired !== undefined) return await this.#drop(expired, 'its revision has never taken over')
    const workers = await this.#context.workers()
    const ready = findReady(all, workers, nowMs)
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
    if (leads()) await cancelOrphanedCallbacks(this.#context, workers, declarationLimits)
  }

  /** Repeats the call, which makes the record current if it succeeds (RESOURCE-9). */
  async #apply(declaration: StoredDeclaration): Promise<void> {
    const { actor, isAdmin, namespace, application, revision } = declaration
    const grant = { role: isAdmin ? 'ROLE_ADMIN' : 'ROLE_EDITOR', namespace } as const
    // A waiting declaration finishes a call of the last days, but a replaced one may be years old.
    if (declaration.state === 'replaced' && actor !== undefined) {
      const { store, clock } = this.#context
      const grants = findCurrentGrants(store.table, actor, clock.wallMs())
      if (!grants.some((held) => grantsRole(held, grant.role, namespace)))
        return await this.#drop(
          declaration,
          `${actor} no longer has the role that it declared with`,
        )
    }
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

  async #drop(declaration: StoredDeclaration, reason: string): Promise<void> {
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
  readonly declaration: StoredDeclaration
  /** How long it has to stay ready before it is applied. */
  readonly waitMs: number
}

function isUnapplied({ state, finishAtMs = Infinity }: StoredDeclaration, nowMs: number): boolean {
  return state !== 'current' || nowMs >= finishAtMs
}

/** Finds, for each application, the declaration that nothing holds back any more. */
function findReady(
  all: readonly StoredDeclaration[],
  workers: readonly ServingWorker[],
  nowMs: number,
): Ready[] {
  const byApplication = Map.groupBy(workers, ({ namespace, labels }) =>
    joinKey(namespace, labels[applicationLabel] ?? ''),
  )
  const unapplied = all.filter((one) => isUnapplied(one, nowMs))
  const newestFirst = unapplied.toSorted((a, b) => b.record.version - a.record.version)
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
