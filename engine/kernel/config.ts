// A node's configuration: one schema, all defaults in one place, every error names field and fix.
// Precedence: flags > environment > file > defaults. The cluster section is the same on all nodes.

import { readFileSync } from 'node:fs'
import { parse as parseYaml, parseDocument, visit } from 'yaml'
import { z } from 'zod'
import { apiLimits, readText } from '#proto'
import { addressAdvice, isAddress, isNetwork, networkAdvice } from './addresses.ts'

/** How long audit records are kept unless the configuration says otherwise. */
export const auditKeptDaysDefault = 90

const address = z.string().refine(isAddress, addressAdvice)
const network = z
  .string()
  .refine(isNetwork, { error: ({ input }) => `"${String(input)}" ${networkAdvice}` })

/** Longer than a restart of a machine, shorter than it takes somebody to wake up. */
const replaceAfterMsDefault = 600_000
const replaceAdvice = 'must be 0 (never) or 3000 to 604800000, a week'

const nodeSchema = z.strictObject({
  /** A number from 1 to 8191 that no other node of the cluster has or ever had. */
  id: z.int().min(1).max(8191),
  /** Failure domain: replicas of a shard are spread over zones. */
  zone: z.string().min(1).max(63).default('default'),
  /** The machine, if several nodes share one: replicas of a shard are spread over machines too. */
  host: z.string().min(1).max(253).optional(),
  /** gRPC for applications. */
  client: address,
  /** gRPC between nodes. */
  peer: address,
  /** HTTP for operators. */
  admin: address,
})

const schema = z.strictObject({
  node: z.strictObject({
    id: z.int().min(1).max(8191),
    dataDirectory: z.string().min(1),
    /**
     * For the first start of a node added to a running cluster. `cluster.nodes` then needs to list
     * only this node and some of the others.
     */
    joinToken: z.string().min(1).max(256).optional(),
  }),
  cluster: z.strictObject({
    /** Nodes of different clusters never talk to each other. */
    name: z
      .string()
      .regex(
        /^[a-z0-9][a-z0-9-]{0,62}$/,
        'must be 1 to 63 of [a-z0-9-], starting with a letter or digit',
      ),
    nodes: z.array(nodeSchema).min(1).max(101),
    /** Fixed for the life of the cluster. */
    shards: z.int().min(1).max(1024).default(16),
    replicationFactor: z
      .union([z.literal(1), z.literal(3), z.literal(5)], 'must be 1, 3 or 5')
      .default(3),
    /**
     * A node that is down this long is replaced: its replicas are rebuilt on nodes that have none
     * of the same shards. 0: only an operator replaces nodes.
     */
    replaceAfterMs: z
      .int()
      .refine((ms) => ms === 0 || (ms >= 3_000 && ms <= 604_800_000), replaceAdvice)
      .default(replaceAfterMsDefault),
    /** How long the audit log retains a record; it holds a million at most. */
    auditKeptDays: z.int().min(1).max(3_660).default(auditKeptDaysDefault),
  }),
  timing: z
    .strictObject({
      /** One step of Raft's logical time. */
      tickMs: z.int().min(10).max(1_000).default(50),
      /** A follower campaigns after 1 to 2 times this without a leader. */
      electionTicks: z.int().min(4).max(100).default(12),
      heartbeatTicks: z.int().min(1).max(20).default(2),
      /** An executor that is silent for this long has lost its leases. */
      sessionTtlMs: z.int().min(3_000).max(600_000).default(6_000),
    })
    .prefault({}),
  raft: z
    .strictObject({
      /** Log retained per group after a flush, so that a lagging follower needs no snapshot. */
      retainedBytes: z
        .int()
        .min(0)
        .max(32 << 20)
        .default(1 << 20),
    })
    .prefault({}),
  tasks: z
    .strictObject({
      /**
       * This node refuses tasks with a longer payload. All nodes handle a task once it is accepted,
       * so the limits may differ during a rolling restart.
       */
      payloadBytesMax: z
        .int()
        .min(1)
        .max(apiLimits.payloadBytesMax)
        .default(apiLimits.payloadBytesDefaultMax),
    })
    .prefault({}),
  webhook: z
    .strictObject({
      /** Attempts that one node sends at the same time. */
      concurrency: z.int().min(1).max(10_000).default(512),
      /** Connections to one origin. */
      connectionsPerOrigin: z.int().min(1).max(1_000).default(64),
      /** Networks that webhooks may reach although they are private, as CIDR. */
      allowNetworks: z.array(network).max(256).default([]),
    })
    .prefault({}),
  /** Absent: no port has TLS. All files are PEM, and read again when they change. */
  tls: z
    .strictObject({
      /** This node's certificate, which names the node, followed by any intermediates. */
      certificateFile: z.string().min(1),
      keyFile: z.string().min(1),
      /** The CA that certificates of nodes and clients must chain to. */
      authorityFile: z.string().min(1),
      /**
       * `required`: nodes speak TLS only. To migrate a running cluster, first set `accepted`
       * everywhere (accept both, connect without TLS), then `preferred` (connect with TLS).
       */
      peers: z.enum(['required', 'preferred', 'accepted']).default('required'),
      /** The client and admin ports, in order: TLS only, with or without TLS, mutual TLS only. */
      clients: z.enum(['required', 'accepted', 'certified']).default('required'), // released name
    })
    .optional(),
  admin: z
    .strictObject({
      /**
       * Host names for the admin port, such as a reverse proxy's, beyond those from the
       * configuration, certificate and network. "*": any. Checked only without `access`.
       */
      names: z.array(z.string().min(1).max(253)).max(100).default([]),
    })
    .prefault({}),
  /** Absent: anyone who can reach the client or admin port has full access. */
  access: z
    .strictObject({
      /**
       * Holds the root key, which creates the first API keys: at least 32 characters, the same on
       * all nodes.
       */
      rootKeyFile: z.string().min(1),
      /** Absent: JWTs are not accepted. */
      tokens: z
        .strictObject({
          issuer: z.string().min(1),
          /** The value of `aud` that identifies this cluster. */
          audience: z.string().min(1),
          /** The provider's JSON Web Key Set, from a file or a URL. */
          keysFile: z.string().min(1).optional(),
          keysUrl: z.url({ protocol: /^https?$/ }).optional(),
          /** The JWT claim that names the subject, to which `subject set` grants roles. */
          subjectClaim: z.string().min(1).default('sub'),
        })
        .refine(
          ({ keysFile, keysUrl }) => (keysFile === undefined) !== (keysUrl === undefined),
          'needs the keys of the provider: name keysFile or keysUrl, and not both',
        )
        .optional(),
    })
    .optional(),
  secrets: z
    .strictObject({
      /** The encryption key, needed to store secrets: 32 bytes in base64, the same on all nodes. */
      keyFile: z.string().min(1).optional(),
      /** Previous keys, needed until everything is re-encrypted. */
      oldKeyFiles: z.array(z.string().min(1)).max(16).default([]),
    })
    .prefault({}),
  log: z
    .strictObject({
      level: z.enum(['debug', 'info', 'warn', 'error']).default('info'),
    })
    .prefault({}),
})

export type NodeConfig = z.infer<typeof schema>

/** An invalid configuration. `problems` has one line per field, with the fault and its fix. */
export class ConfigError extends Error {
  override readonly name = 'ConfigError'
  readonly problems: readonly string[]

  constructor(source: string, problems: readonly string[]) {
    const head = problems.length === 1 ? '' : `${problems.length} problems:\n  `
    super(`${source}: ${head}${problems.join('\n  ')}`)
    this.problems = problems
  }
}

/** Checks a configuration and fills in the defaults. Throws {@link ConfigError}. */
export function parseConfig(value: unknown, source: string): NodeConfig {
  const parsed = schema.safeParse(value)
  if (!parsed.success) {
    const lineOf = (issue: Issue): string =>
      `${issue.path.join('.') || '(top level)'}: ${remedyOf(issue)}`
    throw new ConfigError(source, parsed.error.issues.map(lineOf))
  }
  const problems = relationProblems(parsed.data)
  if (problems.length > 0) throw new ConfigError(source, problems)
  return Object.freeze(parsed.data)
}

type Issue = z.core.$ZodIssue
type Environment = Readonly<Record<string, string | undefined>>

/** Phrases a problem as its fix. */
function remedyOf(issue: Issue): string {
  switch (issue.code) {
    case 'invalid_type':
      return issue.message.endsWith('received undefined')
        ? `is missing; give ${articleOf(issue.expected)}`
        : `must be ${articleOf(issue.expected)} (${issue.message})`
    case 'unrecognized_keys':
      return `there is no setting ${issue.keys.join(', ')} here; remove it or correct its name`
    case 'too_small':
      return `must be at least ${issue.minimum}${unitOf(issue.origin)}`
    case 'too_big':
      return `must be at most ${issue.maximum}${unitOf(issue.origin)}`
    case 'invalid_value':
      return `must be one of ${issue.values.map(String).join(', ')}`
    default:
      return issue.message
  }
}

function articleOf(expected: string): string {
  if (expected === 'object') return 'a section with settings'
  if (expected === 'int') return 'a whole number'
  return expected === 'array' ? 'a list' : `a ${expected}`
}

function unitOf(origin: string): string {
  if (origin === 'string') return ' character(s)'
  return origin === 'array' ? ' entries' : ''
}

function relationProblems(config: NodeConfig): string[] {
  const problems: string[] = []
  const { nodes, replicationFactor } = config.cluster
  const ids = nodes.map((node) => node.id)
  if (new Set(ids).size !== ids.length) {
    problems.push('cluster.nodes: two nodes have the same id; each needs its own')
  }
  if (!ids.includes(config.node.id)) {
    problems.push(
      `node.id: ${config.node.id} is not in cluster.nodes (${ids.join(', ')}); ` +
        'add it there or correct the id',
    )
  }
  const addresses = nodes.flatMap((node) => [node.client, node.peer, node.admin])
  const twice = addresses.find((a, i) => addresses.indexOf(a) !== i)
  if (twice !== undefined)
    problems.push(`cluster.nodes: the address ${twice} is used twice; each needs its own`)
  const isJoining = config.node.joinToken !== undefined
  if (isJoining && nodes.length < 2) {
    problems.push('cluster.nodes: a node that joins needs the address of another one')
  }
  if (!isJoining && nodes.length < replicationFactor && nodes.length !== 1) {
    problems.push(
      `cluster.replicationFactor: ${replicationFactor} replicas need as many nodes, ` +
        `there are ${nodes.length}; add nodes or lower it`,
    )
  }
  const { electionTicks, heartbeatTicks } = config.timing
  if (electionTicks <= 2 * heartbeatTicks) {
    problems.push(
      `timing.electionTicks: must be more than twice timing.heartbeatTicks (${heartbeatTicks})`,
    )
  }
  return problems
}

/** Reads a YAML or JSON file, then the environment (`SCHEDD_NODE_ID`, `SCHEDD_DATA_DIRECTORY`). */
export function loadConfig(path: string, env: Environment): NodeConfig {
  let bytes: Buffer
  try {
    bytes = readFileSync(path)
  } catch (error) {
    const reason = error instanceof Error ? error.message : String(error)
    throw new ConfigError(path, [
      `can not be read (${reason}); give an existing file with --config`,
    ])
  }
  const read = readText(bytes)
  const text = (read.ok ? read.value : new TextDecoder().decode(bytes)).replaceAll(/\r\n?/g, '\n')
  // Latin-1 in a comment is harmless, but a value would silently lose characters.
  if (!read.ok && hasLostLetters(text)) throw new ConfigError(path, [`${read.wrong}; ${read.mend}`])
  let value: unknown
  try {
    value = parseYaml(text)
  } catch (error) {
    throw new ConfigError(path, [error instanceof Error ? error.message : String(error)])
  }
  return parseConfig(withEnvironment(value, env), path)
}

/** Whether a key or a value contains the Unicode replacement character. */
function hasLostLetters(yaml: string): boolean {
  let has = false
  visit(parseDocument(yaml), {
    Scalar: (_, { value }) => {
      has ||= typeof value === 'string' && value.includes('\uFFFD')
    },
  })
  return has
}

function withEnvironment(value: unknown, env: Environment): unknown {
  const id = env['SCHEDD_NODE_ID']
  const dataDirectory = env['SCHEDD_DATA_DIRECTORY']
  const level = env['SCHEDD_LOG_LEVEL']
  if (typeof value !== 'object' || value === null) return value
  const config = value as { node?: object; log?: object }
  return {
    ...config,
    node: {
      ...config.node,
      ...(id === undefined ? {} : { id: Number(id) }),
      ...(dataDirectory === undefined ? {} : { dataDirectory }),
    },
    ...(level === undefined ? {} : { log: { ...config.log, level } }),
  }
}
