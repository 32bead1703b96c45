// `schedd init` creates a new cluster's keys, its recovery file and the files of its first node.
// The configuration is written last. Its presence thus proves that the other files are complete,
// and an interrupted run can be repeated (SETUP-1).

import { createPrivateKey, randomBytes } from 'node:crypto'
import { backupTools, type NodeConfig, parseConfig, setupTools } from '#engine'
import type { InitOptions } from './options.ts'
import { UsageError } from '../process/failure.ts'
import type { Output } from '../output/output.ts'
import {
  encryptsBackups,
  findBackups,
  planBackups,
  prepareBackupDirectory,
} from './backup-location.ts'
import { bringUp, storeContext } from './bring-up.ts'
import {
  assertNoData,
  rethrowAsUsageError,
  runWithUsageErrors,
  claimName,
  MachineFiles,
} from './machine-files.ts'
import { chooseNodeCount, chooseShardCount, shardsDefault } from './machine-size.ts'
import { attachFiles, storeFiles } from './named-files.ts'
import {
  assertOptionsMatchConfig,
  assertCanListen,
  resolveDataDirectory,
  buildFirstLocation,
  buildMemorySetting,
  parseShardCount,
  findOnlyAddress,
} from './own-node.ts'
import {
  buildRecovery,
  recoveryFileName,
  stampRecoveryFile,
  writeRecoveryFile,
} from './recovery-file.ts'
import { printJoinCommands } from './tokens.ts'

const { keyFileNames, newKey, openDataDirectory, toPem, readAuthority, signAuthority } = setupTools

const authorityDays = 3_650

export async function init(out: Output, options: InitOptions): Promise<void> {
  const files = new MachineFiles(options.directory)
  files.prepare()
  const isNew = files.config(1) === undefined
  if (isNew) await createCluster(out, files, options)
  const config = files.firstConfig()
  assertOptionsMatchConfig(config, options, files.configFile(1))
  const { name } = config.cluster
  if (options.forRestore === true) {
    await storeContext(out, config, config.cluster.nodes)
    out.line(`Restore a backup with -c ${files.configFile(1)}, then run "schedd init".`)
    return
  }
  out.line(`This machine ${isNew ? 'has founded' : 'is already in'} the cluster ${name}.`)
  const canBackUp = await prepareBackupDirectory(out, files, config)
  const machines = await bringUp(out, files, options)
  const failing = `Warning: the cluster can not back up to ${config.backup.location} yet.`
  out.line(`\n${canBackUp ? describeBackups(config, files) : failing}`)
  const copy = `${files.pathOf(recoveryFileName)} to a safe place: a restore needs it.`
  out.line(isNew ? `Copy ${copy}` : `Run "schedd recovery-file", and copy ${copy}`)
  out.line(
    '\nTo be told of problems, such as a dead node, run "schedctl channel create" and then\n' +
      '"schedctl rule create problems --on problems --problem-scope all --channel NAME".\n' +
      'With Prometheus, load deploy/monitoring/alerts.yaml (docs/operate/monitoring.md).',
  )
  printJoinCommands(out, config, machines)
}

function describeBackups({ backup: { location, every } }: NodeConfig, files: MachineFiles): string {
  if (every !== undefined) return `The cluster backs up to ${location} every ${every}.`
  return (
    'Warning: the cluster has no backups, so its tasks are lost if its machines are.\n' +
    `Add a "backup" section to ${files.configFile(1)} on every machine\n` +
    '(docs/operate/backup.md), and then run "schedd recovery-file".'
  )
}

async function createCluster(
  out: Output,
  files: MachineFiles,
  options: InitOptions,
): Promise<void> {
  const { name = 'prod', shards, allowNetwork: allowNetworks = [], forRestore } = options
  const fitting = options.nodes === 'auto' ? chooseShardCount(chooseNodeCount()) : shardsDefault
  // An interrupted `schedd join` has left another cluster's keys here. If we reused its CA and root
  // key, the two clusters would accept each other's nodes.
  if (files.has(claimName) && files.has(keyFileNames.authority)) {
    throw new UsageError(
      'this machine has begun to join a cluster',
      `the keys in ${files.directory} are those of that cluster`,
      `run "schedd join" again, or move ${files.directory} away to found another cluster`,
    )
  }
  const place = buildFirstLocation(options, options.address ?? findOnlyAddress())
  const dataDirectory = resolveDataDirectory(options)
  const plan = planBackups(options, process.env)
  const backupKey = encryptsBackups(options) ? await makeBackupKey() : undefined
  const backup = plan && { ...plan.backup, ...(backupKey && { encryptTo: [backupKey.recipient] }) }
  const ownSettings = () => ({
    node: { id: 1, dataDirectory, mayFoundCluster: false, ...buildMemorySetting(options) },
    cluster: {
      name,
      shards: shards === undefined ? fitting : parseShardCount(shards),
      replicationFactor: 3,
      autoRebalance: true,
      nodes: [{ id: 1, ...place }],
    },
    ...files.keySettings(options.tlsName),
    webhook: { allowNetworks },
    ...(backup && { backup }),
  })
  // The settings name only the key files that exist, so they are built again once all do.
  const settings = () => attachFiles(files, ownSettings(), plan?.files ?? {})
  const parseSettings = () => runWithUsageErrors(() => parseConfig(settings(), 'the options'))
  const planned = parseSettings()
  await assertCanListen(place)
  const missing = Object.values(keyFileNames).filter((file) => !files.has(file))
  if (forRestore === true && missing.length > 0) {
    const why = `${files.directory} lacks ${missing.join(', ')}`
    throw new UsageError('a restore needs the keys of the lost cluster', why, 'copy them there')
  }
  // New keys could not decrypt existing data. If all keys are present, any data is from an earlier
  // run of this command and may stay.
  if (forRestore === true || missing.length > 0) assertNoData(dataDirectory)
  if (plan !== undefined) {
    storeFiles(files, plan.files)
    await assertNewAtLocation(planned)
  }
  await makeKeys(files, name)
  if (forRestore !== true) {
    const identity = { path: dataDirectory, clusterId: name, nodeId: 1, nowMs: Date.now() }
    const directory = await openDataDirectory(identity).catch(rethrowAsUsageError)
    await directory.release()
  }
  files.makeDataDirectory(dataDirectory)
  const node = { written: settings(), config: parseSettings() }
  const recovery = buildRecovery(files, node, backupKey ? [backupKey.identity] : [])
  writeRecoveryFile(out, files.pathOf(recoveryFileName), recovery)
  stampRecoveryFile(node.config)
  files.writeFirstConfig(node.written)
}

/** Makes the key pair for encrypted backups. Only the recovery file holds its private half. */
async function makeBackupKey(): Promise<Readonly<Record<'identity' | 'recipient', string>>> {
  const { generateX25519Identity, identityToRecipient } = await import('age-encryption')
  const identity = await generateX25519Identity()
  return { identity, recipient: await identityToRecipient(identity) }
}

/**
 * Refuses a location that cannot be read, or that has backups under this cluster's name. The new,
 * empty cluster would write newer ones, and a restore would then choose those.
 */
async function assertNewAtLocation({ node, cluster, backup }: NodeConfig): Promise<void> {
  const found = await findBackups(backup)
  // Existing data is from an earlier run of this command, and the backups may be its own.
  if (backupTools.holdsData(node.dataDirectory)) return
  if (!found.some(({ clusterName }) => clusterName === cluster.name)) return
  throw new UsageError(
    `${backup.location} has backups of a cluster named ${cluster.name}`,
    'those of a new cluster with that name would hide them',
    'bring that cluster back with "schedd restore", or give another --name or --backup',
  )
}

async function makeKeys(files: MachineFiles, cluster: string): Promise<void> {
  const { authority, authorityKey, rootKey, secretsKey } = keyFileNames
  if (files.has(authority) && !files.has(authorityKey)) {
    const why = 'it is the CA of another cluster, whose key is not here'
    throw new UsageError(`${files.pathOf(authority)} is in the way`, why, 'move it away')
  }
  const key = createPrivateKey(files.writeIfMissing(authorityKey, toPem(newKey())))
  files.writeIfMissing(
    authority,
    await signAuthority(key, { cluster, nowMs: Date.now(), days: authorityDays }),
  )
  runWithUsageErrors(() => readAuthority(files.keySettings(undefined).tls))
  files.writeIfMissing(rootKey, `${randomBytes(32).toString('hex')}\n`)
  files.writeIfMissing(secretsKey, `${randomBytes(32).toString('base64')}\n`)
}
