// Finds the queues in which a worker takes tasks although it has not asked for them. When a deploy
// or a rollback moves a job, its delayed tasks, retries and schedules stay in a queue that the
// worker's code may never have heard of.
//   JOB-6. A worker that serves a job's own queue also runs that job in the application's queues
//       that its revision does not declare. It never adopts a queue that its revision declares, so
//       a division of the work among processes or pools stays as the code has it.

import { listDeclarations, outlineOf, revisionLabel } from '#engine/catalog/declaration-record'
import { applicationLabel } from '#engine/catalog/job-record'
import type { ResourceReader } from '#engine/catalog/resource-store'
import type { ResourceView } from '#engine/catalog/resource-view'
import type { Interest } from '#engine/dispatch/workers/work-calls'
import { joinKey } from '#machine'
import type { ServingWorker } from '#engine/api/workers/worker-versions'

/** Each adopted queue is one more thing for every shard to announce. */
const queuesMax = 20
/** Workers choose their own labels, so the cache needs a bound. */
const revisionsMax = 1_000

type Worker = Pick<ServingWorker, 'namespace' | 'queues' | 'handlers' | 'labels'>

/** The jobs whose tasks may wait in `queue`, each with the queue that the revision gives it. */
interface Stray {
  readonly queue: string
  readonly jobs: readonly { readonly jobId: string; readonly home: string }[]
}

interface Catalog {
  readonly store: { readonly table: ResourceReader }
  readonly view: ResourceView
}

const none: readonly Interest[] = []

export class AdoptedQueues {
  readonly #catalog: Catalog
  /** Every poll asks, so the answers are kept for each revision until the catalog changes. */
  readonly #strays = new Map<string, readonly Stray[]>()
  #generation = -1

  constructor(catalog: Catalog) {
    this.#catalog = catalog
  }

  listInterests({ namespace, queues, handlers, labels }: Worker): readonly Interest[] {
    const [application, revision] = [labels[applicationLabel], labels[revisionLabel]]
    if (application === undefined || revision === undefined) return none
    const strays = this.#findStrays(namespace, application, revision)
    if (strays.length === 0) return none
    const own = new Set(handlers)
    return strays.flatMap(({ queue, jobs }) => {
      const served = jobs
        .filter(({ home }) => queues.includes(home))
        .flatMap(({ jobId }) => [jobId, `${jobId}:failure`])
        .filter((handler) => own.has(handler))
      const isAdopted = served.length > 0 && !queues.includes(queue)
      return isAdopted ? [{ namespace, queue, handlers: served }] : []
    })
  }

  #findStrays(namespace: string, application: string, revision: string): readonly Stray[] {
    const { generation } = this.#catalog.view
    if (generation !== this.#generation || this.#strays.size > revisionsMax) this.#strays.clear()
    this.#generation = generation
    const name = `${joinKey(namespace, application)} ${revision}`
    const found =
      this.#strays.get(name) ?? findStrays(this.#catalog, { namespace, application, revision })
    this.#strays.set(name, found)
    return found
  }
}

function findStrays(
  { store, view }: Catalog,
  { namespace, application, revision }: Record<'namespace' | 'application' | 'revision', string>,
): Stray[] {
  const all = listDeclarations(store.table, namespace, application)
  const declaration = all.find((one) => one.revision === revision)
  if (declaration === undefined) return []
  const own = outlineOf(declaration)
  const outlines = all.map(outlineOf)
  const strays = view.queues(namespace).flatMap(({ message: { queueId: queue, labels } }) => {
    // The queue `default`, or one that an operator has created, does not carry the application's
    // label. Only the jobs that some revision has put there are taken from it.
    const isOwned = labels[applicationLabel] === application
    if (own.queues.has(queue)) return []
    if (!isOwned && !outlines.some(({ queues }) => queues.has(queue))) return []
    const mayWaitHere = (jobId: string): boolean =>
      (isOwned || outlines.some(({ jobs }) => jobs.get(jobId)?.queue === queue)) &&
      !view
        .jobsNamed(namespace, jobId)
        .some((job) => job.application !== application && job.queue === queue)
    const jobs = [...own.jobs].map(([jobId, job]) => ({ jobId, home: job.queue }))
    return [{ queue, jobs: jobs.filter(({ jobId }) => mayWaitHere(jobId)) }]
  })
  return strays.filter(({ jobs }) => jobs.length > 0).slice(0, queuesMax)
}
