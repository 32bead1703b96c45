// Every setting of a node with its range, default and description. docs/reference/configuration.md
// is generated from it. The cluster section is the same on all nodes.
//
// A new setting states its first version with `.meta({ since })`, unless its section is just as
// new. The manual's list of what to remove before a rollback is generated from that. The mark goes
// once no version that lacks the setting can be rolled back to.

import { isIP } from 'node:net'
import { z } from 'zod'
import { apiLimits } from '#proto'
import { addressAdvice, isAddress, isNetwork, networkAdvice } from './addresses.ts'
import { notificationsSchema } from './notification-config.ts'
import { oidcSchema, requireVerifiedEmail } from './oidc-config.ts'
import { awsSchema } from './aws-config.ts'
import { backupSchema } from './backup-config.ts'
import { tracingSchema } from './tracing-config.ts'
import { memorySchema } from './memory-schema.ts'
import { metricsConfig } from './metrics-config.ts'

/** How long audit records are kept unless the configuration says otherwise. */
export const auditKeptDaysDefault = 90

/** Ten minutes is longer than a machine takes to reboot, and shorter than waking an operator. */
const replaceAfterMsDefault = 600_000
const replaceAdvice = 'must be 0 (never) or 3000 to 604800000, a week'

const address = z.string().refine(isAddress, addressAdvice)
const network = z
  .string()
  .refine(isNetwork, { error: ({ input }) => `"${String(input)}" ${networkAdvice}` })
const text = z.string().min(1)
const nodeId = z.int().min(1).max(8191)

const node = z.strictObject({
  id: nodeId.describe('The id of this node. It must match an entry of `cluster.nodes`.'),
  dataDirectory: text.describe(
    'The directory for the log and the state. It must be on a local disk.',
  ),
  joinToken: text
    .max(256)
    .optional()
    .meta({ isSecret: true })
    .describe(
      'The token that `schedctl node add` prints. A node needs it the first time it starts, ' +
        'to join a running cluster. `cluster.nodes` then needs to list only this node and some ' +
        'of the others.',
    ),
  mayFoundCluster: z
    .boolean()
    .default(true)
    .describe(
      'Whether this node may create a new cluster on its own. If false, a node with an empty ' +
        'data directory and no other node in `cluster.nodes` waits until its cluster calls it. ' +
        '`schedd init` sets it to false, so that a node that loses its disk does not create a ' +
        'second cluster.',
    ),
  sharedFile: text
    .optional()
    .describe(
      "Another node's configuration, relative to this file. It supplies each setting that this " +
        'file lacks, but of the section `node` only `countOnMachine` and `memory`.',
    ),
  countOnMachine: z
    .int()
    .min(1)
    .max(101)
    .optional()
    .describe("The number of nodes that divide this machine's memory among them."),
  memory: memorySchema,
})

const member = z.strictObject({
  id: nodeId.describe('A number that no other node of the cluster has or ever had.'),
  zone: text
    .max(63)
    .default('default')
    .describe('The failure domain. Replicas of a shard are spread over zones.'),
  host: text
    .max(253)
    .optional()
    .describe(
      'The name of the machine. Set it if several nodes share one, so that the machine gets ' +
        'at most one replica of each shard.',
    ),
  client: address.describe('The `host:port` of the gRPC API for applications.'),
  peer: address.describe('The `host:port` for traffic between nodes.'),
  admin: address.describe(
    'The `host:port` of the REST API, the dashboard, health checks and metrics.',
  ),
})

const cluster = z.strictObject({
  name: z
    .string()
    .regex(
      /^[a-z0-9][a-z0-9-]{0,62}$/,
      'must be 1 to 63 of [a-z0-9-], starting with a letter or digit',
    )
    .describe(
      'The name of the cluster, in lower-case letters, digits and hyphens. A node refuses ' +
        'peers whose cluster has a different name.',
    ),
  nodes: z
    .array(member)
    .min(1)
    .max(101)
    .describe('The nodes that form the cluster when it first starts.'),
  addressesFrom: z
    .enum(['cluster', 'file'])
    .default('cluster')
    .describe(
      'Where this node looks up the addresses of nodes. With `file`, it uses `cluster.nodes` ' +
        'instead of the addresses stored in the cluster, and updates its own stored addresses. ' +
        'Use `file` to move a cluster to new addresses.',
    ),
  shards: z
    .int()
    .min(1)
    .max(1024)
    .default(16)
    .describe('The number of shards. Only a restore can change it, to a multiple.'),
  replicationFactor: z
    .union([z.literal(1), z.literal(3), z.literal(5)], 'must be 1, 3 or 5')
    .default(3)
    .describe('The number of replicas of each shard when the cluster is created.'),
  replaceAfterMs: z
    .int()
    .refine((ms) => ms === 0 || (ms >= 3_000 && ms <= 604_800_000), replaceAdvice)
    .default(replaceAfterMsDefault)
    .describe(
      'How long a node may be down before its replicas are rebuilt on other nodes, from 3000 ' +
        'to 604800000 (a week). With 0, an operator has to replace the node.',
    ),
  autoRebalance: z
    .boolean()
    .default(false)
    .describe(
      'Whether a rebalance starts automatically when an empty node could take replicas, or ' +
        'when a shard lacks a replica that a node could take. `schedd init` sets it to true.',
    ),
  auditKeptDays: z
    .int()
    .min(1)
    .max(3_660)
    .default(auditKeptDaysDefault)
    .describe('How long the audit log retains a record, within its limits of count and size.'),
})

const timing = z.strictObject({
  tickMs: z
    .int()
    .min(10)
    .max(1_000)
    .default(50)
    .describe("The length of a tick, the unit of Raft's timeouts."),
  electionTicks: z
    .int()
    .min(4)
    .max(100)
    .default(12)
    .describe(
      'The election timeout, in ticks. A follower starts an election when it has not heard ' +
        'from a leader for one to two times this long. It must be more than twice ' +
        '`heartbeatTicks`.',
    ),
  heartbeatTicks: z
    .int()
    .min(1)
    .max(20)
    .default(2)
    .describe("The number of ticks between a leader's heartbeats."),
  sessionTtlMs: z
    .int()
    .min(3_000)
    .max(600_000)
    .default(6_000)
    .describe('A node that is silent this long loses its leases, and its attempts are repeated.'),
  stuckAfterMs: z
    .int()
    .min(0)
    .max(3_600_000)
    .refine((ms) => ms === 0 || ms >= 5_000, 'must be 0 or at least 5000')
    .default(30_000)
    .describe(
      'A node whose main thread uses this much CPU time without handling any input logs a stack ' +
        'and ends, so that it is restarted. It must be at least 5000, or 0 to turn this off.',
    ),
  stopTimeoutMs: z
    .int()
    .min(0)
    .max(1_800_000)
    .default(30_000)
    .describe(
      'How long a stop or a drain waits for running webhooks and messages. A stop then ' +
        'interrupts the rest. Set it to your longest attempt timeout.',
    ),
})

const raft = z.strictObject({
  retainedBytes: z
    .int()
    .min(0)
    .max(32 << 20)
    .default(1 << 20)
    .describe(
      'How much of its log each shard keeps after a flush, so that a lagging follower can ' +
        'catch up without a snapshot.',
    ),
})

const tasks = z.strictObject({
  payloadBytesMax: z
    .int()
    .min(1)
    .max(apiLimits.payloadBytesMax)
    .default(apiLimits.payloadBytesDefaultMax)
    .describe(
      'The largest payload that this node accepts. It still runs tasks with larger payloads ' +
        'that other nodes have accepted.',
    ),
  throttleProducers: z
    .boolean()
    .default(true)
    .describe(
      'Whether this node asks producers to wait after their batches when it is overloaded.',
    ),
})

export const connectionsPerOriginDefault = 64

const webhook = z.strictObject({
  concurrency: z
    .int()
    .min(1)
    .max(10_000)
    .default(2_048)
    .describe('The maximum number of attempts that this node runs at the same time.'),
  connectionsPerOrigin: z
    .int()
    .min(1)
    .max(1_000)
    .default(connectionsPerOriginDefault)
    .describe(
      'The maximum number of connections from this node to one origin (scheme, host and ' +
        'port), unless that origin has a limit of its own. Only the default is ever exceeded: ' +
        'if slow routes hold all connections, the other routes get eight more.',
    ),
  connectAhead: z
    .boolean()
    .default(true)
    .describe(
      'Whether this node opens connections shortly before webhooks to many HTTPS hosts are due. ' +
        'Turn it off if receivers object to connections that wait for their first request.',
    ),
  batchSize: z
    .int()
    .min(1)
    .max(10_000)
    .default(128)
    .describe('How many attempts this node starts per commit while it is busy.'),
  allowNetworks: z
    .array(network)
    .max(256)
    .default([])
    .describe(
      'The private networks in which this node may contact webhooks and brokers, such as ' +
        '`10.1.0.0/16`.',
    ),
})

const tlsSettings = z.strictObject({
  certificateFile: text
    .optional()
    .describe("This node's certificate, followed by any intermediates."),
  keyFile: text.optional().describe("The certificate's private key."),
  authorityFile: text.describe('The CA that certificates of nodes and clients must chain to.'),
  authorityKeyFile: text
    .optional()
    .describe(
      "The CA's private key. Set it instead of `certificateFile` and `keyFile` to have the " +
        'node issue and renew its own certificate, and admit machines that run `schedd join`.',
    ),
  names: z
    .array(z.string().regex(/^[\w*.:-]{1,253}$/, 'must be a host name or an IP address'))
    .max(100)
    .optional()
    .describe(
      "Additional host names for the certificate, such as a load balancer's. This setting " +
        'requires `authorityKeyFile`.',
    ),
  peers: z
    .enum(['required', 'preferred', 'accepted'])
    .default('required')
    .describe(
      'Whether nodes use TLS with each other. With `accepted`, a node accepts both TLS and ' +
        'plain connections, and connects without TLS. With `preferred`, it accepts both, and ' +
        'connects with TLS. To turn on TLS in a running cluster, go through `accepted`, ' +
        '`preferred` and `required` in that order.',
    ),
  clients: z
    .enum(['required', 'accepted', 'certified']) // released name
    .default('required')
    .describe(
      'What the client and admin ports accept. `required` accepts only TLS, `accepted` also ' +
        'accepts plain connections, and `certified` accepts only mutual TLS.',
    ),
})

const tls = tlsSettings
  .refine(
    ({ certificateFile, keyFile, authorityKeyFile }) =>
      [certificateFile, keyFile].every(
        (file) => (file === undefined) !== (authorityKeyFile === undefined),
      ),
    'needs certificateFile and keyFile, or else authorityKeyFile',
  )
  .refine(
    ({ names, authorityKeyFile }) => names === undefined || authorityKeyFile !== undefined,
    'has names, which count only with authorityKeyFile: put them into the certificate instead',
  )

const listenHost = (port: 'client' | 'admin') =>
  z
    .string()
    .refine((host) => isIP(host) !== 0, 'must be an IP address, such as "0.0.0.0" or "::" for all')
    .optional()
    .describe(
      `The IP address to listen on. It defaults to the host of the node's \`${port}\` address. ` +
        'Use `0.0.0.0` to listen on all interfaces.',
    )

const client = z.strictObject({ listenHost: listenHost('client') })

const admin = z.strictObject({
  listenHost: listenHost('admin'),
  names: z
    .array(text.max(253))
    .max(100)
    .default([])
    .describe(
      "Additional host names that the admin port answers to, such as a reverse proxy's. `*` " +
        'allows any name. Names are checked only if `access` is not configured.',
    ),
  keepAliveSeconds: z
    .int()
    .min(1)
    .max(86_400)
    .default(620)
    .describe(
      'How long an idle connection stays open. Keep it above the idle timeout of your load ' +
        'balancer, or callers get an occasional 502.',
    ),
})

const tokens = z
  .strictObject({
    issuer: text.describe('The value of `iss` that a token must have.'),
    audience: text.describe('The value of `aud` that identifies this cluster.'),
    keysFile: text.optional().describe("The provider's JSON Web Key Set. Give this or `keysUrl`."),
    keysUrl: z
      .url({ protocol: /^https?$/ })
      .optional()
      .describe('Where the provider publishes its JSON Web Key Set.'),
    subjectClaim: text
      .default('sub')
      .describe('The claim that names the subject, to which `schedctl subject set` grants roles.'),
    requireVerifiedEmail,
  })
  .refine(
    ({ keysFile, keysUrl }) => (keysFile === undefined) !== (keysUrl === undefined),
    'needs the keys of the provider: name keysFile or keysUrl, and not both',
  )

const access = z.strictObject({
  rootKeyFile: text.describe(
    'The file with the root key, which you use to create the first API keys. The key must ' +
      'have at least 32 characters, and be the same on all nodes.',
  ),
  tokens: tokens
    .optional()
    .describe('Lets callers authenticate with JWTs from an identity provider.'),
  oidc: oidcSchema.optional().describe('Lets people sign in to the dashboard by OpenID Connect.'),
  sessionHours: z
    .int()
    .min(1)
    .max(2_160)
    .default(12)
    .describe('How long a sign-in to the dashboard lasts at most.'),
})

const secrets = z.strictObject({
  keyFile: text
    .optional()
    .describe(
      'The file with the key that encrypts secrets. You need it to store any secret. The key ' +
        'is 32 bytes in base64, and must be the same on all nodes.',
    ),
  oldKeyFiles: z
    .array(text)
    .max(16)
    .default([])
    .describe(
      'The files with previous keys. Keep them until every secret is encrypted with the new ' +
        'key.',
    ),
})

const log = z.strictObject({
  level: z
    .enum(['debug', 'info', 'warn', 'error'])
    .default('info')
    .describe('The least severe level that is written.'),
})

export const configSchema = z.strictObject({
  node: node.describe('These settings differ from node to node.'),
  cluster: cluster.describe('These settings must be the same on all nodes.'),
  timing: timing
    .prefault({})
    .describe(
      'These settings control how quickly a failure is detected, and how long a stop waits.',
    ),
  raft: raft.prefault({}).describe('This section configures the replicated log.'),
  tasks: tasks.prefault({}).describe('This section limits the tasks that the API accepts.'),
  webhook: webhook.prefault({}).describe('These settings control outgoing requests.'),
  tls: tls
    .optional()
    .describe(
      'Without this section, no port uses TLS. The files are in PEM format, and the node ' +
        'reads them again when they change.',
    ),
  client: client.prefault({}).describe('This section configures the port of the gRPC API.'),
  admin: admin
    .prefault({})
    .describe('This section configures the port of the REST API and the dashboard.'),
  access: access
    .optional()
    .describe(
      'Without this section, anyone who can reach the client or admin port has full access.',
    ),
  insecure: z
    .boolean()
    .default(false)
    .describe(
      'A node that is open to a network without `tls` or `access` starts only if this is true. ' +
        'It also silences the warnings during a move to TLS.',
    ),
  secrets: secrets
    .prefault({})
    .describe('These settings control the encryption of stored secrets.'),
  metrics: metricsConfig.prefault({}).describe('This section controls what `/metrics` reports.'),
  tracing: tracingSchema,
  backup: backupSchema,
  aws: awsSchema,
  notifications: notificationsSchema,
  log: log
    .prefault({})
    .describe('A node writes its log to standard output, as one JSON object per line.'),
})
