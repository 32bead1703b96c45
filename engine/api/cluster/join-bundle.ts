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
}

export const keyFileNames = {
  authority: 'authority.pem',
  authorityKey: 'authority.key',
  rootKey: 'root.key',
  secretsKey: 'secrets.key',
} as const

export const oldSecretsKeyForm = /^secrets-old-\d+\.key$/

const copiedSections: readonly string[] = ['timing', 'raft', 'tasks', 'webhook', 'metrics', 'log']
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
  return {
    cluster: { ...shared, name, shards, replicationFactor },
    endpoints: nodes.map(({ client }) => client),
    files: Object.fromEntries(files),
    settings: Object.fromEntries(
      [...changed].filter(([section]) => copiedSections.includes(section)),
    ),
    notCopied: [...changed]
      .filter(([section]) => !copiedSections.includes(section))
      .flatMap(([section, values]) => Object.keys(values).map((key) => `${section}.${key}`))
      .filter((path) => !locallyWrittenSettings.test(path)),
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
