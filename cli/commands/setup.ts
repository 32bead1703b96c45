// `schedd init`, `schedd join` and `schedd join-token`: one command a machine. cli/setup/ does it.

import { command, type Options, repeatable } from '../session/command.ts'

const directory = {
  '--directory <path>': { help: 'of the configuration and the keys', default: '/etc/schedd' },
}

const machineOptions = {
  '--address <host>': 'IP address or name at which clients and other nodes reach this machine',
  '--zone <zone>': 'availability zone; the replicas of a shard are spread over zones',
  '--host <name>': 'name of this machine in the cluster (default: its host name)',
  '--port <port>': 'client port; the next two are for peers and operators (default: 7400)',
  '--nodes <count>': 'nodes on this machine, each ten ports above the one before (default: 1)',
  '--tls-name <host>': repeatable("a further host for the certificate, such as a load balancer's"),
  ...directory,
  '--data-directory <path>':
    'of the first node; the others add -2, -3, … (default: /var/lib/schedd)',
  '--no-start': 'do not start the service',
}

const initOptions = {
  '--name <name>': 'name of the cluster (default: prod)',
  '--shards <count>': 'fixed for the life of the cluster (default: 16)',
  '--allow-network <network>': repeatable('private network that webhooks and brokers may be in'),
  ...machineOptions,
  '--for-restore': 'use the keys in --directory, leave the data directory empty and start nothing',
}

export type MachineOptions = Options<typeof machineOptions>
export type InitOptions = Options<typeof initOptions>

const again = 'It can be run again at any time: it finishes what is missing and replaces nothing.'

export const setupCommands = [
  command({
    usage: 'init',
    summary: 'found a cluster on this machine, with TLS, access control and a secrets key',
    options: initOptions,
    examples: ['init --zone a --address 10.0.0.1'],
    notes: again,
    async run({ out }, options) {
      const { init } = await import('../setup/init.ts')
      await init(out, options)
    },
  }),
  command({
    usage: 'join <token>',
    summary: 'add this machine to a cluster; "-" reads the token from standard input',
    options: machineOptions,
    examples: ['join TOKEN --zone b'],
    notes: again,
    async run({ out }, options, token) {
      const { join } = await import('../setup/join.ts')
      await join(out, options, token)
    },
  }),
  command({
    usage: 'join-token',
    summary: 'on a machine of the cluster: print a token that lets one more machine join',
    options: { '--expires-in <duration>': { help: 'at most 24h', default: '1h' }, ...directory },
    async run({ out }, options) {
      const { printToken } = await import('../setup/tokens.ts')
      printToken(out, options)
    },
  }),
]
