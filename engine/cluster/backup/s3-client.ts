// Sends signed requests to one S3 bucket, with timeouts and retries.
//   BACKUP-11. Only the configured endpoint is contacted, and the issuer of a configured role.
//       Redirects are not followed.

import { createHash } from 'node:crypto'
import { AwsV4Signer } from 'aws4fetch'
import type { Dispatcher } from 'undici'
import { nextTurn, pause, systemClock } from '#base/clock'
import type { AwsKeys } from '#engine/kernel/aws-keys'
import { endpointProblem, type S3Config } from '#engine/kernel/backup-config'
import { type Environment, findRegion, openS3Login, readSetting } from './s3-login.ts'
import { readElementText } from './s3-xml.ts'

const triesMin = 4
/** The delay before the first retry. Each further retry waits three times as long. */
const retryDelayMs = 200
const retryDelayMsMax = 10_000
/**
 * The timeouts for completing an upload. It may take minutes, while the server sends whitespace.
 */
const completion = { timeoutMs: 30 * 60_000, silenceMs: 150_000 } as const
/**
 * How long the first, second and later tries wait for a response to begin. The first wait is short,
 * so that one lost request does not keep the archive from its ten seconds.
 */
const responseWaitsMs = [3_000, 10_000, 20_000] as const
/** The timeout of a request without data. Data extends both limits at `bytesPerSecondMin`. */
const requestTimeoutMs = 20_000
const bytesPerSecondMin = 128 << 10
/** The maximum size of one response, which is a range of a file or a page of a listing. */
export const answerBytesMax: number = 8 << 20
/** The number of bytes hashed in one turn of the event loop. */
const hashedBytesMax = 256 << 10
const reasonCharsMax = 300
/** Caches signing keys by secret and day. Deriving one takes four of a request's five HMACs. */
const signingKeys = new Map<string, ArrayBuffer>()
const signingKeysMax = 16
/** The pools of connections, by proxy and CA. Their idle sockets do not keep a process alive. */
const pools = new Map<string, Dispatcher>()
const poolsMax = 4
/** An idle connection is kept this long. That spans the archive's rounds, and S3 allows it. */
const keepAliveMs = 15_000

export interface S3Request {
  readonly method: 'GET' | 'PUT' | 'POST' | 'DELETE'
  /** The object's key, or '' for a request to the bucket itself. */
  readonly key: string
  readonly query?: Readonly<Record<string, string>>
  readonly range?: string
  readonly body?: Uint8Array
  /**
   * The expected size of the transfer, which extends the timeout. The default is the body's size.
   */
  readonly workBytes?: number
  /** True if the request creates an object or begins a multipart upload. */
  readonly isCreation?: boolean
  readonly isCompletion?: boolean
}

export interface S3Answer {
  readonly status: number
  readonly headers: Readonly<Record<string, string | string[] | undefined>>
  readonly body: Buffer
}

/** An error response from the server. `code` is S3's error code, such as NoSuchKey. */
export class S3Error extends Error {
  override readonly name = 'S3Error'
  readonly code: string

  constructor(code: string, message: string) {
    super(message)
    this.code = code
  }
}

const remedies: Readonly<Record<string, string>> = {
  NoSuchBucket: 'create the bucket or correct the location',
  InvalidAccessKeyId: 'check the access key',
  ExpiredToken: 'replace the session token, or use a role, whose keys are renewed',
  SignatureDoesNotMatch: 'check the secret of the access key',
  AccessDenied:
    'the key needs to list, get, put and delete objects and to list and abort uploads; a policy ' +
    'may also demand backup.s3.serverSideEncryption',
  InvalidObjectState: 'bring the object back from its archive storage class first',
  PermanentRedirect: "set backup.s3.endpoint and backup.s3.region to the bucket's",
  AuthorizationHeaderMalformed: 'check backup.s3.region',
}

export class S3Client {
  private readonly bucket: string
  private readonly config: S3Config
  private readonly env: Environment
  private readonly endpoint: URL
  private readonly retryForMs: number
  /** How far the server's clock is ahead of ours, once it has refused a request for that. */
  private serverAheadMs = 0

  /** A request with a transient failure is tried at least `triesMin` times and for `retryForMs`. */
  constructor(bucket: string, config: S3Config, env: Environment, retryForMs = 0) {
    const endpoint = config.endpoint ?? (env['AWS_ENDPOINT_URL_S3'] || env['AWS_ENDPOINT_URL'])
    if (!endpoint)
      throw new Error('no S3 server is named: set backup.s3.endpoint or AWS_ENDPOINT_URL')
    const problem = endpointProblem(endpoint)
    if (problem !== undefined) throw new Error(`AWS_ENDPOINT_URL ${problem}`)
    this.bucket = bucket
    this.config = config
    this.env = env
    this.retryForMs = retryForMs
    this.endpoint = new URL(endpoint)
  }

  /** Rejects with {@link S3Error} if the server refuses. */
  async send(request: S3Request): Promise<S3Answer> {
    const headers = {
      ...(await buildContentHeaders(request)),
      ...encryptionHeaders(request, this.config),
    }
    const way = this.config.proxy === undefined ? '' : ' through backup.s3.proxy'
    const place = `${this.endpoint.origin}${way}`
    const what = `${request.method} s3://${this.bucket}/${request.key} at ${place}`
    const untilMs = systemClock.monotonicMs() + this.retryForMs
    for (let tries = 1; ; tries += 1) {
      const answer = await this.tryOnce(request, headers, tries)
      if (!(answer instanceof Error) && !isRefusal(request, answer)) return answer
      const leftMs = untilMs - systemClock.monotonicMs()
      if ((tries >= triesMin && leftMs <= 0) || !isTransient(answer)) {
        throw buildRequestError(what, answer, tries)
      }
      const delayMs = Math.min(retryDelayMs * 3 ** (tries - 1), retryDelayMsMax)
      const askedMs = Math.min(retryAfterMs(answer), leftMs)
      // The fraction of the current millisecond serves as jitter, so that nodes do not retry
      // together.
      const jitter = 1 - (systemClock.monotonicMs() % 1) / 2
      await pause(systemClock, Math.max(delayMs * jitter, askedMs))
    }
  }

  /** Returns the error of a server that may recover, and throws that of a wrong setting. */
  private async tryOnce(
    request: S3Request,
    headers: Record<string, string>,
    tries: number,
  ): Promise<S3Answer | Error> {
    const login = await openS3Login(this.config, this.env)
    const keys = await login.get().catch((error: Error) => error)
    if (keys instanceof Error) return keys
    const signed = await this.sign(request, headers, keys)
    const answer = await this.exchange(request, signed, tries).catch((error: Error) => error)
    if (answer instanceof Error) return answer
    if (isClockRefused(answer)) {
      this.serverAheadMs = Date.parse(String(answer.headers['date'])) - systemClock.wallMs() || 0
    } else if ([400, 403].includes(answer.status)) {
      // S3 answers 400 to an expired session, and 403 to a revoked one.
      login.forget(keys)
    }
    return answer
  }

  private async sign(
    { method, key, query = {} }: S3Request,
    headers: Record<string, string>,
    keys: AwsKeys,
  ) {
    const { bucket, config, endpoint, env } = this
    const base =
      config.addressing === 'path'
        ? `${endpoint.origin}/${bucket}`
        : `${endpoint.protocol}//${bucket}.${endpoint.host}`
    const pairs = Object.entries(query).map((pair) => pair.map(encodeURIComponent).join('='))
    const path = key.split('/').map(encodeURIComponent).join('/')
    const url = `${base}/${path}${pairs.length === 0 ? '' : '?'}${pairs.join('&')}`
    const region = findRegion(config, env)
    if (signingKeys.size >= signingKeysMax) signingKeys.clear()
    const serverTime = new Date(systemClock.wallMs() + this.serverAheadMs)
    const datetime = serverTime.toISOString().replaceAll(/[:-]|\.\d+/g, '')
    const scope = { service: 's3', region, datetime, cache: signingKeys }
    const signer = new AwsV4Signer({ method, url, headers, ...scope, ...keys })
    const { authorityFile } = config
    const ca = authorityFile && (await readSetting('authorityFile', authorityFile))
    return { url, headers: Object.fromEntries((await signer.sign()).headers), ca }
  }

  private async exchange(
    { method, body, isCompletion, workBytes = body?.length ?? 0 }: S3Request,
    { url, headers, ca }: Awaited<ReturnType<S3Client['sign']>>,
    tries: number,
  ): Promise<S3Answer> {
    const { request } = await import('undici')
    const transferMs = (bytes: number): number => Math.ceil((bytes * 1_000) / bytesPerSecondMin)
    const timeoutMs = requestTimeoutMs + transferMs(workBytes)
    const waitMs = (responseWaitsMs[tries - 1] ?? requestTimeoutMs) + transferMs(body?.length ?? 0)
    const answer = await request(url, {
      method,
      headers,
      body: body ?? null,
      dispatcher: await findPool(this.config.proxy, ca),
      signal: AbortSignal.timeout(isCompletion ? completion.timeoutMs : timeoutMs),
      headersTimeout: isCompletion ? completion.silenceMs : waitMs,
      bodyTimeout: isCompletion ? completion.silenceMs : timeoutMs,
    })
    const bytes = Buffer.from(await answer.body.arrayBuffer())
    return { status: answer.statusCode, headers: answer.headers, body: bytes }
  }
}

/** Returns the pool for these settings. A replaced CA file or proxy gets a new one. */
async function findPool(uri: string | undefined, ca: string | undefined): Promise<Dispatcher> {
  const { Agent } = await import('undici')
  const { createProxyAgent } = await import('#engine/kernel/proxy-agent')
  const key = `${uri} ${ca}`
  const known = pools.get(key)
  if (known !== undefined) return known
  // A forgotten pool finishes its requests, and its connections then time out.
  if (pools.size >= poolsMax) pools.clear()
  const tls = ca ? { ca } : {}
  const limits = {
    // Over HTTP/2, undici's window of 256 KiB would limit a download from a distant region.
    allowH2: false,
    maxResponseSize: answerBytesMax,
    keepAliveTimeout: keepAliveMs,
    keepAliveMaxTimeout: keepAliveMs,
  }
  const pool =
    uri === undefined
      ? new Agent({ connect: tls, ...limits })
      : createProxyAgent({ uri, requestTls: tls, ...limits })
  pools.set(key, pool)
  return pool
}

/**
 * Builds the checksum and range headers. Buckets with Object Lock require MD5 as well as SHA-256.
 */
async function buildContentHeaders({ body, range }: S3Request): Promise<Record<string, string>> {
  const [sha256, md5] = [createHash('sha256'), createHash('md5')]
  const bytes = body ?? new Uint8Array(0)
  for (let at = 0; at < bytes.length; at += hashedBytesMax) {
    for (const hash of [sha256, md5]) hash.update(bytes.subarray(at, at + hashedBytesMax))
    await nextTurn(systemClock)
  }
  return {
    'x-amz-content-sha256': sha256.digest('hex'),
    ...(body === undefined ? {} : { 'content-md5': md5.digest('base64') }),
    ...(range === undefined ? {} : { range }),
  }
}

function encryptionHeaders({ isCreation }: S3Request, config: S3Config): Record<string, string> {
  const { serverSideEncryption, kmsKeyId } = config
  if (!isCreation || serverSideEncryption === undefined) return {}
  const name = 'x-amz-server-side-encryption'
  return { [name]: serverSideEncryption, ...(kmsKeyId && { [`${name}-aws-kms-key-id`]: kmsKeyId }) }
}

function retryAfterMs(answer: S3Answer | Error): number {
  return answer instanceof Error ? 0 : Number(answer.headers['retry-after']) * 1_000 || 0
}

/**
 * Returns whether the response is an error. The status is not enough, since completing an upload
 * can fail or be cut off after a 200 was sent.
 */
function isRefusal({ method, isCompletion }: S3Request, { status, body }: S3Answer): boolean {
  if (isCompletion && !body.includes('<CompleteMultipartUploadResult')) return true
  return status >= 300 || (method === 'POST' && body.includes('<Error>'))
}

function isClockRefused({ status, body }: S3Answer): boolean {
  return status === 403 && body.includes('<Code>RequestTimeTooSkewed<')
}

function isTransient(answer: S3Answer | Error): boolean {
  if (answer instanceof Error || answer.body.includes('<Code>RequestTimeout<')) return true
  return answer.status >= 500 || [200, 408, 429].includes(answer.status) || isClockRefused(answer)
}

function buildRequestError(what: string, answer: S3Answer | Error, tries: number): Error {
  if (answer instanceof Error) {
    const reason = answer.message || (answer as NodeJS.ErrnoException).code
    return new Error(`${what} failed ${tries} times: ${reason}`, { cause: answer })
  }
  // Quote only the code and message. The rest may echo the request's headers, with the session
  // token.
  const xml = answer.body.toString()
  const code = readElementText(xml, 'Code')
  const reason = `${answer.status} ${code} ${readElementText(xml, 'Message')}`.slice(
    0,
    reasonCharsMax,
  )
  const remedy = Object.hasOwn(remedies, code) ? `; ${remedies[code]}` : ''
  return new S3Error(code, `${what} was refused: ${reason.trim().replace(/\.$/, '')}${remedy}`)
}
