// The steps that `schedd init`, `join` and `restore` share once the machine's first node is
// configured: adding further nodes, starting their services, and saving a context for schedctl.
// Each step checks what already exists, so the commands can be run again.
//
// A node is "invited" if the cluster has registered it but it has not joined yet. Its "ordinal" is
// its number on this machine, counted from 1.

import { readFileSync } from 'node:fs'
import { basename } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { parseDocument } from 'yaml'
import { type NodeConfig, setupTools } from '#engine'
import { readDamagedText } from '#proto/text'
import type { MachineOptions } from './options.ts'
import { readConfiguration, writeConfiguration } from '../settings/config-file.ts'
import { rememberMembers } from '../settings/known-members.ts'
import { UsageError } from '../process/failure.ts'
import type { Output } from '../output/output.ts'
import { assertNoData, type MachineFiles, suffixOf } from './machine-files.ts'
import { chooseNodeCount, isSmallMachine } from './machine-size.ts'
import {
  assertCanListen,
  type Member,
  buildNextLocation,
  parseNodeCount,
  ownMember,
} from './own-node.ts'
import { isInvited, toMember, Registry, type Status } from './registry.ts'
import { noteSetupFinished } from './restore-progress.ts'
import { explainNoWrites, hasServices } from './service-access.ts'
import { startService, formatUnitName } from './services.ts'

const { machineCount } = setupTools

const startMsMax = 90_000
/** The timeout of one status call to a cluster that may not be running. */
const statusTimeoutMs = 3_000
const pollMs = 300

/**
 * Configures and starts this machine's nodes, and returns how many machines the cluster is known to
 * have. `invited` lists the nodes that this run has just invited, which need no new join token.
 */
export async function bringUp(
  out: Output,
  files: MachineFiles,
  options: MachineOptions,
  invited: readonly number[] = [],
): Promise<number> {
  const count = parseNodeCount(options)
  if (files.config(count) === undefined) divideMachine(out, files, count)
  else if (options.nodes === undefined && files.config(2) === undefined) suggestSize(out, files)
  const first = files.firstConfig()
  const { dataDirectory } = first.node
  const obstacle = hasServices(files) ? explainNoWrites(files, dataDirectory) : undefined
  if (obstacle !== undefined)
    out.note(`warning: the service can not write to ${dataDirectory}: ${obstacle}`)
  const starts = options.start !== false && hasServices(files)
  const start = (ordinal: number, config: NodeConfig, hasChanged: boolean): void => {
    if (starts) startService(ordinal, config, hasChanged)
    else out.line(`Start node ${config.node.id} with: schedd --config ${files.configFile(ordinal)}`)
  }
  await storeContext(out, first, first.cluster.nodes)
  using registry = new Registry(
    first,
    first.cluster.nodes.map(({ client }) => client),
  )
  start(1, first, false)
  let status = starts ? await waitForNodes(registry, []) : await tryGetStatus(registry)
  if (status === undefined) {
    if (count > 1) out.line('Once it runs, run this command again to add the other nodes.')
    noteSetupFinished(files)
    return machineCount(first.cluster.nodes)
  }
  const ids: number[] = []
  for (let ordinal = 1; ordinal <= count || files.config(ordinal) !== undefined; ordinal += 1) {
    const before = files.config(ordinal)
    const isStale =
      before !== undefined && !invited.includes(before.node.id) && hasNotJoined(status, before)
    if (isStale) await inviteAgain(files, registry, { ordinal, config: before })
    const config = before ?? (await addNode(files, registry, ordinal))
    if (ordinal > 1 || (isStale && starts)) start(ordinal, config, isStale)
    ids.push(config.node.id)
  }
  if (starts) {
    status = await waitForNodes(registry, ids)
    out.line(ids.length === 1 ? `Node ${ids[0]} runs here.` : `Nodes ${ids.join(', ')} run here.`)
    for (const warning of status.placementWarnings) out.line(`Warning: ${warning}.`)
  } else {
    // The other warnings about placement will be outdated as soon as this machine runs.
    const namesakes = status.findings.filter(
      ({ subject }) => subject === `host/${ownMember(first).host}`,
    )
    for (const { message } of namesakes) out.line(`Warning: ${message}.`)
  }
  reportFaultTolerance(out, status, ids)
  const members = status.nodes.map(toMember)
  await storeContext(out, first, members, { isQuiet: true })
  noteSetupFinished(files)
  return machineCount(members)
}

/** Tells the existing nodes how many will share the memory. New nodes inherit that setting. */
function divideMachine(out: Output, files: MachineFiles, count: number): void {
  for (let ordinal = 1; files.config(ordinal) !== undefined; ordinal += 1) {
    if (files.config(ordinal)?.node.countOnMachine === count) continue
    setNodeSetting(files, ordinal, 'countOnMachine', count)
  }
  const { connectionsPerOrigin: each } = files.firstConfig().webhook
  out.line(
    `${count} nodes share this machine's memory; restart any that were running before.\n` +
      `Together they may open ${count * each} connections to a receiver without its own limit.`,
  )
}

function suggestSize(out: Output, files: MachineFiles): void {
  if (files.firstConfig().node.memory !== undefined) return
  if (isSmallMachine()) {
    out.line(
      "The node will size itself for all of this machine's memory. To leave some to other\n" +
        `programs, set node.memory in ${files.configFile(1)} (docs/operate/one-server.md).`,
    )
  }
  const count = chooseNodeCount()
  if (count === 1) return
  out.line(`A node uses about two cores. "schedd init --nodes auto" runs ${count} on this machine.`)
}

function setNodeSetting(files: MachineFiles, ordinal: number, name: string, value: unknown): void {
  const document = parseDocument(readDamagedText(readFileSync(files.configFile(ordinal))))
  document.setIn(['node', name], value)
  files.rewriteConfig(ordinal, document)
}

function reportFaultTolerance(out: Output, status: Status, ownIds: readonly number[]): void {
  if (status.faultTolerance === null) return
  const { summary, advice } = status.faultTolerance
  // Until its nodes have started, this machine is not counted, so the advice would be outdated.
  const isPending = status.nodes.some((node) => ownIds.includes(node.nodeId) && isInvited(node))
  const next = isPending ? 'once this machine runs, see "schedctl cluster health"' : advice
  out.line(`Fault tolerance: ${[summary, next].filter(Boolean).join('; ')}.`)
}

function hasNotJoined({ nodes }: Status, { node: { id, dataDirectory } }: NodeConfig): boolean {
  const node = nodes.find(({ nodeId }) => nodeId === id)
  if (node !== undefined) return isInvited(node)
  throw new UsageError(
    `the cluster does not list node ${id}`,
    'the id of a node that was removed is never used again',
    `if it was removed, move its configuration and ${dataDirectory} away, and join again`,
  )
}

/** Gives a node that has not joined a new join token, because the old one expires after an hour. */
async function inviteAgain(
  files: MachineFiles,
  registry: Registry,
  { ordinal, config }: { readonly ordinal: number; readonly config: NodeConfig },
): Promise<void> {
  const joinToken = await registry.inviteAgain(ownMember(config))
  if (joinToken !== undefined) setNodeSetting(files, ordinal, 'joinToken', joinToken)
}

/** Registers another node on this machine, which reads its settings from the first node's file. */
async function addNode(
  files: MachineFiles,
  registry: Registry,
  ordinal: number,
): Promise<NodeConfig> {
  const first = files.firstConfig()
  const place = buildNextLocation(first, ordinal)
  const dataDirectory = `${first.node.dataDirectory}${suffixOf(ordinal)}`
  assertNoData(dataDirectory)
  await assertCanListen(place)
  const { id, joinToken, nodes } = await registry.invite(place)
  files.makeDataDirectory(dataDirectory)
  const node = { id, dataDirectory, joinToken, sharedFile: basename(files.configFile(1)) }
  return files.writeFurtherConfig(ordinal, { node, cluster: { nodes } })
}

/**
 * Returns the cluster's status, or undefined if no node answers or the cluster is still forming.
 */
async function tryGetStatus(registry: Registry): Promise<Status | undefined> {
  const status = await registry.status(statusTimeoutMs).catch(() => undefined)
  return status?.nodes.length === 0 ? undefined : status
}

/** Waits until the cluster answers, and the given nodes have joined it and are alive. */
async function waitForNodes(registry: Registry, ids: readonly number[]): Promise<Status> {
  const untilMs = performance.now() + startMsMax
  while (performance.now() < untilMs) {
    const status = await tryGetStatus(registry)
    const running = status?.nodes.filter((node) => node.alive && !isInvited(node)) ?? []
    const areIn = ids.every((id) => running.some(({ nodeId }) => nodeId === id))
    if (status !== undefined && areIn) return status
    await sleep(pollMs)
  }
  throw new UsageError(
    `the nodes of this machine are not in the cluster after ${startMsMax / 1_000} s`,
    `"journalctl -u ${formatUnitName(1)} -u 'schedd@*'" says why`,
    'check that the machines reach each other on all three ports, and run this again',
  )
}

/**
 * Saves a schedctl context that is named after the cluster. It does not overwrite a context of that
 * name for another cluster, and makes it the current one only if there is none yet, or if the
 * current one is of this machine's earlier cluster, which a restore has replaced.
 */
export async function storeContext(
  out: Output,
  { node, cluster: { name }, tls, access }: NodeConfig,
  nodes: readonly Member[],
  { isQuiet = false } = {},
): Promise<void> {
  const { contexts, currentContext: earlier = name } = await readConfiguration()
  const own = { authority: tls?.authorityFile ?? '', apiKeyFile: access?.rootKeyFile ?? '' }
  const note = (text: string): void => void (isQuiet || out.note(text))
  const before = contexts[name]
  if (before !== undefined && before.authority !== own.authority) {
    return note(`schedctl has another context named ${name} already, which was left as it is`)
  }
  const isReplaced = before === undefined && contexts[earlier]?.authority === own.authority
  const currentContext = isReplaced ? name : earlier
  const endpoints = nodes.map(({ client }) => client)
  const context = { ...own, ...before, endpoints }
  await writeConfiguration({ currentContext, contexts: { ...contexts, [name]: context } })
  const nodeFile = setupTools.memberFilePath(node.dataDirectory)
  rememberMembers(name, { endpoints, cluster: name, members: endpoints, nodeFile })
  if (currentContext !== name)
    note(`"schedctl context use ${name}" makes schedctl use this cluster`)
  else if (before === undefined) note(`schedctl now uses this cluster, as its new context ${name}`)
}
