// Turns the jobs of Google Cloud Scheduler into schedules. Values of secret headers are not copied.

import { z } from 'zod'
import { apiLimits } from '#proto'
import type { Json } from '../output/output.ts'
import { count, parseEntries, labelEntry, buildPayloadFields, validateShape } from './documents.ts'
import {
  clampDuration,
  computeShortHash,
  type Draft,
  translateEntry,
  toValidId,
  type Imported,
} from './draft.ts'
import {
  type ImportOptions,
  isSecretName,
  refuse,
  sameForAllStatuses,
  singleCall,
} from './draft.ts'
import { dialects, splitCronFields, translateCron } from './foreign-cron.ts'

const durationMs = z
  .string()
  .regex(/^\d{1,12}(\.\d+)?s$/)
  .transform((text) => Number.parseFloat(text) * 1_000)
const bytes = z
  .string()
  .regex(/^[\w+/-]*=*$/, 'expected base64')
  .default('')
  .transform((text) => Buffer.from(text, 'base64'))
const texts = z.record(z.string(), z.string()).default({})

const httpTarget = z.object({
  uri: z.string(),
  httpMethod: z.enum(['POST', 'GET', 'HEAD', 'PUT', 'DELETE', 'PATCH', 'OPTIONS']).default('POST'),
  headers: texts,
  body: bytes,
  oidcToken: z.unknown().optional(),
  oauthToken: z.unknown().optional(),
})

const job = z.object({
  name: z.string().min(1),
  description: z.string().optional(),
  schedule: z.string(),
  timeZone: z.string().optional(),
  state: z.string().optional(),
  attemptDeadline: durationMs.default(0),
  retryConfig: z
    .object({
      retryCount: count.default(0),
      maxRetryDuration: durationMs.default(0),
      minBackoffDuration: durationMs.default(5_000),
      maxBackoffDuration: durationMs.default(3_600_000),
      maxDoublings: count.default(5),
    })
    .prefault({}),
  httpTarget: httpTarget.optional(),
  pubsubTarget: z.object({ topicName: z.string(), data: bytes, attributes: texts }).optional(),
  appEngineHttpTarget: z.object({ relativeUri: z.string().default('/'), body: bytes }).optional(),
})

type Job = z.infer<typeof job>
type HttpTarget = z.infer<typeof httpTarget>

const deadlineMsDefault = 180_000
const appEngineDeadlineMsDefault = 600_000

export function importCloudScheduler(text: string, options: ImportOptions): Imported {
  const tool = '"gcloud scheduler jobs list --format json"'
  const entries = parseEntries(text, ['jobs']).map((item, at) =>
    translateEntry(labelEntry(item, ['name'], at), (notes) =>
      translateJob(validateShape(job, item, tool), options, notes),
    ),
  )
  const notes = [
    "Requests have schedd's headers, not X-CloudScheduler-*. Redirects are failures.",
    'A time that a change of clocks skips runs an hour later; one that it repeats runs once.',
    'With "*" or "*/n" in the hours, a skipped time does not run and a repeated one runs twice.',
    'A run that is due during the retries of the one before waits; Cloud Scheduler might skip it.',
  ]
  return { notes, entries }
}

function translateJob(given: Job, options: ImportOptions, notes: string[]): Draft {
  const id = toValidId(given.name.replace(/^projects\/[^/]+\/locations\/([^/]+)\/jobs\//, '$1.'))
  if (/^\s*(every|\d+(st|nd|rd|th)|first|second|third)\b/i.test(given.schedule)) {
    refuse("its schedule is in App Engine's English form", 'write it as a cron expression')
  }
  const cron = translateCron(splitCronFields(given.schedule, [5]), dialects.posix, notes)
  const http = given.httpTarget && !callsGoogle(given.httpTarget) ? given.httpTarget : undefined
  const { attemptTimeoutMsMin, attemptTimeoutPushMsMax, attemptTimeoutWorkerMsMax } = apiLimits
  const timeouts = [
    attemptTimeoutMsMin,
    http ? attemptTimeoutPushMsMax : attemptTimeoutWorkerMsMax,
  ] as const
  return {
    id,
    timing: { ...cron, timeZone: given.timeZone || 'UTC' },
    wasDisabled: given.state === 'PAUSED' || given.state === 'DISABLED',
    // Cloud Scheduler never has two runs of a job in flight: it delays the later one.
    schedule: { description: given.description, overlapPolicy: 'OVERLAP_POLICY_BUFFER_ONE' },
    template: {
      ...(http
        ? buildWebhookTemplate(http, id, options, notes)
        : buildWorkerTemplate(given, id, options, notes)),
      retryPolicy: translateRetryPolicy(given.retryConfig, notes),
      attemptTimeout: clampDuration(
        'The attempt deadline',
        chooseDeadlineMs(given, notes),
        timeouts,
        notes,
      ),
    },
  }
}

/**
 * Whether the job calls one of Google's own APIs with a Google token. Such a job cannot become a
 * webhook: those APIs accept no credential of schedd, and none should be sent to them.
 */
function callsGoogle({ uri, oauthToken, oidcToken }: HttpTarget): boolean {
  const host = URL.parse(uri)?.hostname ?? ''
  return Boolean(oauthToken ?? oidcToken) && host.endsWith('.googleapis.com')
}

function chooseDeadlineMs(given: Job, notes: string[]): number {
  if (given.attemptDeadline > 0) return given.attemptDeadline
  if (given.appEngineHttpTarget === undefined) return deadlineMsDefault
  notes.push('An attempt has 10 minutes, as with automatic scaling. Other apps had 1 or 24 hours.')
  return appEngineDeadlineMsDefault
}

function translateRetryPolicy(config: Job['retryConfig'], notes: string[]): Json {
  const { retryCount, maxRetryDuration: ageMs, minBackoffDuration: minMs } = config
  if (retryCount === 0 && ageMs === 0) return singleCall
  if (retryCount > 0 && ageMs > 0) {
    notes.push('Retries end at the first of their two limits; Cloud Scheduler waited for both.')
  }
  if (retryCount === 0 || retryCount > config.maxDoublings + 1) {
    notes.push(
      'The wait between retries keeps doubling up to its maximum; maxDoublings is not kept.',
    )
  }
  const { minBackoffMsMin, minBackoffMsMax, maxBackoffMsMax, retryAgeMsMin, retryAgeMsMax } =
    apiLimits
  const longest = [Math.max(minMs, minBackoffMsMin), maxBackoffMsMax] as const
  return {
    maxAttempts: retryCount === 0 ? -1 : Math.min(retryCount + 1, apiLimits.attemptsMax),
    maxAge: clampDuration(
      'The retry duration',
      ageMs || retryAgeMsMax,
      [retryAgeMsMin, retryAgeMsMax],
      notes,
    ),
    minBackoff: clampDuration('The first wait', minMs, [minBackoffMsMin, minBackoffMsMax], notes),
    maxBackoff: clampDuration('The longest wait', config.maxBackoffDuration, longest, notes),
    backoffMultiplier: 2,
    jitter: 0,
    ignoreRetryAfter: true,
    rules: sameForAllStatuses,
  }
}

/** These headers are not copied, because the sending scheduler generates them. */
const computedHeader =
  /^(user-agent|content-(length|type)|host|x-cloudscheduler.*|x-(google|appengine)-.*)$/i
const reservedHeader = new RegExp(
  '^(webhook-.*|task-.*|schedule-id|scheduled-time|trigger-source|idempotency-key|' +
    'connection|keep-alive|te|trailer|transfer-encoding|upgrade|expect|proxy-.*)$',
  'i',
)

function buildWebhookTemplate(
  http: HttpTarget,
  id: string,
  options: ImportOptions,
  notes: string[],
): Json {
  const { uri: url, httpMethod: method, body } = http
  const parsed = URL.parse(url)
  if (parsed === null || !/^https?:$/.test(parsed.protocol))
    refuse('its uri is not an HTTP URL', 'correct it')
  if (parsed.username || parsed.password) {
    refuse(
      'its uri has a user name or password',
      'remove them, and add a basic credential afterwards',
    )
  }
  if (method === 'OPTIONS' || (body.length > 0 && !method.startsWith('P'))) {
    refuse(`schedd cannot send this ${method} request`, 'use POST, or let a worker make the call')
  }
  const all = Object.entries(http.headers)
  const kept = all.filter(([name]) => !computedHeader.test(name))
  const [reserved] = kept.find(([name]) => reservedHeader.test(name)) ?? []
  if (reserved !== undefined)
    refuse(`schedd sets the header ${reserved} itself`, 'remove or rename it')
  const [secret, second] = kept.map(([name]) => name).filter(isSecretName)
  const hasToken = Boolean(http.oidcToken ?? http.oauthToken)
  if (second !== undefined || (hasToken && secret !== undefined)) {
    refuse('it sends two secrets, and a webhook has one credential', 'remove one, or use a worker')
  }
  let credential: string | undefined
  if (hasToken) {
    credential =
      options.credential ??
      refuse(
        "schedd cannot make the tokens of Google's service accounts",
        'let the receiver accept a credential of schedd, and name that with --credential',
      )
    notes.push(`It sends the credential "${credential}" instead of a token of Google.`)
  } else if (secret !== undefined) {
    credential = `${id.replaceAll(/[:~]/g, '-').slice(0, 80)}-${computeShortHash(id)}`
    notes.push(`The header ${secret} is left out. Put it in the credential "${credential}".`)
  }
  const plain = kept.filter(([name]) => name !== secret)
  const headers = plain.length > 0 ? Object.fromEntries(plain) : undefined
  const [, contentType] = all.find(([name]) => /^content-type$/i.test(name)) ?? []
  const webhook = { url, method: `HTTP_METHOD_${method}`, headers, credential }
  // Keep the content type even if there is no body, because receivers may check the header.
  const payload = buildPayloadFields(body, contentType ?? 'application/octet-stream')
  return { target: { webhook }, contentType, ...payload }
}

function buildWorkerTemplate(
  given: Job,
  id: string,
  options: ImportOptions,
  notes: string[],
): Json {
  const { pubsubTarget: pubsub, appEngineHttpTarget: app, httpTarget: api } = given
  const body = pubsub?.data ?? (app ?? api)?.body ?? refuse('it has no target', 'add one')
  const address = api
    ? `${URL.parse(api.uri)?.hostname} with a token of Google`
    : "App Engine's internal address"
  const call = pubsub ? `publish to ${pubsub.topicName}` : `call ${address}`
  if (options.toWorkers !== true) {
    const other = api ? '' : ', or give it an httpTarget'
    refuse(`schedd cannot ${call}`, `add --to-workers and let a worker do it${other}`)
  }
  notes.push(`A worker with the handler ${id} has to ${call}.`)
  if (!pubsub) notes.push('Only the body is kept, not the path, method, headers and routing.')
  const attributes = Object.keys(pubsub?.attributes ?? {})
  if (attributes.length > 0) notes.push(`These attributes are not kept: ${attributes.join(', ')}.`)
  return { target: { worker: { handler: id } }, ...buildPayloadFields(body) }
}
