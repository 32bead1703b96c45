// `schedctl target …`: targets that an answer, or somebody, has disabled; limits of hosts.

import type { Command } from 'commander'
import { UsageError } from '../failure.ts'
import { jsonOf } from '../message-json.ts'
import type { Json } from '../output.ts'
import { pagesOf } from '../pages.ts'
import { rateLimitOf, type RateLimitOptions } from '../rate-limit.ts'
import { hostLimitKind, targetKind } from '../resource-kinds.ts'
import { runCommand, type Session } from '../session.ts'

interface TargetOptions {
  readonly credential?: string
  readonly reason?: string
  readonly requestId?: string
}

interface LimitOptions extends RateLimitOptions {
  readonly clear?: boolean
  readonly requestId?: string
}

export function registerTarget(program: Command): void {
  const target = program
    .command('target')
    .description('webhook URLs to which nothing is sent, and limits of hosts')
  target
    .command('list')
    .description('list disabled targets, with why and since when')
    .action((_: object, command: Command) => runCommand(command, list))
  target
    .command('enable <url>')
    .description('send there again; tasks that failed meanwhile are dead letters: redrive them')
    .option('--credential <name>', 'the credential that its requests carry')
    .option('--request-id <id>', 'of an earlier run of this command')
    .action((url: string, options: TargetOptions, command: Command) =>
      runCommand(command, (s) => enable(s, url, options)),
    )
  target
    .command('disable <url>')
    .description('send nothing there: its tasks fail when they are due')
    .option('--credential <name>', 'the credential that its requests carry')
    .option('--reason <text>', 'why, for those who look later')
    .option('--request-id <id>', 'of an earlier run of this command')
    .action((url: string, options: TargetOptions, command: Command) =>
      runCommand(command, (s) => disable(s, url, options)),
    )
  target
    .command('limits')
    .description('list the limits of hosts')
    .action((_: object, command: Command) => runCommand(command, listLimits))
  target
    .command('limit <host>')
    .description('limit what is sent to a host, over all queues and nodes; changed as a whole')
    .option('--rate <per second>', 'attempts that start in a second')
    .option('--burst <count>', 'attempts that may start at once')
    .option('--concurrency <count>', 'attempts under way at the same time')
    .option('--clear', 'no limit any more')
    .option('--request-id <id>', 'of an earlier run of this command')
    .addHelpText('after', '\nExample:\n  schedctl target limit https://api.example.com --rate 20')
    .action((host: string, options: LimitOptions, command: Command) =>
      runCommand(command, (s) => limit(s, host, options)),
    )
}

async function listLimits(session: Session): Promise<void> {
  const { namespace } = session.settings
  const { toJson } = await import('#proto')
  const pages = pagesOf(async (page) => {
    const answer = await session.call('ListHostLimits', { namespace, ...page })
    const items = answer.hostLimits.map((one) => toJson('HostLimit', one) as Json)
    return { items, nextPageToken: answer.nextPageToken }
  })
  await session.out.list(hostLimitKind, pages)
}

async function limit(session: Session, host: string, options: LimitOptions): Promise<void> {
  const { namespace } = session.settings
  const { rate, burst, concurrency, clear = false, requestId } = options
  const isGiven = [rate, burst, concurrency].some((value) => value !== undefined)
  if (clear === isGiven) {
    throw new UsageError(
      clear ? '--clear stands alone' : 'nothing to set',
      'the limit is replaced as a whole',
      'give --rate, --burst or --concurrency, or --clear',
    )
  }
  const request = { namespace, host, limit: clear ? null : rateLimitOf(options) }
  const { hostLimit } = await session.call('SetHostLimit', request, { requestId })
  const { toJson } = await import('#proto')
  const json = toJson('HostLimit', hostLimit ?? {}) as Json
  await session.out.done(hostLimitKind, json, `${host} ${clear ? 'has no limit' : 'is limited'}`)
}

async function list(session: Session): Promise<void> {
  const { namespace } = session.settings
  const pages = pagesOf(async (page) => {
    const answer = await session.call('ListDisabledTargets', { namespace, ...page })
    const items = await Promise.all(answer.targets.map((one) => jsonOf('DisabledTarget', one)))
    return { items, nextPageToken: answer.nextPageToken }
  })
  await session.out.list(targetKind, pages)
}

async function enable(session: Session, url: string, options: TargetOptions): Promise<void> {
  const { namespace } = session.settings
  const { credential = '', requestId } = options
  const request = { namespace, url, credential }
  const { target } = await session.call('EnableTarget', request, { requestId })
  await session.out.done(
    targetKind,
    await jsonOf('DisabledTarget', target),
    `${url} is sent to again`,
  )
}

async function disable(session: Session, url: string, options: TargetOptions): Promise<void> {
  const { namespace } = session.settings
  const { credential = '', reason = '', requestId } = options
  const request = { namespace, url, credential, reason }
  const { target } = await session.call('DisableTarget', request, { requestId })
  await session.out.done(
    targetKind,
    await jsonOf('DisabledTarget', target),
    `nothing is sent to ${url} any more`,
  )
}
