// The one path on which every button and form changes the cluster.
//   ACTION-1. A request id is sent again only while the outcome of its first use is unknown. After
//       a success, a refusal or a failure, the next press has a new one. The outcome is also unknown
//       while the request is still under way.
//   ACTION-2. Success is reported only when the action's operation has ended.
//   ACTION-3. A repeat counts its relative times from the press that first sent the request.

import { notify, notifyUnderWay } from '../elements/notices.ts'
import type { Message } from '../messages.ts'
import { withInputClockAt } from '../text/input-clock.ts'
import { plural } from '../text/wording.ts'
import { ApiError, apiEvents, failureText, get, newRequestId, path, Unconfirmed } from './api.ts'
import { plainMessage } from './plain-message.ts'

type Operation = Message<'Operation'>

/** The result of an action whose work goes on after the call has returned. */
export interface Started {
  /** The operations that the action has started. Usually there is one. */
  readonly operations: readonly (Operation | undefined)[]
  /** Builds the success notice from their sum. */
  readonly done: (ended: Pick<Operation, 'succeededCount' | 'notes'>) => string
}

/** The text of the success notice, which may be empty, or operations to follow. */
export type Outcome = string | Started

export interface Submission {
  /** Identifies the button or the form's draft, also after its dialog was closed and reopened. */
  readonly key: string
  /** Names the action in the notices about its operation. */
  readonly name: string
  /** What the user has entered. */
  readonly input?: unknown
  /** A schedctl command to show in the success notice. */
  readonly command?: string | undefined
  readonly act: (requestId: string) => Promise<Outcome>
}

interface OpenRequest {
  readonly id: string
  /** The input, and how many actions had succeeded, when the id was made. */
  readonly context: string
  /** False while the request has only been checked by a dry run. */
  readonly mayHaveApplied: boolean
  readonly madeAtMs: number
  /** Unset after a warning, because "in 2h" should count from the press that goes ahead. */
  readonly sentAtMs?: number
}

/** The cluster may forget a request id after ten minutes, and would then make its change again. */
const repeatableMs = 5 * 60_000

const openRequests = new Map<string, OpenRequest>()
let successCount = 0

export const forgetRequest = (key: string): void => void openRequests.delete(key)

/** Identifies a button or a form among those of all pages. */
export const buildActionKey = (...names: readonly string[]): string =>
  [location.hash.split('?')[0], ...names].join(' ')

/** Performs an action and shows its success. The caller shows the error if this rejects. */
export async function runAction(submission: Submission): Promise<void> {
  const { key, input, act } = submission
  const context = JSON.stringify([input, successCount])
  const earlier = openRequests.get(key)
  openRequests.delete(key)
  const isRepeat = earlier?.context === context && Date.now() - earlier.madeAtMs < repeatableMs
  // Neither id is safe here. A new one could create a second task. With the old one, the cluster
  // would answer as before, and so ignore new input, or a second pause that follows a resume.
  if (!isRepeat && earlier?.mayHaveApplied) {
    throw new Unconfirmed(
      'Your earlier attempt got no answer, and may have worked. Check that first.',
    )
  }
  const request: OpenRequest = isRepeat
    ? earlier
    : { id: newRequestId(), context, mayHaveApplied: false, madeAtMs: Date.now() }
  const { sentAtMs = Date.now() } = request
  // If no answer comes, the user may close the form, reopen its draft and press again.
  const underWay = { ...request, sentAtMs, mayHaveApplied: true }
  openRequests.set(key, underWay)
  const acting = withInputClockAt(sentAtMs, () => act(request.id))
  const outcome = await acting.catch((error: unknown) => {
    if (isOutcomeUnknown(error) || openRequests.get(key) !== underWay) throw error
    if (error instanceof Unconfirmed) openRequests.set(key, request)
    else if (isTemporary(error)) openRequests.set(key, { ...request, sentAtMs })
    else forgetRequest(key)
    throw error
  })
  if (openRequests.get(key)?.id === request.id) forgetRequest(key)
  successCount += 1
  if (typeof outcome !== 'string') await follow(outcome, submission)
  else if (outcome !== '') notify(outcome, false, submission.command)
}

function isOutcomeUnknown(error: unknown): boolean {
  if (error instanceof ApiError) return /DEADLINE_EXCEEDED|UNKNOWN|INTERNAL/.test(error.status)
  // `fetch` reports a network failure as a TypeError.
  return error instanceof TypeError || (error instanceof Error && isOutcomeUnknown(error.cause))
}

/** Such an error says nothing about an earlier attempt with the same request id. */
const isTemporary = (error: unknown): boolean =>
  error instanceof ApiError && /UNAVAILABLE|RESOURCE_EXHAUSTED/.test(error.status)

/**
 * How long a dialog stays open for its operation. Most refusals come within this time, and so
 * appear beside the input that caused them.
 */
const foregroundMs = 3_000

const sleep = (ms: number): Promise<void> => new Promise((wake) => setTimeout(wake, ms))

async function follow({ operations, done }: Started, { name, command }: Submission): Promise<void> {
  const reported = Promise.all(operations.map(awaitSuccess)).then((ended) => {
    const sum = ended.reduce((total, one) => total + Number(one.succeededCount ?? 0), 0)
    const notes = ended.flatMap((one) => one.notes ?? [])
    notify(done({ succeededCount: String(sum), notes }), false, command)
  })
  if (await Promise.race([reported.then(() => true), sleep(foregroundMs)])) return
  notifyUnderWay(`${name}: under way. Operations shows the progress.`)
  reported.catch((error: unknown) => notify(`${name}: ${failureText(error)}`, true))
}

/** Polls an operation until it ends, also through an outage. Rejects unless it did all its work. */
async function awaitSuccess(started: Operation | undefined): Promise<Operation> {
  if (started === undefined) return {}
  const at = path`/v1/operations/${started.operationId ?? ''}`
  let operation = started
  for (let waitMs = 100; operation.endTime === undefined; waitMs = Math.min(2 * waitMs, 1_000)) {
    await sleep(waitMs)
    try {
      operation = (await get<'GetOperationResponse'>(at)).operation ?? operation
    } catch (error) {
      if (!isOutcomeUnknown(error) && !isTemporary(error)) throw error
    }
  }
  apiEvents.dispatchEvent(new Event('changed'))
  assertSucceeded(operation)
  return operation
}

/** Throws the error of an ended operation, as if its call had been refused. */
export function assertSucceeded({ state, error, failedCount, failures }: Operation): void {
  if (state === 'OPERATION_STATE_CANCELLED') throw new Error('It was stopped before its end.')
  if (error) throw ApiError.fromBody({ ...(error as object), status: 'FAILED_PRECONDITION' })
  if (failedCount === undefined) return
  const [{ resourceId = '', error: cause } = {}] = failures ?? []
  throw new Error(
    `${plural(failedCount, 'change')} failed. ${resourceId}: ${plainMessage(cause?.message)}`,
  )
}
