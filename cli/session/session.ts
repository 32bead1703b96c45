// One run of a command against a cluster: the client's lifetime, API calls, paging, printing of API
// messages, Ctrl-C and the exit code.

import { setTimeout as sleep } from 'node:timers/promises'
import type { Command } from 'commander'
import type { MethodName, RequestOf, ResponseOf, SchedulerClient, Warning } from '#sdk'
import { exitCodes } from '../process/exit-codes.ts'
import { type Failure, explainFailure } from '../process/failure.ts'
import {
  type Json,
  toProtoJsonList,
  toProtoJson,
  type MessageKind,
  Output,
} from '../output/output.ts'
import { connectToAnyMember, learnMembers } from '../settings/known-members.ts'
import { type Settings, resolveSettings } from '../settings/settings.ts'
import { createStopListener } from '../process/stop-requests.ts'
import { type Span, spanToMs } from '../input/times.ts'
import { parseOptionalInteger, withoutUndefined } from '../input/values.ts'

/** The largest page size that the API allows. */
const pageSizeMax = 1_000

/**
 * The context in which a command runs. Its functions are arrow properties, so that commands can
 * destructure them.
 */
export class Session {
  readonly parsed: Command
  /** The options that mean the same in every command that has them. */
  readonly given: {
    readonly requestId?: string
    readonly dryRun?: true
    readonly limit?: string
    readonly queue?: string
  }
  readonly settings: Settings
  readonly namespace: string
  readonly out: Output
  /** Aborted by Ctrl-C. */
  readonly signal: AbortSignal
  private opening: Promise<SchedulerClient> | undefined
  private client: SchedulerClient | undefined
  private isQuiet = false

  constructor(parsed: Command, settings: Settings, signal: AbortSignal) {
    this.parsed = parsed
    this.given = parsed.opts()
    this.settings = settings
    this.namespace = settings.namespace
    this.out = new Output(settings, this.checkNamespace)
    this.signal = signal
  }

  /** Returns the client. The SDK is loaded on first use. */
  readonly connect = async (): Promise<SchedulerClient> =>
    (this.client = await (this.opening ??= openClient(this.settings, () => this.isQuiet)))

  /** Calls an API method within --timeout. */
  readonly call = async <M extends MethodName>(
    method: M,
    request: RequestOf<M>,
    { requestId }: { readonly requestId?: string | undefined } = {},
  ): Promise<ResponseOf<M>> => {
    const client = await this.connect()
    const startedAt = performance.now()
    const options = withoutUndefined({ signal: this.signal, requestId })
    return client.call(method, request, options).finally(() => {
      this.out.verbose(`${method}: ${(performance.now() - startedAt).toFixed(1)} ms`)
    })
  }

  /**
   * Works like `call`, but prints no warnings. A command that reads a calendar in order to add next
   * year's days should not warn that its days have run out.
   */
  readonly callQuietly = <M extends MethodName>(method: M, request: RequestOf<M>) => {
    this.isQuiet = true
    return this.call(method, request).finally(() => (this.isQuiet = false))
  }

  /** Works like `call`, but sends the command's --request-id, so that a rerun is idempotent. */
  readonly write = <M extends MethodName>(method: M, request: RequestOf<M>) =>
    this.call(method, request, this.given)

  readonly show = async (kind: MessageKind, message: object | null): Promise<void> =>
    await this.out.printOne(kind, await toProtoJson(kind.message, message))

  /** Reports a change: `summary` for people, the changed resource for scripts. */
  readonly done = async (
    kind: MessageKind,
    message: object | null,
    summary: string,
  ): Promise<void> => await this.out.done(kind, await toProtoJson(kind.message, message), summary)

  /** Prints the items in `field` of every page, up to the command's --limit if it has one. */
  readonly list = <M extends MethodName>(
    kind: MessageKind,
    method: M,
    field: keyof ResponseOf<M>,
    request: RequestOf<M>,
  ): Promise<void> => this.out.list(kind, this.pages(kind, method, String(field), request))

  private async *pages(
    kind: MessageKind,
    method: MethodName,
    field: string,
    request: object,
  ): AsyncGenerator<Json[]> {
    const limit = parseOptionalInteger(this.given.limit, '--limit')
    let left = limit || Number.POSITIVE_INFINITY
    let pageToken = ''
    let isIncomplete = false
    let incompleteBeforeMs = 0
    const noteSearched = createSearchProgress(this.out)
    do {
      const pageSize = limit === undefined ? 0 : Math.min(left, pageSizeMax)
      const page = (await this.call(method, { ...request, pageToken, pageSize })) as Json
      const items = (page[field] as readonly object[]).slice(0, left)
      left -= items.length
      pageToken = page['nextPageToken'] as string
      isIncomplete ||= page['incomplete'] === true
      const before = (page['incompleteBeforeTime'] ?? null) as Span | null
      incompleteBeforeMs = Math.max(incompleteBeforeMs, spanToMs(before))
      noteSearched(Number(page['scannedCount'] ?? 0))
      yield await toProtoJsonList(kind.message, items)
    } while (pageToken !== '' && left > 0)
    if (isIncomplete) this.out.note('there are too many tasks to count: the numbers may be higher')
    if (pageToken === '' && incompleteBeforeMs > 0) {
      const time = new Date(incompleteBeforeMs).toISOString()
      this.out.note(`nothing is known of any other ${kind.plural} before ${time}`)
    }
    if (pageToken === '') return
    this.out.note(`there are more: --limit ${limit} was reached; --limit 0 shows all`)
  }

  /**
   * Checks whether an empty result is due to a misspelt name. It rejects if the namespace does not
   * exist. An unknown `--queue` is only a warning, since the queue may be created later. If the
   * user has no permission to check, nothing is reported.
   */
  readonly checkNamespace = async (): Promise<void> => {
    const { namespace } = this
    if (namespace !== 'default') {
      const missing = await catchNotFound(this.call('GetNamespace', { namespace }))
      if (missing !== undefined) throw missing
    }
    for (const name of this.given.queue?.split(',') ?? []) {
      const queueId = name.trim()
      if (await catchNotFound(this.call('GetQueue', { namespace, queueId }))) {
        this.out.note(`warning: there is no queue ${queueId} in namespace ${namespace}`)
      }
    }
  }

  /** Resolves to false after the delay, or to true as soon as Ctrl-C is pressed. */
  readonly interrupted = (afterMs: number): Promise<boolean> =>
    sleep(afterMs, false, { signal: this.signal }).catch(() => true)

  /** Updates what the context remembers of its cluster, if the command has talked to one. */
  async learnMembers(): Promise<void> {
    if (this.client === undefined || this.signal.aborted) return
    await learnMembers(this.settings, this.client)
  }

  close(): void {
    this.client?.close()
  }
}

/** Returns a function that adds up the tasks of a long search, and reports them once a second. */
function createSearchProgress(out: Output): (count: number) => void {
  let total = 0
  let notedAtMs = performance.now()
  return (count) => {
    total += count
    if (count === 0 || performance.now() - notedAtMs < 1_000) return
    notedAtMs = performance.now()
    out.note(`searched ${total} tasks`)
  }
}

function catchNotFound(call: Promise<unknown>): Promise<Error | undefined> {
  return call.then(
    () => undefined,
    (error: Error & { code?: unknown }) =>
      error.code === 'RESOURCE_NOT_FOUND' ? error : undefined,
  )
}

/**
 * Runs a command in a new session. Errors are printed and set the exit code, and are never thrown.
 */
export async function runCommand(
  command: Command,
  action: (session: Session) => Promise<void>,
): Promise<void> {
  const interrupt = new AbortController()
  const onInterrupt = createStopListener({
    first: () => interrupt.abort(),
    later: () => process.exit(exitCodes.interrupted),
  })
  process.on('SIGINT', onInterrupt)
  let session: Session | undefined
  try {
    session = new Session(command, await resolveSettings(command), interrupt.signal)
    await action(session)
    await session.learnMembers()
  } catch (error) {
    reportFailure(explainFailure(error, session?.settings.endpoints ?? []))
    const isVerbose = command.optsWithGlobals<{ verbose?: boolean }>().verbose === true
    if (isVerbose && error instanceof Error) process.stderr.write(`${error.stack}\n`)
  } finally {
    session?.close()
    process.removeListener('SIGINT', onInterrupt)
  }
}

export function reportFailure({ what, why, remedy, exitCode }: Failure): void {
  process.stderr.write(`error: ${what}\n  why: ${why}\n  try: ${remedy}\n`)
  process.exitCode = exitCode
}

export async function openClient(
  settings: Settings,
  isQuiet = (): boolean => false,
): Promise<SchedulerClient> {
  const { SchedulerClient: Client } = await import('#sdk/client')
  const { namespace, timeoutMs: deadlineMs } = settings
  const onWarning = createWarningPrinter(isQuiet)
  const { readClientSecurity } = await import('../settings/client-security.ts')
  const options = { namespace, deadlineMs, onWarning, ...readClientSecurity(settings) }
  return await connectToAnyMember(settings, (endpoints) => new Client({ endpoints, ...options }))
}

const warningsRememberedMax = 1_000

/**
 * Returns a function that prints each distinct warning once. Every task of a file or an outbox may
 * cause the same warning.
 */
function createWarningPrinter(isQuiet: () => boolean): (warning: Warning) => void {
  const printed = new Set<string>()
  return ({ field, message }) => {
    if (isQuiet()) return
    const text = `warning: ${field.replace(/^tasks\[\d+\]/, 'task')}: ${message}\n`
    if (!printed.has(text)) process.stderr.write(text)
    if (printed.size < warningsRememberedMax) printed.add(text)
  }
}
