// Every setting of a node with its range, default and description. docs/reference/configuration.md
// is generated from it. The cluster section is the same on all nodes.

import { isIP } from 'node:net'
import { z } from 'zod'
import { apiLimits } from '#proto'
import { addressAdvice, isAddress, isNetwork, networkAdvice } from './addresses.ts'
import { notificationsSchema } from './notification-config.ts'
import { oidcSchema, requireVerifiedEmail } from './oidc-config.ts'
import { backupSchema } from './backup-config.ts'
import { tracingSchema } from './tracing-config.ts'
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
  id: nodeId.describe('Which entry of `cluster.nodes` this node is.'),
  dataDirectory: text.describe('Holds the log and the state. It must be on a local disk.'),
  joinToken: text
    .max(256)
    .optional()
    .meta({ isSecret: true })
    .describe(
      'From `schedctl node add`, for the first start of a node that joins a running cluster. ' +
        '`cluster.nodes` then needs only this node and some of the others.',
    ),
  mayFoundCluster: z
    .boolean()
    .default(true)
    .describe(
      'If false, a node with an empty data directory starts only if `cluster.nodes` names ' +
        'another one. `schedd init` sets it, so that a lost disk never makes a second cluster.',
    ),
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
    .describe('The machine, if several nodes share one. It gets at most one replica of a shard.'),
  client: address.describe('`host:port` of the gRPC API for applications.'),
  peer: address.describe('`host:port` for traffic between nodes.'),
  admin: address.describe('`host:port` of REST, the dashboard, health checks and metrics.'),
})

const cluster = z.strictObject({
  name: z
    .string()
    .regex(
      /^[a-z0-9][a-z0-9-]{0,62}$/,
      'must be 1 to 63 of [a-z0-9-], starting with a letter or digit',
    )
    .describe('Lower-case letters, digits and hyphens. Nodes refuse peers of another name.'),
  nodes: z.array(member).min(1).max(101).describe('The nodes that found the cluster.'),
  addressesFrom: z
    .enum(['cluster', 'file'])
    .default('cluster')
    .describe(
      '`file`: nodes are called at the addresses of `cluster.nodes` instead of the stored ones, ' +
        'and this node stores its own. For a move to new addresses.',
    ),
  shards: z.int().min(1).max(1024).default(16).describe('Fixed for the life of the cluster.'),
  replicationFactor: z
    .union([z.literal(1), z.literal(3), z.literal(5)], 'must be 1, 3 or 5')
    .default(3)
    .describe('Replicas of each shard when the cluster is founded.'),
  replaceAfterMs: z
    .int()
    .refine((ms) => ms === 0 || (ms >= 3_000 && ms <= 604_800_000), replaceAdvice)
    .default(replaceAfterMsDefault)
    .describe(
      'The replicas of a node that is down this long are rebuilt on other nodes. ' +
        '3000 to 604800000 (a week), or 0 to leave that to an operator.',
    ),
  autoRebalance: z
    .boolean()
    .default(false)
    .describe(
      'Starts a rebalance when a node without replicas could take some, or when a shard lacks a ' +
        'replica that a node could take. `schedd init` sets it.',
    ),
  auditKeptDays: z
    .int()
    .min(1)
    .max(3_660)
    .default(auditKeptDaysDefault)
    .describe('How long the audit log retains a record, within its limits of count and size.'),
})

const timing = z.strictObject({
  tickMs: z.int().min(10).max(1_000).default(50).describe("One step of Raft's logical time."),
  electionTicks: z
    .int()
    .min(4)
    .max(100)
    .default(12)
    .describe(
      'A follower starts an election after one to two times this without a leader. ' +
        'It must be more than twice `heartbeatTicks`.',
    ),
  heartbeatTicks: z.int().min(1).max(20).default(2).describe('Ticks between heartbeats.'),
  sessionTtlMs: z
    .int()
    .min(3_000)
    .max(600_000)
    .default(6_000)
    .describe('A node that is silent this long loses its leases, and its attempts are repeated.'),
})

const raft = z.strictObject({
  retainedBytes: z
    .int()
    .min(0)
    .max(32 << 20)
    .default(1 << 20)
    .describe('Log kept per shard after a flush, so that a lagging follower needs no snapshot.'),
})

const tasks = z.strictObject({
  payloadBytesMax: z
    .int()
    .min(1)
    .max(apiLimits.payloadBytesMax)
    .default(apiLimits.payloadBytesDefaultMax)
    .describe('This node refuses longer payloads. It still runs tasks that other nodes accepted.'),
})

const webhook = z.strictObject({
  concurrency: z
    .int()
    .min(1)
    .max(10_000)
    .default(2_048)
    .describe('Attempts that this node runs at the same time.'),
  connectionsPerOrigin: z
    .int()
    .min(1)
    .max(1_000)
    .default(64)
    .describe('Connections from this node to one scheme, host and port that has no own limit.'),
  batchSize: z
    .int()
    .min(1)
    .max(10_000)
    .default(128)
    .describe('Attempts that this node starts per commit while clients are writing.'),
  allowNetworks: z
    .array(network)
    .max(256)
    .default([])
    .describe('Private networks that webhooks and brokers may be in, such as `10.1.0.0/16`.'),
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
      "The CA's private key, in place of `certificateFile` and `keyFile`. The node then issues " +
        'and renews its own certificate, and lets machines in by `schedd join`.',
    ),
  names: z
    .array(z.string().regex(/^[\w*.:-]{1,253}$/, 'must be a host name or an IP address'))
    .max(100)
    .optional()
    .describe(
      "With `authorityKeyFile`: further hosts for the certificate, such as a load balancer's.",
    ),
  peers: z
    .enum(['required', 'preferred', 'accepted'])
    .default('required')
    .describe(
      'TLS between nodes. `accepted` and `preferred` also accept plain connections, and only ' +
        '`preferred` connects with TLS: the two steps that move a running cluster to `required`.',
    ),
  clients: z
    .enum(['required', 'accepted', 'certified']) // released name
    .default('required')
    .describe('The client and admin ports, in order: TLS only, TLS or plain, mutual TLS only.'),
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
      `The IP address to listen on, if not that of the node's \`${port}\`; \`0.0.0.0\` for all.`,
    )

const client = z.strictObject({ listenHost: listenHost('client') })

const admin = z.strictObject({
  listenHost: listenHost('admin'),
  names: z
    .array(text.max(253))
    .max(100)
    .default([])
    .describe(
      "Further host names that the admin port answers to, such as a reverse proxy's; `*` for " +
        'any. Checked only without `access`.',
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
    'Holds the root key, which creates the first API keys: at least 32 characters, the same on ' +
      'all nodes.',
  ),
  tokens: tokens.optional().describe('Accepts JWTs of an identity provider.'),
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
    .describe('Needed to store secrets: 32 bytes in base64, the same on all nodes.'),
  oldKeyFiles: z
    .array(text)
    .max(16)
    .default([])
    .describe('Previous keys, needed until every secret is encrypted with the new one.'),
})

const log = z.strictObject({
  level: z
    .enum(['debug', 'info', 'warn', 'error'])
    .default('info')
    .describe('The least severe level that is written.'),
})

export const configSchema = z.strictObject({
  node: node.describe('What differs from node to node.'),
  cluster: cluster.describe('The same on all nodes.'),
  timing: timing.prefault({}).describe('How quickly a failure is noticed.'),
  raft: raft.prefault({}).describe('The replicated log.'),
  tasks: tasks.prefault({}).describe('What the API accepts.'),
  webhook: webhook.prefault({}).describe('Outgoing requests.'),
  tls: tls
    .optional()
    .describe('Without it no port has TLS. The files are PEM and are read again when they change.'),
  client: client.prefault({}).describe('The client port.'),
  admin: admin.prefault({}).describe('The admin port.'),
  access: access
    .optional()
    .describe('Without it anyone who can reach the client or admin port has full access.'),
  insecure: z
    .boolean()
    .default(false)
    .describe('`true` ends the warnings of a node that is on a network without `tls` or `access`.'),
  secrets: secrets.prefault({}).describe('Encryption of stored secrets.'),
  metrics: metricsConfig.prefault({}).describe('What `/metrics` reports.'),
  tracing: tracingSchema,
  backup: backupSchema,
  notifications: notificationsSchema,
  log: log.prefault({}).describe('The log on standard output, one JSON object a line.'),
})
