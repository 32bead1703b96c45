// `schedd join` exchanges a join token for the cluster's keys, and registers the machine's first
// node. The configuration is written last. Its presence thus proves that the other files are
// complete, and an interrupted run can be repeated (SETUP-1).

import { randomBytes } from 'node:crypto'
import { rmSync } from 'node:fs'
import { text as readAll } from 'node:stream/consumers'
import { setupTools } from '#engine'
import type { MachineOptions } from './options.ts'
import { UsageError } from '../process/failure.ts'
import type { Output } from '../output/output.ts'
import { isBucket, prepareBackupDirectory } from './backup-location.ts'
import { bringUp } from './bring-up.ts'
import { assertNoData, claimName, MachineFiles } from './machine-files.ts'
import { attachFiles, storeFiles } from './named-files.ts'
import {
  assertOptionsMatchConfig,
  assertCanListen,
  resolveDataDirectory,
  buildFirstLocation,
  buildMemorySetting,
} from './own-node.ts'
import { findPinnedNode, findPinnedCertificate, isOfOtherCluster } from './redeem.ts'
import { Registry } from './registry.ts'
import { restoreEnvironment } from './service-environment.ts'

const { decodeJoinToken, keyFileNames } = setupTools

export async function join(out: Output, options: MachineOptions, given: string): Promise<void> {
  const text = (given === '-' ? await readAll(process.stdin) : given).trim()
  const token = decodeJoinToken(text)
  if (token === undefined) {
    const why = 'it was not copied whole, or is not from "schedd init" or "schedd join-token"'
    throw new UsageError('that is not a valid join token', why, 'copy it again')
  }
  const files = new MachineFiles(options.directory)
  files.prepare()
  const isNew = files.config(1) === undefined
  const { authority } = keyFileNames
  if (files.has(authority) && findPinnedCertificate(files.read(authority), token) === undefined) {
    throw new UsageError(
      'this machine belongs to another cluster',
      `the token's CA is not in ${files.pathOf(authority)}, so nothing was changed`,
      `if that cluster is gone, stop its node and move ${files.directory} and its data away`,
    )
  }
  if (isNew) await joinCluster(out, files, options, { ...token, text })
  else await assertSameCluster(files, token)
  rmSync(files.pathOf(claimName), { force: true })
  const config = files.firstConfig()
  assertOptionsMatchConfig(config, options, files.configFile(1))
  out.line(`This machine is ${isNew ? 'now' : 'already'} in the cluster ${config.cluster.name}.`)
  await prepareBackupDirectory(out, files, config)
  await bringUp(out, files, options, isNew ? [config.node.id] : [])
}

async function joinCluster(
  out: Output,
  files: MachineFiles,
  options: MachineOptions,
  token: setupTools.JoinToken & { readonly text: string },
): Promise<void> {
  const dataDirectory = resolveDataDirectory(options)
  const memory = buildMemorySetting(options)
  assertNoData(dataDirectory)
  const node = await findPinnedNode(token)
  const place = buildFirstLocation(options, options.address ?? node.localAddress)
  await assertCanListen(place)
  const claim = files.writeIfMissing(claimName, randomBytes(32).toString('hex'))
  const bundle = await node.redeem(token.text, claim)
  storeFiles(files, bundle.files)
  const keys = files.keySettings(options.tlsName)
  using registry = new Registry(keys, bundle.endpoints)
  if (options.host === undefined) await registry.assertUniqueHost(place)
  const { id, joinToken, nodes } = await registry.invite(place)
  files.makeDataDirectory(dataDirectory)
  restoreEnvironment(out, files)
  const { backup } = bundle
  const written = {
    node: { id, dataDirectory, joinToken, ...memory },
    cluster: { ...bundle.cluster, nodes },
    ...keys,
    ...bundle.settings,
    ...(backup && { backup }),
  }
  const config = files.writeFirstConfig(attachFiles(files, written, bundle.files))
  const { location = '', s3 } = config.backup
  if (isBucket(location) && (s3.endpoint === undefined || !(s3.accessKeyId || s3.nodeRole))) {
    out.note(`backups need the AWS_* variables of ${token.address}: set them here, and restart`)
  }
  const notCopied = bundle.notCopied.filter((path) => !(backup && path.startsWith('backup.')))
  if (notCopied.length === 0) return
  const settings = notCopied.join(', ')
  const where = files.configFile(1)
  out.note(`${token.address} also sets ${settings}: add them to ${where}, and restart`)
}

/**
 * Refuses a token for a cluster that was restored from this machine's. Both have the same CA, and
 * going on would start the old node, which would deliver the same tasks as the new cluster.
 */
async function assertSameCluster(files: MachineFiles, token: setupTools.JoinToken): Promise<void> {
  const { name } = files.firstConfig().cluster
  if (!(await isOfOtherCluster(token, name))) return
  throw new UsageError(
    `this machine belongs to the cluster ${name}, and the token is for another one`,
    'the two have the same keys, as after a restore; nothing was changed',
    `stop the node, move ${files.configFile(1)} and its data away, and run this again`,
  )
}
