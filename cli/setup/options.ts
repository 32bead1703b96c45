// The command-line options of `schedd init`, `schedd join` and `schedd restore`.

import { type Options, repeatable } from '../session/command.ts'
import { restoreOptions } from './restore-options.ts'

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
  '--nodes <count>': 'nodes on this machine, ten ports apart; "auto" fills it (default: 1)',
  '--memory <amount>':
    'memory that each node may take, such as 512MiB (default: the whole machine)',
  '--tls-name <host>': repeatable("a further host for the certificate, such as a load balancer's"),
  ...directoryOption,
  '--data-directory <path>':
    'data of the first node; further nodes append -2, -3, … (default: /var/lib/schedd)',
  '--no-start': 'do not start the service',
}

export const initOptions = {
  '--name <name>': 'name of the cluster (default: prod)',
  '--shards <count>':
    'number of shards, which only a restore can raise (default: 16, or more with --nodes auto)',
  '--allow-network <network>': repeatable('private network that webhooks and brokers may be in'),
  '--backup <location>': 'shared directory or s3://BUCKET/PREFIX for continuous backups',
  '--backup-every <duration>': 'time between full backups (default: 6h)',
  '--encrypt-backups': 'encrypt with a key that only the recovery file holds (default on S3)',
  '--no-encrypt-backups': 'let whoever can read the bucket read the backups',
  '--s3-endpoint <url>': 'URL of the S3 server (default: AWS_ENDPOINT_URL)',
  '--s3-region <region>': 'region of the bucket (default: AWS_REGION, or else us-east-1)',
  '--s3-access-key-id <id>': 'id of the access key (default: AWS_ACCESS_KEY_ID)',
  '--s3-secret-file <file>': "file with the access key's secret (default: AWS_SECRET_ACCESS_KEY)",
  '--s3-node-role': "use each machine's own AWS role instead of an access key",
  '--s3-role-arn <arn>': "role to assume with the access key or the machine's role",
  '--s3-external-id <id>': 'external id that the assumed role demands',
  '--s3-authority <file>': 'CA certificate of an S3 server with a private certificate',
  ...machineOptions,
  '--for-restore': 'use the keys in --directory, leave the data directory empty and start nothing',
}

export const clusterRestoreOptions = {
  ...restoreOptions,
  '--backup-id <id>': 'the backup to start from (default: the newest)',
  '--name <name>': 'name of the new cluster (default: the old name with the next number)',
  '--shards <count>': 'number of shards, a multiple of the old one (default: the old one)',
  '--no-backups': 'let the new cluster write no backups, as in a drill',
  '-y, --yes': 'do not ask for confirmation on a terminal',
  ...machineOptions,
}

export type ClusterRestoreOptions = Options<typeof clusterRestoreOptions>
export type MachineOptions = Options<typeof machineOptions>
export type InitOptions = Options<typeof initOptions>
