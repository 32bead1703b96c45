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
     * Of a node that was added to a running cluster, for its first start: `cluster.nodes` then
     * needs only itself and some of the others.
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
     * A node that is away for so long is replaced: its replicas are made anew on nodes that have
     * none of the same shards. 0: an operator does it.
     */
    replaceAfterMs: z
      .int()
      .refine((ms) => ms === 0 || (ms >= 3_000 && ms <= 604_800_000), replaceAdvice)
      .default(replaceAfterMsDefault),
    /** Who did what is kept this long, and a million of it at most. */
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
      /**
       * Of each group's log this much is kept behind the state on disk, so that a follower that was
       * away needs no snapshot.
       */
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
       * A task with a longer payload is refused by this node. What is taken in is every node's:
       * they may differ while one after the other is restarted.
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
      allowNetworks: z
        .array(
          z
            .string()
            .refine(isNetwork, { error: ({ input }) => `"${String(input)}" ${networkAdvice}` }),
        )
        .max(256)
        .default([]),
    })
    .prefault({}),
  /** Absent: no port has TLS. All files are PEM, and read again when they change. */
  tls: z
    .strictObject({
      /** Of this node, with what lies between it and the authority; it names the node. */
      certificateFile: z.string().min(1),
      keyFile: z.string().min(1),
      /** Whose certificates are taken, of nodes and of clients. */
      authorityFile: z.string().min(1),
      /**
       * `required`: nodes speak TLS only. To change a running cluster over: `accepted` on all of
       * them, which take both and open connections without, then `preferred`, which open them with.
       */
      peers: z.enum(['required', 'preferred', 'accepted']).default('required'),
      /**
       * The client port and the admin port. `accepted`: with TLS and without; `certified`: only who
       * shows a certificate of the authority.
       */
      clients: z.enum(['required', 'accepted', 'certified']).default('required'),
    })
    .optional(),
  admin: z
    .strictObject({
      /**
       * Names by which browsers reach the admin port, beside those that the configuration, the
       * certificate and the network have: of a reverse proxy. "*": any. They count while there is
       * no `access`.
       */
      names: z.array(z.string().min(1).max(253)).max(100).default([]),
    })
    .prefault({}),
  /** Absent: whoever reaches the client or the admin port may do everything. */
  access: z
    .strictObject({
      /**
       * A file with the key that may do everything, the same on all nodes: by it the first keys are
       * made. At least 32 characters.
       */
      rootKeyFile: z.string().min(1),
      /** Absent: JWTs are not taken. */
      tokens: z
        .strictObject({
          issuer: z.string().min(1),
          /** What stands for this cluster in `aud`. */
          audience: z.string().min(1),
          /** The provider's keys, as a JSON Web Key Set: a file, or where it has them. */
          keysFile: z.string().min(1).optional(),
          keysUrl: z.url({ protocol: /^https?$/ }).optional(),
          /** The claim that says whose it is; `subject set` grants roles to it. */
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
      /**
       * A file with 32 bytes in base64, the same on all nodes: secrets are sealed under it. Without
       * one there are none.
       */
      keyFile: z.string().min(1).optional(),
      /** Keys from before, until nothing is sealed under them. */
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
export type NodeAddress = z.infer<typeof nodeSchema>

/**
 * The configuration can not be used. `problems` has one line per field: where, what, how to mend
 * it.
 */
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
    throw new ConfigError(
      source,
      parsed.error.issues.map(
        (issue) => `${issue.path.join('.') || '(top level)'}: ${remedyOf(issue)}`,
      ),
    )
  }
  const problems = relationProblems(parsed.data)
  if (problems.length > 0) throw new ConfigError(source, problems)
  return Object.freeze(parsed.data)
}

type Issue = z.core.$ZodIssue

/** What is wrong, said as what to do. */
function remedyOf(issue: Issue): string {
  switch (issue.code) {
    case 'invalid_type':
      return issue.message.endsWith('received undefined')
        ? `is missing; give ${articleOf(issue.expected)}`
        : `must be ${articleOf(issue.expected)} (${issue.message})`
    case 'unrecognized_keys':
      return `there is no setting ${issue.keys.join(', ')} here; remove it or mend its name`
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
        'add it there or mend the id',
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
export function loadConfig(
  path: string,
  env: Readonly<Record<string, string | undefined>>,
): NodeConfig {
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
  // A comment in Latin-1 harms nobody; a label would lose its letters without a word.
  if (!read.ok && hasLostLetters(text)) throw new ConfigError(path, [`${read.wrong}; ${read.mend}`])
  let value: unknown
  try {
    value = parseYaml(text)
  } catch (error) {
    throw new ConfigError(path, [error instanceof Error ? error.message : String(error)])
  }
  return parseConfig(withEnvironment(value, env), path)
}

/** Whether a key or a value has the mark that stands for bytes that could not be decoded. */
function hasLostLetters(yaml: string): boolean {
  let has = false
  visit(parseDocument(yaml), {
    Scalar: (_, { value }) => {
      has ||= typeof value === 'string' && value.includes('\uFFFD')
    },
  })
  return has
}

function withEnvironment(
  value: unknown,
  env: Readonly<Record<string, string | undefined>>,
): unknown {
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
