// Messages between the main thread and the webhook thread, in msgpack: a structured clone of
// objects costs several times as much. Both ends are one build, so the layouts are not formats.

import { Packr } from 'msgpackr'
import type { OpenCredential } from '#engine/catalog/secrets/secret-source'
import type { AttemptReport, WebhookAttempt } from '../attempt.ts'

export interface WebhookLimits {
  readonly concurrency: number
  readonly connectionsPerOrigin: number
  /** Networks that webhooks may reach although they are private, as CIDR. */
  readonly allowNetworks: readonly string[]
}

export interface ThreadOptions extends WebhookLimits {
  /** Makes the tokens by which receivers report later; absent: none can. */
  readonly reportKey: Uint8Array | undefined
  /** The kernel's monotonic clock, in milliseconds, when the main thread's stood at zero. */
  readonly monotonicZeroMs: number
}

export interface ToThread {
  /** Packed {@link Order}s. */
  readonly orders: Uint8Array
  /** New session deadlines, with the numbers by which orders refer to them. */
  readonly deadlines: readonly (readonly [number, SharedArrayBuffer])[]
  /** Changed signing keys and credentials. */
  readonly secrets: readonly SecretUpdate[]
  /** The node's quorum-bounded wall time when the monotonic clock stood at zero. */
  readonly wallZeroMs: number
  /** Set once, at shutdown: the grace period for running attempts. */
  readonly stopWithinMs?: number
}

export interface FromThread {
  /** Packed {@link ReportFields}. */
  readonly reports: Uint8Array
  /** Everything has been reported, and nothing more is sent. */
  readonly isStopped: boolean
}

export type SecretUpdate =
  | { readonly type: 'keys'; readonly name: string; readonly lookup: Lookup<readonly string[]> }
  | { readonly type: 'credential'; readonly name: string; readonly lookup: Lookup<OpenCredential> }

/** Undefined: no secret has that name. */
export type Lookup<Value> = { readonly value: Value } | { readonly error: string } | undefined

/** Aborts the attempt with this number. */
export type CutFields = [run: number, why: string]

export type StartFields = [
  run: number,
  /** Number of the session deadline; 0: none. */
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
  url: string,
  method: string,
  /** Name, value, name, value … */
  headers: string[],
  body: Uint8Array,
  contentType: string,
  responseBytesMax: number,
  signingSecret: string,
  unsigned: boolean,
  credential: string,
  /** Empty: there is no trace. */
  trace: [string, string] | [],
]

export type Order = CutFields | StartFields

export type ReportFields = [
  run: number,
  outcome: AttemptReport['outcome'],
  status: number,
  startedAtMs: number,
  endedAtMs: number,
  /** Absent for a success with an empty response. */
  more?: Omit<AttemptReport, 'outcome' | 'status' | 'startedAtMs' | 'endedAtMs'>,
]

const packr = new Packr({ useRecords: false, encodeUndefinedAsNil: true })
const nothing = new Uint8Array(0)

/** Copies into a buffer of its own, which can be transferred to another thread. */
export function pack(items: readonly Order[] | readonly ReportFields[]): Uint8Array<ArrayBuffer> {
  return new Uint8Array(packr.pack(items))
}

export function unpack<Item extends Order | ReportFields>(bytes: Uint8Array): Item[] {
  return packr.unpack(bytes) as Item[]
}

export function startFieldsOf(
  attempt: WebhookAttempt,
  { run, trust }: { readonly run: number; readonly trust: number },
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
    webhook.url,
    webhook.method,
    Object.entries(webhook.headers).flat(),
    webhook.body,
    webhook.contentType,
    webhook.responseBytesMax,
    webhook.signingSecret ?? '',
    webhook.unsigned === true,
    webhook.credential ?? '',
    trace === undefined ? [] : [trace.traceparent, trace.tracestate],
  ]
}

/** The caller adds the lease deadline. */
export function attemptOfFields(f: StartFields): WebhookAttempt {
  const [traceparent, tracestate = ''] = f[20]
  const headers: Record<string, string> = Object.create(null)
  for (let i = 0; i < f[13].length; i += 2) headers[f[13][i] as string] = f[13][i + 1] as string
  return {
    namespace: f[3],
    taskId: f[4],
    attempt: f[5],
    maxAttempts: f[6],
    token: f[7],
    scheduledMs: f[8],
    scheduleId: f[9],
    timeoutMs: f[10],
    webhook: {
      url: f[11],
      method: f[12],
      headers,
      body: f[14],
      contentType: f[15],
      responseBytesMax: f[16],
      signingSecret: f[17],
      unsigned: f[18],
      credential: f[19],
      ...(traceparent === undefined ? {} : { trace: { traceparent, tracestate } }),
    },
  }
}

export function reportFieldsOf(run: number, report: AttemptReport): ReportFields {
  const { outcome, status, startedAtMs, endedAtMs, ...more } = report
  const fields: ReportFields = [run, outcome, status, startedAtMs, endedAtMs]
  if (outcome !== 'SUCCEEDED' || more.details !== undefined) fields.push(more)
  return fields
}

export function reportOfFields(f: ReportFields): AttemptReport {
  const [, outcome, status, startedAtMs, endedAtMs, more] = f
  const head = { outcome, status, startedAtMs, endedAtMs }
  if (more === undefined) return { ...head, error: '', response: nothing, retryAfterMs: 0 }
  // Copied, because the response outlives the rest of the message buffer.
  return { ...head, ...more, response: new Uint8Array(more.response) }
}
