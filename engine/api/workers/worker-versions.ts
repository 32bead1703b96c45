// Finds out which versions of an application could read a task that one of its workers could not.
// A worker's labels give its version. The shard's leader decides what follows (JOB-4).

import {
  buildDeclarationKey,
  decodeDeclaration,
  isRollingOut,
  isWaiting,
  listDeclarations,
  outlineOf,
  revisionLabel,
  rolloutMsMax,
  type StoredDeclaration,
} from '#engine/catalog/declaration-record'
import { applicationLabel } from '#engine/catalog/job-record'
import { detectLanguage, findDeployTime, listSeenForms } from '#engine/catalog/seen-forms'
import type { AttemptReport } from '#engine/delivery/attempt'
import { chainedContentType, readInputForm, stepFormKey } from '#engine/kernel/input-form'
import type { HeldTask, WorkerVersions } from '#engine/dispatch/workers/work-calls'
import { splitSpec } from '#engine/shard/codec/spec-parts'
import { specToWire } from '#engine/shard/codec/task-spec'
import { namespaceOf, siblingKey, splitKey, type TaskRecord } from '#machine'
import type { ServiceContext } from '../request/context.ts'
import { locate, readShard } from '../request/shard-calls.ts'
import { readStepLevel } from '../request/step-clients.ts'

type Labels = Readonly<Record<string, string>>

/** The label for a change of code that does not change the declaration, and so the revision. */
const versionLabel = 'schedd/version'
const readTimeoutMs = 5_000
/** The error type of a worker that could run the task only by ignoring a field of its input. */
const unknownField = 'UnknownField'

export interface WorkerIdentity {
  readonly labels: Labels
  readonly clientVersion?: string
}

export interface ServingWorker extends WorkerIdentity {
  readonly namespace: string
  readonly workerId: string
  readonly queues: readonly string[]
  readonly adoptedQueues?: readonly string[]
  /** An empty list means all handlers. */
  readonly handlers: readonly string[]
  readonly draining: boolean
}

export function formatVersion(labels: Labels): string {
  const declared = `${labels[applicationLabel] ?? ''} ${labels[revisionLabel] ?? ''}`
  const replays = ['', ' steps'][readStepLevel(labels)] ?? ' signals'
  return `${declared} ${labels[versionLabel] ?? ''}${replays}`
}

/**
 * Returns whether the worker skips a job's stored steps. It says so in a label, because older nodes
 * would refuse a new field over REST.
 */
export function replaysSteps({ labels }: WorkerIdentity): boolean {
  return readStepLevel(labels) > 0
}

/** Returns whether the worker has asked for this queue, or has adopted it (JOB-6). */
export function takesFrom(
  { queues, adoptedQueues }: Pick<ServingWorker, 'queues' | 'adoptedQueues'>,
  queue: string,
): boolean {
  return queues.includes(queue) || adoptedQueues?.includes(queue) === true
}

/** Returns whether the worker takes new tasks with this handler from this queue. */
export function isServing(
  worker: ServingWorker,
  task: { readonly namespace: string; readonly queue: string; readonly handler: string },
): boolean {
  const { namespace, handlers, draining } = worker
  if (draining || namespace !== task.namespace || !takesFrom(worker, task.queue)) return false
  return task.handler === '' || handlers.length === 0 || handlers.includes(task.handler)
}

export function createVersionFinder(
  context: ServiceContext & { readonly workers: () => Promise<readonly ServingWorker[]> },
): (held: HeldTask, report: AttemptReport) => Promise<WorkerVersions> {
  // A deploy can make thousands of tasks unreadable at once. They share each round of calls.
  let listing: Promise<readonly ServingWorker[]> | undefined
  const listWorkers = () => (listing ??= context.workers().finally(() => (listing = undefined)))
  return async ({ key }, report) => {
    const { namespace, id } = splitKey(key)
    const { shard } = locate(context, namespace, id)
    const read = readShard(context, shard, { tasks: [key] }, { timeoutMs: readTimeoutMs })
    const [{ tasks }, everywhere] = await Promise.all([read, listWorkers()])
    const [task] = tasks
    if (task === undefined) return { own: '', others: [] }
    const workers = everywhere.filter((worker) => worker.namespace === namespace)
    const wanted = {
      namespace,
      queue: task.definition.queue,
      handler: task.definition.extra?.handler ?? '',
    }
    const { labels = {}, clientVersion = '' } =
      workers.find(({ workerId }) => workerId === task.lease?.worker) ?? {}
    const serving = workers.filter((worker) => isServing(worker, wanted))
    const others = new Set(serving.map((worker) => formatVersion(worker.labels)))
    const declarations = listDeclarations(
      context.store.table,
      namespace,
      labels[applicationLabel] ?? '',
    )
    const canIgnoreFields = report.details?.errorType === unknownField
    const form = readFormOfTask(task)
    const hasForm = (one: StoredDeclaration): boolean =>
      outlineOf(one).jobs.get(wanted.handler)?.form === form
    // The producers of a new version are often deployed before its workers. A deploy step has then
    // announced that version, which counts until its first worker can speak for it.
    for (const declaration of declarations) {
      const { revision } = declaration
      const hasWorkers = serving.some((worker) => worker.labels[revisionLabel] === revision)
      const mayHelp = !canIgnoreFields || hasForm(declaration)
      if (!hasWorkers && mayHelp && isRollingOut(declaration, context.clock.wallMs()))
        others.add(revision)
    }
    const versions = { own: formatVersion(labels), others: [...others], canIgnoreFields }
    const own = declarations.find(({ revision }) => revision === labels[revisionLabel])
    // An undeclared worker's form is unknown, but it is another if the worker reports such a field.
    const isOtherForm = own === undefined ? canIgnoreFields : !hasForm(own)
    if (form === '' || !isOtherForm) return versions
    // If only earlier deploys had the task's form, the field was removed on purpose. A task that
    // would fail instead is always worth the wait, since its producer may be part of a rollback.
    const orders = declarations.filter(hasForm).map(({ order = Infinity }) => order)
    const wasRemoved = orders.length > 0 && Math.max(...orders) < (own?.order ?? 0)
    if (canIgnoreFields && wasRemoved) return versions
    // Even without a deploy step, a producer's workers should start soon after the producer.
    const inputMs = await findInputTime(context, task)
    if (!canIgnoreFields) return { ...versions, expectedUntilMs: inputMs + rolloutMsMax }
    // A field that no worker ever learns must not delay every task, so all tasks of a form share
    // one wait. It begins again when a revision with that form is declared or rolled back.
    const declaredMs = declarations.filter(hasForm).map(({ record }) => record.updatedMs)
    const deployMs = Math.max(findFormTime(context, task, form, clientVersion), ...declaredMs)
    return { ...versions, expectedUntilMs: Math.min(inputMs, deployMs) + rolloutMsMax }
  }
}

type Catalog = Pick<ServiceContext, 'store' | 'clock'>

/**
 * Returns whether the task has another form than the worker, and no deploy is about to change that.
 * The worker may then ignore fields at once. If it had to give the task back first, each task would
 * lose its place in the line and count twice against a rate limit.
 */
export function isLastingDifference(
  context: Catalog,
  task: TaskRecord,
  form: string,
  { labels, clientVersion = '' }: WorkerIdentity,
): boolean {
  // The later events of a digest may have a newer form than its task.
  if (task.extra?.collected !== undefined) return false
  const { table } = context.store
  const namespace = namespaceOf(task.key)
  const { [applicationLabel]: application = '', [revisionLabel]: revision = '' } = labels
  const hasForm = (one: StoredDeclaration): boolean =>
    outlineOf(one).jobs.get(task.definition.extra?.handler ?? '')?.form === form
  const own = table.get('declaration', buildDeclarationKey({ namespace, application, revision }))
  if (own === undefined || hasForm(decodeDeclaration(own))) return false
  if (decodeDeclaration(own).state !== 'current') return false
  const untilMs = findFormTime(context, task, form, clientVersion) + rolloutMsMax
  if (context.clock.wallMs() < untilMs) return false
  const declarations = listDeclarations(table, namespace, application)
  return !declarations.some((one) => isWaiting(one) || hasForm(one))
}

function findFormTime({ store }: Catalog, task: TaskRecord, form: string, client: string): number {
  const jobKey = siblingKey(task.key, task.definition.extra?.handler ?? '')
  return findDeployTime(listSeenForms(store.table, jobKey), form, detectLanguage(client))
}

/** Returns the form of a task's input, or '' if its producer has named none. */
export function readFormOfTask({ definition }: TaskRecord): string {
  const { contentType } = splitSpec(definition.spec)
  if (contentType !== chainedContentType) return readInputForm(contentType)
  return specToWire(definition.spec).metadata[stepFormKey] ?? ''
}

/** Returns when the producer wrote the input. A schedule's runs all have the schedule's input. */
async function findInputTime(context: ServiceContext, task: TaskRecord): Promise<number> {
  if (task.origin === undefined) return task.createdAtMs
  const { namespace, id } = splitKey(task.origin.scheduleKey)
  const { shard } = locate(context, namespace, id)
  const read = { schedules: [task.origin.scheduleKey] }
  const { schedules } = await readShard(context, shard, read, { timeoutMs: readTimeoutMs })
  return schedules[0]?.createdAtMs ?? 0
}
