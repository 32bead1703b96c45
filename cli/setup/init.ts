// `schedd init` creates a new cluster's keys and the files of its first node. The configuration is
// written last. Its presence thus proves that the other files are complete, and an interrupted run
// can be repeated (SETUP-1).

import { createPrivateKey, randomBytes } from 'node:crypto'
import { parseConfig, setupTools } from '#engine'
import type { InitOptions } from './options.ts'
import { UsageError } from '../process/failure.ts'
import type { Output } from '../output/output.ts'
import { bringUp, storeContext } from './bring-up.ts'
import { assertNoData, runWithUsageErrors, claimName, MachineFiles } from './machine-files.ts'
import {
  assertOptionsMatchConfig,
  assertCanListen,
  resolveDataDirectory,
  buildFirstLocation,
  parsePositiveInteger,
  findOnlyAddress,
} from './own-node.ts'
import { newToken } from './tokens.ts'

const { keyFileNames, newKey, openDataDirectory, toPem, readAuthority, signAuthority } = setupTools

const authorityDays = 3_650
const tokenMs = 3_600_000

export async function init(out: Output, options: InitOptions): Promise<void> {
  const files = new MachineFiles(options.directory)
  files.prepare()
  const isNew = files.config(1) === undefined
  if (isNew) await createCluster(files, options)
  const config = files.firstConfig()
  assertOptionsMatchConfig(config, options, files.configFile(1))
  const { name } = config.cluster
  if (options.forRestore === true) {
    await storeContext(out, config, config.cluster.nodes)
    out.line(`Restore a backup with -c ${files.configFile(1)}, then run "schedd init".`)
    return
  }
  out.line(`This machine ${isNew ? 'has founded' : 'is already in'} the cluster ${name}.`)
  const machines = await bringUp(out, files, options)
  const keys = Object.values(keyFileNames).join(', ')
  out.line(`\nKeep a copy of ${keys} from ${files.directory}\nelsewhere: a restore needs them.`)
  if (machines >= setupTools.safeMachinesMin) return
  out.line('\nWithin an hour, run one of these on each further machine, with its --zone:')
  for (let count = machines; count < setupTools.safeMachinesMin; count += 1) {
    out.line(`  schedd join ${newToken(config, tokenMs)}`)
  }
  out.line('"schedd join-token" makes more tokens.')
}

async function createCluster(files: MachineFiles, options: InitOptions): Promise<void> {
  const { name = 'prod', shards = '16', allowNetwork: allowNetworks = [], forRestore } = options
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
  const settings = () => ({
    node: { id: 1, dataDirectory, mayFoundCluster: false },
    cluster: {
      name,
      shards: parsePositiveInteger(shards, '--shards', 1_024),
      replicationFactor: 3,
      autoRebalance: true,
      nodes: [{ id: 1, ...place }],
    },
    ...files.keySettings(options.tlsName),
    webhook: { allowNetworks },
  })
  runWithUsageErrors(() => parseConfig(settings(), 'the options'))
  await assertCanListen(place)
  const missing = Object.values(keyFileNames).filter((file) => !files.has(file))
  if (forRestore === true && missing.length > 0) {
    const why = `${files.directory} lacks ${missing.join(', ')}`
    throw new UsageError('a restore needs the keys of the lost cluster', why, 'copy them there')
  }
  // New keys could not decrypt existing data. If all keys are present, any data is from an earlier
  // run of this command and may stay.
  if (forRestore === true || missing.length > 0) assertNoData(dataDirectory)
  await makeKeys(files, name)
  if (forRestore !== true) {
    const identity = { path: dataDirectory, clusterId: name, nodeId: 1, nowMs: Date.now() }
    runWithUsageErrors(() => openDataDirectory(identity)).release()
  }
  files.makeDataDirectory(dataDirectory)
  files.writeConfig(1, settings())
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
