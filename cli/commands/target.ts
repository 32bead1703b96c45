// `schedctl target …`: the health of receivers, disabled webhook URLs, and the limits of hosts.

import { command } from '../session/command.ts'
import { UsageError } from '../process/failure.ts'
import { receiverKind } from '../views/failure-kinds.ts'
import { flags, parseRateLimit } from '../options/request-options.ts'
import { hostLimitKind, targetKind } from '../views/resource-kinds.ts'

const targetOptions = { '--credential <name>': 'credential of its requests', ...flags.requestId }

export const targetCommands = [
  command({
    usage: 'receivers',
    summary: 'list hosts with their state and their failure rate over 15 minutes',
    run: ({ list, namespace }) => list(receiverKind, 'ListReceivers', 'receivers', { namespace }),
  }),
  command({
    usage: 'list',
    summary: 'list disabled targets with their reasons',
    run: ({ list, namespace }) => list(targetKind, 'ListDisabledTargets', 'targets', { namespace }),
  }),
  command({
    usage: 'enable <url>',
    summary: 'deliver to a URL again; redrive the tasks that failed in the meantime',
    options: targetOptions,
    async run({ write, done, namespace }, { credential = '' }, url) {
      const { target } = await write('EnableTarget', { namespace, url, credential })
      await done(targetKind, target, `${url} enabled`)
    },
  }),
  command({
    usage: 'disable <url>',
    summary: 'stop delivering to a URL; its tasks fail when they are due',
    options: { ...targetOptions, ...flags.reason },
    async run({ write, done, namespace }, { credential = '', reason = '' }, url) {
      const { target } = await write('DisableTarget', { namespace, url, credential, reason })
      await done(targetKind, target, `${url} disabled`)
    },
  }),
  command({
    usage: 'limits',
    summary: 'list host limits',
    run: ({ list, namespace }) =>
      list(hostLimitKind, 'ListHostLimits', 'hostLimits', { namespace }),
  }),
  command({
    usage: 'limit <host>',
    summary: "replace a host's limits, which span all queues",
    options: {
      ...flags.rateLimit,
      '--connections <count>': 'concurrent webhooks from each node: a number, auto, or auto:MAX',
      '--clear': 'remove the limits',
      ...flags.requestId,
    },
    examples: [
      'target limit https://api.example.com --rate 20',
      'target limit https://api.example.com --connections auto',
    ],
    async run({ write, done, namespace }, { clear = false, ...options }, host) {
      const limit = parseRateLimit(options)
      const connections = parseConnectionLimit(options.connections)
      if (clear === (limit !== null || connections !== null)) {
        throw new UsageError(
          clear ? '--clear cannot be combined with a limit' : 'nothing to set',
          'the limit is replaced as a whole',
          'give --rate, --burst, --concurrency or --connections, or --clear',
        )
      }
      const { hostLimit } = await write('SetHostLimit', { namespace, host, limit, connections })
      await done(hostLimitKind, hostLimit, `${host} ${clear ? 'has no limit' : 'is limited'}`)
    },
  }),
]

function parseConnectionLimit(given: string | undefined) {
  if (given === undefined) return null
  if (given === 'auto') return { adaptive: true, maxPerNode: 0 }
  const [, auto, count] = /^(auto:)?([1-9]\d{0,8})$/.exec(given) ?? []
  if (count !== undefined) return { adaptive: auto !== undefined, maxPerNode: Number(count) }
  throw new UsageError(
    `--connections: "${given}" is not a valid limit`,
    'the option takes a number above 0, or auto with an optional ceiling',
    'write it as 200, auto or auto:500',
  )
}
