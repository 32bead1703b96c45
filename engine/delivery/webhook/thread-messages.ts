// The messages between the main thread and the webhook thread. The main thread sends orders, which
// start or abort an attempt, and gets reports back. Both identify the attempt by a sequence number
// called `run`.
//
// A batch is packed with msgpack into one transferred buffer, because a structured clone of objects
// costs several times as much. Targets and payloads are copied in their stored form. Both threads
// run the same build, so the layouts can change freely.

import { Packr, RESET_BUFFER_MODE } from 'msgpackr'
import type { DecryptedCredential } from '#engine/catalog/secrets/secret-source'
import { readWebhookTarget } from '#engine/shard/codec/spec-parts'
import type { FailureKind } from '#machine'
import type {
  AttemptReport,
  ExpectedWebhook,
  StoredWebhookAttempt,
  WebhookAttempt,
  WebhookLimits,
} from '../attempt.ts'
import type { PoolReport } from '../handshake-backlog.ts'
import type { LeaseDeadline } from '../lease-deadline.ts'
import { buildStoredRequest } from './stored-request.ts'

export interface ThreadOptions extends WebhookLimits {
  readonly idleConnectionsMax: number | undefined
  /**
   * The key for the tokens with which receivers report a result later. If it is undefined, they
   * cannot.
   */
  readonly reportKey: Uint8Array | undefined
  /**
   * The value of the kernel's monotonic clock, in milliseconds, at which the main thread's
   * monotonic clock was zero.
   */
  readonly monotonicZeroMs: number
}

export interface ToThread {
  /** Packed {@link Order}s. */
  readonly orders: Uint8Array
  /** New session deadlines, with the numbers by which orders refer to them. */
  readonly deadlines: readonly (readonly [number, SharedArrayBuffer])[]
  /** Changed signing keys and credentials. */
  readonly secrets: readonly SecretUpdate[]
  /**
   * The offset from the monotonic clock to the node's quorum-bounded wall clock, which stays close
   * to the time of a majority of nodes.
   */
  readonly wallZeroMs: number
  /** Asks for a message even if no attempt ends, because cold hosts hold places until then. */
  readonly wantsPoolReport: boolean
  /** New limits, which take effect after these orders. */
  readonly limits?: WebhookLimits
  /** The webhooks to connect ahead for. */
  readonly expected?: readonly ExpectedWebhook[]
  /** The webhooks whose early connections are no longer needed. */
  readonly abandoned?: readonly ExpectedWebhook[]
  /** Set once, at shutdown: the grace period for running attempts. */
  readonly stopWithinMs?: number
}

export interface FromThread {
  /** Packed {@link ReportFields}. */
  readonly reports: Uint8Array
  readonly pool: PoolReport
  /** The newest attempt that the pool has seen. */
  readonly lastRun: number
  /** True in the last message, after every attempt has been reported. */
  readonly isStopped: boolean
}

export type SecretUpdate = { readonly namespace: string; readonly id: string } & (
  | { readonly type: 'keys'; readonly lookup: Lookup<readonly string[]> }
  | { readonly type: 'credential'; readonly lookup: Lookup<DecryptedCredential> }
)

/** The result of looking up a secret. It is undefined if no secret has that name. */
export type Lookup<Value> = { readonly value: Value } | { readonly error: string } | undefined

/** Aborts the attempt with this number. */
export type CutFields = [run: number, why: string]

export type StartFields = [
  run: number,
  /**
   * The number of the session deadline that limits sending (lease-deadline.ts), or 0 if there is
   * none.
   */
  trust: number,
  trustRun: number,
  namespace: string,
  taskId: string,
  attempt: number,
  maxAttempts: number,
  token: number,
  scheduledMs: number,
  scheduleId: string,
  timeoutMs: number,
  encodedTarget: Uint8Array,
  body: Uint8Array,
  contentType: string,
  trace: [traceparent: string, tracestate: string] | null,
  awaited: string | null,
  connectionsMax: number | null,
  renewedKey: string | null,
  isRepeatable: boolean,
  needsNewConnection: boolean,
  stamp: string | null,
]

export type Order = CutFields | StartFields

export type ReportFields = [
  run: number,
  outcome: AttemptReport['outcome'],
  status: number,
  startedAtMs: number,
  endedAtMs: number,
  error: string,
  response: Uint8Array | null,
  details: [kind: FailureKind, errorType: string, contentType: string, truncated: boolean] | null,
  retryAfterMs: number,
  backoffMs: number | null,
  snoozeMs: number | null,
  isInterrupted: boolean,
]

const packr = new Packr({ useRecords: false, encodeUndefinedAsNil: true })
const nothing = new Uint8Array(0)

/** Packs the items into a buffer of their own, which can be transferred to another thread. */
export function pack(items: readonly Order[] | readonly ReportFields[]): Uint8Array<ArrayBuffer> {
  // In this mode msgpackr writes over the same bytes next time. Otherwise it would fill and abandon
  // its large buffers, which only a full collection frees.
  return new Uint8Array(packr.pack(items, RESET_BUFFER_MODE))
}

export function unpack<Item extends Order | ReportFields>(bytes: Uint8Array): Item[] {
  return packr.unpack(bytes) as Item[]
}

export function toStartFields(
  attempt: StoredWebhookAttempt,
  run: number,
  trust: number,
): StartFields {
  const { webhook } = attempt
  const { trace } = webhook
  return [
    run,
    trust,
    attempt.trust?.run ?? 0,
    attempt.namespace,
    attempt.taskId,
    attempt.attempt,
    attempt.maxAttempts,
    attempt.token,
    attempt.scheduledMs,
    attempt.scheduleId,
    attempt.timeoutMs,
    webhook.encodedTarget,
    webhook.body,
    webhook.contentType,
    trace === undefined ? null : [trace.traceparent, trace.tracestate],
    attempt.awaited ?? null,
    attempt.connectionsMax ?? null,
    attempt.renewedKey ?? null,
    attempt.isRepeatable === true,
    attempt.needsNewConnection === true,
    attempt.stamp ?? null,
  ]
}

export function fromStartFields(f: StartFields, trust: LeaseDeadline | undefined): WebhookAttempt {
  const trace = f[14] === null ? undefined : { traceparent: f[14][0], tracestate: f[14][1] }
  return {
    namespace: f[3],
    taskId: f[4],
    renewedKey: f[17] ?? undefined,
    attempt: f[5],
    maxAttempts: f[6],
    token: f[7],
    scheduledMs: f[8],
    scheduleId: f[9],
    awaited: f[15] ?? undefined,
    timeoutMs: f[10],
    isRepeatable: f[18],
    needsNewConnection: f[19],
    stamp: f[20] ?? undefined,
    trust,
    connectionsMax: f[16] ?? undefined,
    webhook: buildStoredRequest(readWebhookTarget(f[11]), {
      body: f[12],
      contentType: f[13],
      trace,
    }),
  }
}

export function toReportFields(run: number, report: AttemptReport): ReportFields {
  const { details } = report
  return [
    run,
    report.outcome,
    report.status,
    report.startedAtMs,
    report.endedAtMs,
    report.error,
    report.response.length === 0 ? null : report.response,
    details === undefined
      ? null
      : [details.kind, details.errorType, details.contentType, details.truncated],
    report.retryAfterMs,
    report.backoffMs ?? null,
    report.snoozeMs ?? null,
    report.isInterrupted === true,
  ]
}

export function fromReportFields(f: ReportFields): AttemptReport {
  const details = f[7]
  const report: Writable<AttemptReport> = {
    outcome: f[1],
    status: f[2],
    error: f[5],
    // Copy the response, so that it does not keep the whole message buffer alive.
    response: f[6] === null ? nothing : new Uint8Array(f[6]),
    startedAtMs: f[3],
    endedAtMs: f[4],
    retryAfterMs: f[8],
  }
  if (details !== null) {
    const [kind, errorType, contentType, truncated] = details
    report.details = { kind, errorType, contentType, truncated }
  }
  if (f[9] !== null) report.backoffMs = f[9]
  if (f[10] !== null) report.snoozeMs = f[10]
  if (f[11]) report.isInterrupted = true
  return report
}

type Writable<Of> = { -readonly [Key in keyof Of]: Of[Key] }
