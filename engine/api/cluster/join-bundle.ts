// Builds the bundle that a machine receives when it joins the cluster: the cluster's keys, and the
// settings that all nodes share.

import { isDeepStrictEqual } from 'node:util'
import type { NodeConfig } from '#engine/kernel/config'
import { configSchema } from '#engine/kernel/config-schema'
import type { ApiNode } from './api-node.ts'

type Section = Readonly<Record<string, unknown>>

/** The property names are a wire format. */
export interface JoinBundle {
  readonly cluster: { readonly name: string } & Section
  /** The client addresses of all nodes. */
  readonly endpoints: readonly string[]
  /** The contents of the key files, by file name. */
  readonly files: Readonly<Record<string, string>>
  /** The shared settings that differ from their defaults, by section. */
  readonly settings: Readonly<Record<string, Section>>
  /**
   * The names of the answering node's other non-default settings. They are not copied, because they
   * may refer to files on its machine.
   */
  readonly notCopied: readonly string[]
  /**
   * The `backup` section, without the names of its files, which are in `files`. It is missing
   * if one of those cannot be read, so its settings are always in `notCopied` too.
   */
  readonly backup?: Section
}

export const keyFileNames = {
  authority: 'authority.pem',
  authorityKey: 'authority.key',
  rootKey: 'root.key',
  secretsKey: 'secrets.key',
} as const

export const backupFileNames = { s3Secret: 's3.secret', s3Authority: 's3-authority.pem' } as const

export const oldSecretsKeyForm = /^secrets-old-\d+\.key$/

const copiedSections: readonly string[] = [
  'timing',
  'raft',
  'tasks',
  'webhook',
  'aws',
  'metrics',
  'log',
]
/** Matches the settings that the joining machine writes itself. */
const locallyWrittenSettings =
  /^(node|cluster|secrets)\.|^tls\.(authority|names)|^access\.rootKeyFile/

export function buildJoinBundle({ config, topology, environment }: ApiNode): JoinBundle {
  const { tls, access, secrets } = config
  const paths = [
    [keyFileNames.authority, tls?.authorityFile],
    [keyFileNames.authorityKey, tls?.authorityKeyFile],
    [keyFileNames.rootKey, access?.rootKeyFile],
    [keyFileNames.secretsKey, secrets.keyFile],
    ...secrets.oldKeyFiles.map((path, at) => [`secrets-old-${at + 1}.key`, path] as const),
  ] as const
  const files = paths.flatMap(([name, path]) =>
    path === undefined ? [] : [[name, environment.readKeyFile(path)] as const],
  )
  const changed = findNonDefaultSettings(config)
  // `addressesFrom` is not copied, because it is set only while a cluster moves to new addresses.
  const { addressesFrom: _, ...shared } = changed.get('cluster') ?? {}
  const { clusterName: name, shards, replicationFactor, nodes } = topology
  const backup = detachBackupFiles(changed.get('backup'), config, environment)
  return {
    ...(backup && { backup: backup.section }),
    cluster: { ...shared, name, shards, replicationFactor },
    endpoints: nodes.map(({ client }) => client),
    files: { ...Object.fromEntries(files), ...backup?.files },
    settings: Object.fromEntries(
      [...changed].filter(([section]) => copiedSections.includes(section)),
    ),
    notCopied: [...changed]
      .filter(([section]) => !copiedSections.includes(section))
      .flatMap(([section, values]) => Object.keys(values).map((key) => `${section}.${key}`))
      .filter((path) => !locallyWrittenSettings.test(path)),
  }
}

/**
 * Splits the `backup` section into settings and the contents of its files. Returns undefined if a
 * file cannot be read, since a broken backup must not keep a machine from joining.
 */
function detachBackupFiles(
  section: Section | undefined,
  { backup }: NodeConfig,
  environment: ApiNode['environment'],
): { readonly section: Section; readonly files: JoinBundle['files'] } | undefined {
  if (section === undefined) return undefined
  const { secretAccessKeyFile, authorityFile, ...s3 } = backup.s3
  const read = (name: string, path: string | undefined) =>
    path === undefined ? {} : { [name]: environment.readKeyFile(path) }
  try {
    const { s3Secret, s3Authority } = backupFileNames
    const files = { ...read(s3Secret, secretAccessKeyFile), ...read(s3Authority, authorityFile) }
    return { section: 's3' in section ? { ...section, s3 } : section, files }
  } catch {
    return undefined
  }
}

function findNonDefaultSettings(config: NodeConfig): Map<string, Section> {
  const { node, cluster, tls, access } = config
  const defaults: Section = configSchema.parse({
    node,
    cluster: { name: cluster.name, nodes: cluster.nodes },
    tls: { authorityFile: tls?.authorityFile, authorityKeyFile: tls?.authorityKeyFile },
    access: { rootKeyFile: access?.rootKeyFile },
  })
  const changed = new Map<string, Section>()
  for (const [section, values] of Object.entries(config)) {
    const usual = new Map(Object.entries(defaults[section] ?? {}))
    const others = Object.entries(values ?? {}).filter(
      ([key, value]) => !isDeepStrictEqual(value, usual.get(key)),
    )
    if (others.length > 0) changed.set(section, Object.fromEntries(others))
  }
  return changed
}
