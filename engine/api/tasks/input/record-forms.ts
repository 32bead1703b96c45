// Records the input forms of new tasks in the catalog (seen-forms.ts). Only the first task of a
// form causes a write. If that write fails, the task is still created, and a later one tries again.

import type { ResourceChange } from '#engine/catalog/resource-table'
import { detectLanguage, encodeSeenForms, listSeenForms } from '#engine/catalog/seen-forms'
import { memoized, setBounded } from '#engine/kernel/caches'
import { SchedulerError } from '#engine/kernel/errors'
import { chainedContentType, readInputForm, stepFormKey } from '#engine/kernel/input-form'
import type { WireTask } from '#engine/kernel/wire-types'
import { joinKey } from '#machine'
import { namePatterns } from '#proto'
import type { CallContext, ServiceContext } from '#engine/api/request/context'
import { commitChanges } from '#engine/api/request/resource-calls'

export interface JobForm {
  readonly job: string
  readonly form: string
}

const writeTimeoutMs = 500
const retryAfterMs = 60_000
const triesRememberedMax = 10_000
/** A batch with more new forms than this leaves the rest to later calls. */
const writesPerCallMax = 16
const formPattern = /^[0-9a-f]{12}$/

/** Holds, for each node's store, the monotonic time at which it last tried to record each form. */
const triesOf = memoized((_store: object) => new Map<string, number>())

export function readJobForm({ target, contentType = '', metadata }: WireTask): JobForm | undefined {
  const job = target?.worker?.handler
  if (!job) return undefined
  const isStep = contentType === chainedContentType
  const form = isStep ? metadata?.[stepFormKey] : readInputForm(contentType)
  return form ? { job, form } : undefined
}

export async function recordForms(
  context: ServiceContext,
  tasks: readonly { readonly namespace: string; readonly input?: JobForm | undefined }[],
  call: CallContext,
): Promise<void> {
  const { store, view, clock } = context
  // Of the clients that write forms, only that for Node speaks gRPC.
  const language = call.userAgent === undefined ? 'node' : detectLanguage(call.userAgent)
  const isSeen = (key: string, form: string): boolean =>
    listSeenForms(store.table, key).some((one) => one.form === form && one.language === language)
  const planChange = (key: string, form: string): ResourceChange[] => {
    if (isSeen(key, form)) return []
    const forms = [...listSeenForms(store.table, key), { form, language, firstMs: clock.wallMs() }]
    const expected = store.table.get('seenForms', key)?.version ?? 'absent'
    return [{ kind: 'seenForms', key, expected, value: encodeSeenForms(forms) }]
  }
  const writes: Promise<unknown>[] = []
  for (const { namespace, input } of tasks) {
    if (input === undefined || writes.length === writesPerCallMax) continue
    const { job, form } = input
    const key = joinKey(namespace, job)
    if (isSeen(key, form)) continue
    // The task has not been validated yet.
    const isValid = namePatterns.handler.test(job) && formPattern.test(form)
    if (!isValid || view.namespace(namespace) === undefined) continue
    if (!claimTry(context, `${key} ${form} ${language}`)) continue
    const write = { call: { timeoutMs: writeTimeoutMs }, requestId: '', method: 'RecordForm' }
    writes.push(commitChanges(context, write, () => planChange(key, form)).catch(ignoreRefusal))
  }
  if (writes.length > 0) await Promise.all(writes)
}

/** Keeps a full catalog, or one without a leader, from slowing down every call. */
function claimTry({ store, clock }: ServiceContext, name: string): boolean {
  const [tries, nowMs] = [triesOf(store), clock.monotonicMs()]
  if (nowMs < (tries.get(name) ?? -Infinity) + retryAfterMs) return false
  setBounded(tries, name, nowMs, triesRememberedMax)
  return true
}

function ignoreRefusal(error: unknown): void {
  if (!(error instanceof SchedulerError)) throw error
}
