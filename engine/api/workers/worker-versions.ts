// Finds out which versions of an application could read a task that one of its workers could not.
// A worker's labels give its version. The shard's leader decides what follows (JOB-4).
//   JOB-9. A task whose form belongs to a newer or a rolled-back declaration never runs without one
//       of its fields, however late it comes. Only a deploy that moves forward removes a field.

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
  wasRolledBack,
} from '#engine/catalog/declaration-record'
import { applicationLabel } from '#engine/catalog/job-record'
import { detectLanguage, findDeployTime, listSeenForms } from '#engine/catalog/seen-forms'
import type { AttemptReport } from '#engine/delivery/attempt'
import { chainedContentType, readInputForm, stepFormKey } from '#engine/kernel/input-form'
import { unknownField, unknownWait } from '#engine/dispatch/workers/unreadable-tasks'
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
    const errorType = report.details?.errorType
    const lacksField = errorType === unknownField
    const form = readFormOfTask(task)
    const hasForm = (one: StoredDeclaration): boolean =>
      outlineOf(one).jobs.get(wanted.handler)?.form === form
    // The producers of a new version are often deployed before its workers. A deploy step has then
    // announced that version, which counts until its first worker can speak for it.
    for (const declaration of declarations) {
      const { revision } = declaration
      const hasWorkers = serving.some((worker) => worker.labels[revisionLabel] === revision)
      const mayHelp = !lacksField || hasForm(declaration)
      if (!hasWorkers && mayHelp && isRollingOut(declaration, context.clock.wallMs()))
        others.add(revision)
    }
    const known = { own: formatVersion(labels), others: [...others] }
    // A revision does not cover the handler's code, so workers that know the wait may look like
    // this one. And an overloaded handler that has only missed its grace gets further tries.
    if (errorType === unknownWait) return { ...known, patienceMs: rolloutMsMax }
    const own = declarations.find(({ revision }) => revision === labels[revisionLabel])
    const sources = lacksField ? listSourcesOfField(task, declarations, own) : []
    if (isFieldRequired(sources, declarations, own)) {
      const declaredMs = sources.map(({ record }) => record.updatedMs)
      const sinceMs = Math.max(await findInputTime(context, task), ...declaredMs)
      return { ...known, expectedUntilMs: sinceMs + rolloutMsMax }
    }
    const versions = { ...known, canIgnoreFields: lacksField }
    // An undeclared worker's form is unknown, but it is another if the worker reports such a field.
    const isOtherForm = own === undefined ? lacksField : !hasForm(own)
    if (form === '' || !isOtherForm) return versions
    // If only earlier deploys had the task's form, the field was removed on purpose. A task that
    // would fail instead is always worth the wait, since its producer may be part of a rollback.
    if (sources.length > 0) return versions
    // Even without a deploy step, a producer's workers should start soon after the producer.
    const inputMs = await findInputTime(context, task)
    if (!lacksField) return { ...versions, expectedUntilMs: inputMs + rolloutMsMax }
    // A field that no worker ever learns must not delay every task, so all tasks of a form share
    // one wait.
    const deployMs = findFormTime(context, task, form, clientVersion)
    return { ...versions, expectedUntilMs: Math.min(inputMs, deployMs) + rolloutMsMax }
  }
}

/** Lists the declarations whose producers may have written a field that `own` does not know. */
function listSourcesOfField(
  task: TaskRecord,
  declarations: readonly StoredDeclaration[],
  own: StoredDeclaration | undefined,
): StoredDeclaration[] {
  const formIn = (one: StoredDeclaration): string =>
    outlineOf(one).jobs.get(task.definition.extra?.handler ?? '')?.form ?? ''
  const form = readFormOfTask(task)
  if (form === '') return []
  if (own === undefined || formIn(own) !== form)
    return declarations.filter((one) => formIn(one) === form)
  // A digest names only the form of its first event, and any other version may have added the rest.
  const isDigest = task.extra?.collected !== undefined
  return isDigest ? declarations.filter((one) => ![form, ''].includes(formIn(one))) : []
}

/** Returns whether nothing shows that the worker's revision has removed the field (JOB-9). */
function isFieldRequired(
  sources: readonly StoredDeclaration[],
  declarations: readonly StoredDeclaration[],
  own: StoredDeclaration | undefined,
): boolean {
  const isNewer = ({ order = Infinity }: StoredDeclaration): boolean => order >= (own?.order ?? 0)
  if (sources.some(isNewer)) return true
  return sources.length > 0 && sources.every((one) => wasRolledBack(one, declarations))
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
