// `schedd restore` founds a new cluster on this machine, from a recovery file and the backups that
// it names. The other machines then join as after `schedd init`. The configuration is written last,
// so no node starts from an unfinished restore, and an interrupted run can be repeated (SETUP-1).
//
//   recovery file ──▶ keys ──▶ data directory ──▶ new recovery file ──▶ configuration ──▶ service

import { mkdirSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { backupTools, type NodeConfig, parseConfig, restoreBackup } from '#engine'
import type { Output } from '../output/output.ts'
import { errorMessage, UsageError } from '../process/failure.ts'
import { findBackups, type FoundBackup, prepareBackupDirectory } from './backup-location.ts'
import { bringUp } from './bring-up.ts'
import { MachineFiles, runWithUsageErrors } from './machine-files.ts'
import { attachFiles, type Settings, storeFiles } from './named-files.ts'
import type { ClusterRestoreOptions } from './options.ts'
import { explainExcessLoss, explainIfOutdated } from './outdated-recovery.ts'
import {
  assertCanListen,
  buildFirstLocation,
  buildMemorySetting,
  findOnlyAddress,
  type NodeLocation,
  parseShardCount,
  resolveDataDirectory,
} from './own-node.ts'
import {
  buildRecovery,
  readBackupIdentities,
  readRecoveryFile,
  type Recovery,
  recoveryFileName,
  stampRecoveryFile,
  writeRecoveryFile,
} from './recovery-file.ts'
import { parseRestoreOptions } from './restore-options.ts'
import { findRestoredSettings, identifyCommand, noteRestoreBegun } from './restore-progress.ts'
import { createRestoreReporter } from './restore-report.ts'
import { restoreEnvironment } from './service-environment.ts'
import { printJoinCommands } from './tokens.ts'

const lostTasksName = 'lost-tasks.jsonl'
/** The limit of `cluster.name`. */
const nameCharsMax = 63

/** Where the restored node is to live. */
interface Site {
  readonly machine: MachineFiles
  readonly dataDirectory: string
  readonly place: NodeLocation
  /** Receives the node's settings before the data directory is touched. */
  readonly onBegin?: (settings: Settings) => void
}

export async function restoreCluster(
  out: Output,
  options: ClusterRestoreOptions,
  file: string,
): Promise<void> {
  const recovery = readRecoveryFile(file)
  const machine = new MachineFiles(options.directory)
  const dataDirectory = resolveDataDirectory(options)
  machine.prepare()
  const command = identifyCommand(recovery, options)
  const restored = findRestoredSettings(machine, command, dataDirectory)
  if (restored !== undefined) out.line('An interrupted run of this command has restored the data.')
  const settings = restored ?? (await restoreMachine(out, options, recovery, machine))
  if (machine.config(1) === undefined)
    configureMachine(out, options, recovery, { machine, settings })
  const config = machine.firstConfig()
  out.line(`This machine has restored the cluster as ${config.cluster.name}. It is paused.`)
  await prepareBackupDirectory(out, machine, config)
  printJoinCommands(out, config, await bringUp(out, machine, options))
  out.line('\nThen run "schedctl cluster health --wait 5m" and "schedctl cluster resume".')
  if (options.backups === false) return
  const recoveryFile = machine.pathOf(recoveryFileName)
  out.line(`Keep a copy of the new ${recoveryFile} elsewhere, beside the old one.`)
}

/** Fills the data directory of an unused machine, and returns the new node's settings. */
async function restoreMachine(
  out: Output,
  options: ClusterRestoreOptions,
  recovery: Recovery,
  machine: MachineFiles,
): Promise<Settings> {
  const dataDirectory = resolveDataDirectory(options)
  assertUnused(machine, dataDirectory)
  const place = buildFirstLocation(options, options.address ?? findOnlyAddress())
  await assertCanListen(place)
  // The restore would create missing parents for root alone, and lock the service out.
  mkdirSync(dirname(dataDirectory), { recursive: true })
  const lostTasks = options.lostTasks ?? machine.pathOf(lostTasksName)
  const command = identifyCommand(recovery, options)
  const onBegin = (settings: Settings): void => noteRestoreBegun(machine, { command, settings })
  const site = { machine, dataDirectory, place, onBegin }
  return (await restoreData(out, { ...options, lostTasks }, recovery, site)).settings
}

function configureMachine(
  out: Output,
  options: ClusterRestoreOptions,
  recovery: Recovery,
  { machine, settings }: { readonly machine: MachineFiles; readonly settings: Settings },
): void {
  const identities = listIdentities(recovery, options)
  machine.makeDataDirectory(resolveDataDirectory(options))
  restoreEnvironment(out, machine, recovery.files)
  const { backup: _, ...withoutBackups } = settings
  const written = options.backups === false ? withoutBackups : settings
  const config = parseSettings(written)
  const recoveryFile = machine.pathOf(recoveryFileName)
  writeRecoveryFile(out, recoveryFile, buildRecovery(machine, { written, config }, identities))
  stampRecoveryFile(config)
  machine.writeFirstConfig(written)
}

function listIdentities(recovery: Recovery, options: ClusterRestoreOptions): readonly string[] {
  return [...recovery.backupIdentities, ...readBackupIdentities(options.identity)]
}

/** Restores into `scratch`, an empty directory. It needs no port, and changes nothing else. */
export async function rehearseRestore(
  out: Output,
  options: ClusterRestoreOptions,
  { file, scratch }: { readonly file: string; readonly scratch: string },
): Promise<void> {
  const { outdated, loss, isPostdated } = await restoreData(out, options, readRecoveryFile(file), {
    machine: new MachineFiles(scratch),
    dataDirectory: join(scratch, 'data'),
    place: buildFirstLocation(options, '127.0.0.1'),
  })
  out.line('dry run: nothing was restored')
  if (outdated === undefined) {
    if (loss === undefined) return
    const advice =
      'check "schedctl cluster health" and the clocks; if the cluster is lost, give --stopped-at'
    // An archive may lag for good reasons: the cluster has stopped, or this is a nightly copy.
    if (!isPostdated) return out.note(`warning: ${loss}; ${advice}`)
    throw new UsageError('a restore may lose more than the backups promise', loss, advice)
  }
  const remedy =
    'run "schedd recovery-file" on a machine of the cluster, and save that file; ' +
    'if the cluster is lost, give --stopped-at'
  throw new UsageError('the recovery file or its backups are outdated', outdated, remedy)
}

function assertUnused(machine: MachineFiles, dataDirectory: string): void {
  const config = machine.config(1)
  if (config !== undefined) {
    throw new UsageError(
      `this machine is node ${config.node.id} of the cluster ${config.cluster.name} already`,
      `a restore replaces neither ${machine.configFile(1)} nor data`,
      'if an earlier restore has made that cluster, "schedd init" finishes it; otherwise stop ' +
        'the node, and move its configuration and its data away',
    )
  }
  if (!backupTools.holdsData(dataDirectory)) return
  const remedy = 'move its contents away, or give another --data-directory'
  throw new UsageError(`${dataDirectory} is not empty`, 'it has the data of a node', remedy)
}

const parseSettings = (settings: Settings): NodeConfig =>
  runWithUsageErrors(() => parseConfig(settings, 'the recovery file and the options'))

/** Stores the keys and fills the data directory. Returns the new node's settings. */
async function restoreData(
  out: Output,
  options: ClusterRestoreOptions,
  recovery: Recovery,
  site: Site,
): Promise<{
  readonly settings: Settings
  readonly outdated: string | undefined
  readonly loss: string | undefined
  readonly isPostdated: boolean
}> {
  const asked = parseRestoreOptions(options, options.backupId)
  const identities = listIdentities(recovery, options)
  const oldName = recovery.settings.cluster.name
  const saved = parseSettings(buildSettings(recovery, site, { ...options, name: oldName }))
  const { backup } = saved
  const { location } = backup
  if (location === undefined) {
    throw new UsageError(
      'the recovery file names no backup location',
      'it was written before backups were set up',
      'use a newer one, or add the section "backup" to its settings',
    )
  }
  if (options.backups !== false && backupTools.mixesKindsOfKeys(backup)) {
    throw new UsageError(
      'the restored cluster could not start',
      'backup.encryptTo in the recovery file mixes post-quantum keys with others, which age refuses',
      'delete one kind from that list, and leave the private keys; or pass --no-backups',
    )
  }
  storeFiles(site.machine, recovery.files)
  const found = await findBackups(backup)
  const isChosen = (options.fromCluster ?? asked.backupId) !== undefined
  if (!isChosen) {
    const earlier = found.filter(({ completedMs }) => completedMs <= (asked.toMs ?? Infinity))
    const store = backupTools.openBackupStore(location, backup.s3)
    const isAll = earlier.length === found.length
    const [latest] = isAll ? found : await backupTools.orderBackups(store, earlier, Date.now())
    assertNoSuccessor(oldName, latest)
  }
  const name = options.fromCluster ?? oldName
  const newest = found.find((one) => one.clusterName === name && one.scheduleId !== undefined)
  const wantsNewest = (asked.backupId ?? asked.toMs) === undefined
  const aliveMs = asked.stoppedMs ?? Date.now()
  const outdated =
    newest && wantsNewest ? await explainIfOutdated(saved, newest, aliveMs) : undefined
  // In a disaster, old backups are better than none, so only a drill fails for this.
  if (outdated !== undefined && options.dryRun !== true) out.note(`warning: ${outdated}`)
  const usedNames = [oldName, ...found.map(({ clusterName }) => clusterName)]
  const settings = buildSettings(recovery, site, {
    ...options,
    name: chooseName(usedNames, options.name),
  })
  const request = {
    ...asked,
    ...createRestoreReporter(out, options, process.stdin.isTTY && options.yes !== true),
    config: parseSettings(settings),
    location,
    fromCluster: isChosen ? options.fromCluster : oldName,
    identities: identities.length > 0 ? identities : undefined,
    isPaused: true,
  }
  site.onBegin?.(settings)
  const { point } = await restoreBackup(request).catch((error: unknown) => {
    throw new UsageError('the backup was not restored', errorMessage(error), 'run this again')
  })
  const promisesAll = wantsNewest && !asked.ignoresArchive
  const loss = promisesAll ? explainExcessLoss(saved, point, aliveMs) : undefined
  return { settings, outdated, loss, isPostdated: point.isPostdated }
}

function buildSettings(
  { settings, files }: Recovery,
  { machine, dataDirectory, place }: Site,
  options: Pick<ClusterRestoreOptions, 'name' | 'shards' | 'tlsName' | 'memory'>,
): Settings {
  const { name, shards, tlsName: names } = options
  const count = shards === undefined ? {} : { shards: parseShardCount(shards) }
  const own = {
    node: { id: 1, dataDirectory, mayFoundCluster: false, ...buildMemorySetting(options) },
    ...settings,
    cluster: { ...settings.cluster, ...count, name, nodes: [{ id: 1, ...place }] },
    tls: { ...(settings['tls'] as Settings), ...(names && { names }) },
  }
  return attachFiles(machine, own, files)
}

/**
 * Refuses to choose if another cluster has backed up more recently. The recovery file may be from
 * before an earlier restore, and using its cluster would silently drop everything since then.
 */
function assertNoSuccessor(name: string, newest: FoundBackup | undefined): void {
  if (newest === undefined || newest.clusterName === name) return
  const { clusterName: other, completedMs } = newest
  throw new UsageError(
    `the newest backup is of the cluster ${other}, but the recovery file is of ${name}`,
    `${other} backed up at ${new Date(completedMs).toISOString()}; one of the two may have been ` +
      'restored from the other',
    `choose with --from-cluster ${other} or --from-cluster ${name}; after a restore, use the ` +
      'new recovery file that it wrote',
  )
}

/**
 * Returns a name that no earlier cluster had, so that their nodes are refused and their backups
 * stay apart. By default it counts up from the first used name: prod, prod2, prod3.
 */
export function chooseName(used: readonly string[], given: string | undefined): string {
  if (given !== undefined) {
    if (!used.includes(given)) return given
    const why = 'a restored cluster needs a name that no cluster at the location has had'
    throw new UsageError(`--name: ${given} is taken`, why, 'choose another, or leave it out')
  }
  const [, stem = '', digits] = /^(.*?)([1-9]\d?)?$/.exec(used[0] ?? '') ?? []
  for (let number = Number(digits ?? 1) + 1; ; number += 1) {
    const name = `${stem.slice(0, nameCharsMax - String(number).length)}${number}`
    if (!used.includes(name)) return name
  }
}
