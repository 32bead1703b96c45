// Serves the dashboard's sign-in paths under /auth/ on the admin port, and authenticates API calls
// that carry a dashboard session. The paths are only for the dashboard of the same version, and are
// not part of the public API.

import type { IncomingMessage, ServerResponse } from 'node:http'
import { json } from 'node:stream/consumers'
import { TLSSocket } from 'node:tls'
import { z } from 'zod'
import { SchedulerError } from '#engine/kernel/errors'
import { readRootKey } from '../access/callers.ts'
import { type MethodRule, propertiesOf } from '../request/method-table.ts'
import type { ApiNode } from '../cluster/api-node.ts'
import type { Proof } from '../request/context.ts'
import { toRichStatus } from '../request/status.ts'
import type { GatewayOptions, RestGateway } from '../rest/gateway.ts'
import { errorAnswer, type HttpAnswer } from '../rest/rest-error.ts'
import { IdentityProvider } from './identity-provider.ts'
import { Sealer } from './sealer.ts'
import {
  readSessionCookie,
  pageSecretHeader,
  readPageSecret,
  formatSetCookie,
} from './session-cookie.ts'
import { type Browser, type NewCookie, Sessions } from './sessions.ts'

const bodyBytesMax = 16_384

const stepSchema = z.object({
  /**
   * The dashboard's origin as the browser sees it. Behind a proxy, the node knows neither its
   * public name nor the scheme.
   */
  origin: z.url({ protocol: /^https?$/ }),
  /**
   * The dashboard's path as the browser sees it, such as `/schedd/`. It becomes an attribute of the
   * cookie, so it may contain only a URL's path characters, and no semicolon.
   */
  basePath: z
    .string()
    .regex(/^\/(?:[\w.~%!$&'()*+,=:@-]+\/)*$/)
    .default('/'),
  key: z.string().default(''),
  ticket: z.string().default(''),
  query: z.string().default(''),
})
type Step = z.infer<typeof stepSchema>

interface Outcome {
  readonly cookie?: NewCookie | undefined
  readonly body?: object
}

const steps: Readonly<
  Record<string, (sessions: Sessions, browser: Browser, step: Step) => Promise<Outcome>>
> = {
  '/auth/key': async (sessions, browser, { key }) => ({
    cookie: await sessions.beginWithKey(browser, key),
  }),
  // The client-supplied origin is safe to use, because the provider redirects only to addresses
  // that are registered with it.
  '/auth/leave': async (sessions, browser, { origin, basePath }) => ({
    body: await sessions.leaveForProvider(browser, new URL(basePath, origin).href),
  }),
  '/auth/return': async (sessions, browser, { ticket, query }) => ({
    cookie: await sessions.returnFromProvider(browser, ticket, query),
  }),
  '/auth/renew': async (sessions, browser) => ({ cookie: await sessions.renew(browser) }),
  '/auth/sign-out': async () => ({ cookie: { value: '', lifeMs: 0 } }),
}

type SignInNode = Pick<ApiNode, 'config' | 'environment' | 'quorumBoundedClock' | 'warn'>

export class SignInRoutes {
  readonly #options: GatewayOptions
  /** The session manager, or undefined if access control is off. */
  readonly #sessions: Sessions | undefined
  readonly #signInOptions: object

  /** Throws a ConfigError for a file that cannot be used. */
  constructor(node: SignInNode, options: GatewayOptions) {
    this.#options = options
    this.#sessions = createSessions(node)
    const rules = options.routes.all.map(
      ({ method }) => [method, findDashboardRule(method)] as const,
    )
    this.#signInOptions = {
      provider: node.config.access?.oidc?.name,
      rules: Object.fromEntries(rules),
    }
  }

  /**
   * Serves an API call, with the credentials of its dashboard session if it has one. Never rejects.
   */
  async callApi(
    api: RestGateway,
    request: IncomingMessage,
    response: ServerResponse,
  ): Promise<HttpAnswer> {
    const { headers } = request
    const secret = readPageSecret(headers)
    if (secret === undefined || this.#sessions === undefined)
      return await api.handle(request, undefined, response)
    const proof = await this.#sessions.readCredentials(secret, readSessionCookie(headers, secret))
    if (proof !== undefined) return await api.handle(request, proof, response)
    // This is not counted as a failed authentication, because it is how the dashboard learns that
    // it has to renew a session.
    return errorAnswer(
      toRichStatus(new SchedulerError('UNAUTHENTICATED', 'this session has ended')),
    )
  }

  /** Answers a path under /auth/. Never rejects. */
  async handle(request: IncomingMessage, path: string): Promise<HttpAnswer> {
    if (path === '/auth/options') return ok(this.#signInOptions)
    try {
      return await this.#runStep(request, path)
    } catch (error) {
      if (!(error instanceof SchedulerError)) this.#options.onError(path, error)
      return errorAnswer(toRichStatus(error))
    }
  }

  async #runStep(request: IncomingMessage, path: string): Promise<HttpAnswer> {
    const { headers, socket, method } = request
    const [take, pageSecret] = [steps[path], readPageSecret(headers)]
    if (take === undefined || method !== 'POST' || pageSecret === undefined) {
      throw invalid(`only the dashboard uses ${path}, with POST and the header ${pageSecretHeader}`)
    }
    if (this.#sessions === undefined) {
      throw new SchedulerError('NOT_CONFIGURED', 'this node admits everyone: there is no sign-in')
    }
    const step = await readStepBody(request)
    const peer = `${socket.remoteAddress ?? ''}:${socket.remotePort ?? 0}`
    // Check the credentials by calling the API, so that a wrong key is counted and logged like any
    // other.
    const check = (proof: Proof) =>
      this.#options.answer('AccessService/GetCaller', {}, { peer, proof })
    const browser = { pageSecret, cookie: readSessionCookie(headers, pageSecret), check }
    const { cookie, body = {} } = await take(this.#sessions, browser, step)
    if (cookie === undefined) return ok(body)
    const isSecure = socket instanceof TLSSocket || step.origin.startsWith('https:')
    const setCookie = formatSetCookie(pageSecret, { ...cookie, isSecure, path: step.basePath })
    return ok(body, { 'set-cookie': setCookie })
  }
}

function createSessions(node: SignInNode): Sessions | undefined {
  const { config, environment, quorumBoundedClock: clock, warn } = node
  if (config.access === undefined) return undefined
  const { rootKeyFile, oidc, sessionHours } = config.access
  const readFile = (path: string): string => environment.readKeyFile(path)
  const sealer = new Sealer(readRootKey(rootKeyFile, readFile), clock)
  const provider = oidc && new IdentityProvider(oidc, { clock, readFile })
  return new Sessions({ sealer, clock, provider, warn, lifeMs: sessionHours * 3_600_000 })
}

/**
 * Returns the role that the dashboard should assume a method needs. Anybody may call AccessService,
 * but its handlers let only admins see or change anything (ACCESS-3).
 */
function findDashboardRule(method: string): MethodRule {
  const isOfAdmins = method.startsWith('AccessService/') && !method.endsWith('/GetCaller')
  return isOfAdmins ? { role: 'ROLE_ADMIN', of: 'namespace' } : propertiesOf(method).rule
}

async function readStepBody(request: IncomingMessage): Promise<Step> {
  // Checking the header is enough, because Node reads no more than the declared length.
  const bytes = Number(request.headers['content-length'] ?? Infinity)
  if (bytes > bodyBytesMax)
    throw invalid(`the body needs a length of at most ${bodyBytesMax} bytes`)
  // Discard the JSON parser's error, because its message would quote the body and with it the API
  // key.
  const step = stepSchema.safeParse(await json(request).catch(() => undefined))
  if (!step.success)
    throw invalid('the body must be a JSON object with the origin and the path of the page')
  return step.data
}

function ok(body: object, headers: HttpAnswer['headers'] = {}): HttpAnswer {
  return { status: 200, headers, body: JSON.stringify(body) }
}

const invalid = (message: string) => new SchedulerError('INVALID_ARGUMENT', message)
