// The command-line options of `schedd init` and `schedd join`.

import { type Options, repeatable } from '../session/command.ts'

export const directoryOption = {
  '--directory <path>': {
    help: 'directory for the configuration and the keys',
    default: '/etc/schedd',
  },
}

export const machineOptions = {
  '--address <host>': 'IP address or name at which clients and other nodes reach this machine',
  '--zone <zone>': 'availability zone; the replicas of a shard are spread over zones',
  '--host <name>': 'name of this machine in the cluster (default: its host name)',
  '--port <port>': 'client port; the next two are for peers and operators (default: 7400)',
  '--nodes <count>': 'nodes on this machine, each ten ports above the one before (default: 1)',
  '--tls-name <host>': repeatable("a further host for the certificate, such as a load balancer's"),
  ...directoryOption,
  '--data-directory <path>':
    'data of the first node; further nodes append -2, -3, … (default: /var/lib/schedd)',
  '--no-start': 'do not start the service',
}

export const initOptions = {
  '--name <name>': 'name of the cluster (default: prod)',
  '--shards <count>': 'number of shards, fixed for the life of the cluster (default: 16)',
  '--allow-network <network>': repeatable('private network that webhooks and brokers may be in'),
  ...machineOptions,
  '--for-restore': 'use the keys in --directory, leave the data directory empty and start nothing',
}

export type MachineOptions = Options<typeof machineOptions>
export type InitOptions = Options<typeof initOptions>
