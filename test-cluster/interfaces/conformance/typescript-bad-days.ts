// The part of the TypeScript driver that misbehaves on purpose. README.md describes its programs.

import { readdirSync, readFileSync } from 'node:fs'
import { registerHooks } from 'node:module'
import { setTimeout as sleep } from 'node:timers/promises'
import { setFlagsFromString } from 'node:v8'
import { runInNewContext } from 'node:vm'
import * as sdk from '#sdk'
import { memoryStore } from '#sdk/receiver'

const { application, job } = sdk
const name = 'bad-day'
const say = (text: string): void => console.log(text)
let onUnusableKey = (): void => {}

function apiKey(): string {
  let key = '\n'
  try {
    key = readFileSync(process.env['BAD_DAY_KEY_FILE'] ?? '', 'utf8')
    return key
  } finally {
    if (key.includes('\n')) {
      say('the key is unusable')
      onUnusableKey()
    }
  }
}

function fail(): never {
  throw new Error('the getter is broken')
}

const oddValues: Readonly<Record<string, () => unknown>> = {
  aggregate: () => new AggregateError([new Error('refused A'), new Error('refused B')]),
  plainObject: () => ({ code: '23505', message: 'duplicate key' }),
  objectWithoutMessage: () => ({ status: 503 }),
  objectWithoutPrototype: () => Object.assign(Object.create(null), { status: 503 }),
  messageIsObject: () => Object.assign(new Error(), { message: { status: 503 } }),
  nameIsNumber: () => Object.assign(new Error('declined'), { name: 7, stack: 7 }),
  throwingGetters() {
    const broken = { get: fail }
    const properties = { stack: broken, message: broken, name: broken, cause: broken }
    return Object.defineProperties(new Error(), properties)
  },
  onlyCode: () => Object.assign(new Error(), { code: 'ECONNRESET' }),
  onlyCause: () => new Error('', { cause: new Error('declined') }),
  otherRealm: () => runInNewContext('new TypeError("declined")'),
  revokedProxy() {
    const { proxy, revoke } = Proxy.revocable({}, {})
    revoke()
    return proxy
  },
  null: () => null,
  emptyText: () => '',
}

interface Input {
  readonly kind: string
}

function throwOdd({ kind }: Input): never {
  throw oddValues[kind]?.()
}

/** `breakCallback` makes each callback of the worker. Without it, the worker has none. */
async function work(breakCallback?: (name: string) => () => never): Promise<void> {
  const broken = (...names: string[]): object =>
    breakCallback ? Object.fromEntries(names.map((one) => [one, breakCallback(one)])) : {}
  const jobs = [
    job('succeed', { run: () => say('succeeding') }),
    job('wrapped', { run: () => {} }),
    job('fail', {
      ...broken('retryOn'),
      run() {
        throw new Error('declined')
      },
    }),
    job('warn', {
      async run(): Promise<void> {
        await app.client.schedules.create({ cron: '0 9 31 * *', task: { worker: {} } })
      },
    }),
    job('outlast', {
      async run() {
        say('outlast begins')
        await new Promise<void>((resolve) => (onUnusableKey = resolve))
        say('outlast returns')
      },
    }),
    job('odd', { run: throwOdd }),
    job('oddStep', { run: (input: Input, { step }) => step.run('odd', () => throwOdd(input)) }),
  ]
  const middleware: sdk.Middleware = (call, next) =>
    call.job === 'wrapped' ? Promise.reject(new Error('middleware is broken')) : next()
  const client = { apiKey, ...broken('onWarning') }
  // The creation of a queue gives the application something to log.
  const options = { name, jobs, queues: { mail: {} }, middleware: [middleware], client }
  const app: sdk.Application = application(options)
  await app.work(broken('onError', 'onHandlerError', 'log'))
}

/** Imports every file of the SDK a second time, as a second installation or bundle would. */
async function importCopy(): Promise<typeof sdk> {
  registerHooks({
    resolve(specifier, context, next) {
      const found = next(specifier, context)
      const isCopied = context.parentURL?.endsWith('?copy') && found.url.includes('/sdk/')
      return isCopied ? { ...found, url: `${found.url}?copy` } : found
    },
  })
  return (await import(`${import.meta.resolve('#sdk')}?copy`)) as typeof sdk
}

async function workWithCopy(): Promise<void> {
  const copy = await importCopy()
  if (copy.job === job) throw new Error('the copy is the original')
  const theirs = copy.job('theirs', { run: () => {} })
  const ours = job('ours', { run: () => {} })
  const uses: Record<string, (context: sdk.RunContext) => unknown> = {
    call: ({ step }) => step.call('call', theirs.with()),
    enqueue: ({ step }) => step.enqueue('enqueue', theirs.with()).then(() => {}),
    start: ({ start }) => start(copy.all([theirs.with(), ours.with()])),
    nested: ({ start }) => start(sdk.all([copy.all([ours.with()]).next(theirs.with())])),
    next: ({ start }) => start(sdk.all([ours.with()]).next(theirs.with())),
    chain: ({ start }) => start(sdk.chain(theirs.with(), theirs.step(), ours)),
    dedupe: (context) => copy.dedupe(() => {}, memoryStore())(context.task, context),
    error: () => Promise.reject(new copy.NonRetryableError('declined')),
  }
  const mix = job('mix', {
    run: async ({ kind }: Input, context) => void (await uses[kind]?.(context)),
  })
  await application({ name, jobs: [theirs, ours, mix], client: { apiKey } }).work()
}

async function reload(): Promise<void> {
  const load = () => application({ name, jobs: [job('succeed', { run() {} })], client: { apiKey } })
  const options = { log: (_: unknown, text: string) => say(text) }
  const first = load()
  for (const worker of [await first.start(options), await first.start(options)]) await worker.stop()
  await load().start(options)
  say('reloading without a stop')
  await load().start(options)
  say('reloaded')
  await new Promise(() => {})
}

async function dropClients(): Promise<void> {
  setFlagsFromString('--expose-gc')
  const collectGarbage = runInNewContext('gc') as () => void
  const call = async (): Promise<sdk.SchedulerClient> => {
    const { client } = application({ name, jobs: [], client: { apiKey } })
    await client.queues.get('default')
    return client
  }
  const kept = await call()
  const before = readdirSync('/dev/fd').length
  for (let count = 0; count < 30; count += 1) await call()
  say('dropped 30')
  for (let round = 0; round < 100; round += 1) {
    collectGarbage()
    await sleep(200)
    // A client that is still in use has to survive the collection.
    await kept.queues.get('default')
    say(`left ${readdirSync('/dev/fd').length - before}`)
  }
  say('gave up')
}

const throwing = (callback: string) => (): never => {
  say(`calling ${callback}`)
  throw new Error(`${callback} is broken`)
}
const rejecting = (callback: string) => () => Promise.resolve().then(throwing(callback)) as never

const days: Readonly<Record<string, () => Promise<void>>> = {
  ordinary: () => work(),
  throwing: () => work(throwing),
  rejecting: () => work(rejecting),
  copies: workWithCopy,
  reload,
  clients: dropClients,
}

export const runBadDay = (day: string): Promise<void> | undefined => days[day]?.()
