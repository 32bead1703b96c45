// `schedctl cluster health` runs a list of checks on the cluster's status, and sets an exit code
// for scripts. Operators use its `--wait` between the steps of a rolling restart.

import { setTimeout as sleep } from 'node:timers/promises'
import type { MessageOutputs } from '#proto'
import { command } from '../session/command.ts'
import { exitCodes } from '../process/exit-codes.ts'
import { toProtoJson } from '../output/output.ts'
import type { Session } from '../session/session.ts'
import { parseOptionalDuration, formatDuration, spanToMs } from '../input/times.ts'
import { noteProblems } from './problems.ts'

/**
 * A replica that is at most this many log entries behind is healthy, since it catches up quickly.
 */
const lagMax = 10_000
/** A node whose clock is off by more than this fails the clock check. */
const clockOffsetMsMax = 200
/** A shard whose clock lags by more than this needs attention. */
const shardLateMsMax = 5_000
const pollMs = 500
/** If more shards than this have the same problem, only their number is printed. */
const shardsNamedMax = 3

type Status = MessageOutputs['GetClusterStatusResponse']
type Node = Status['nodes'][number]

interface Check {
  readonly about: string
  /** The reasons why the check fails. The list is empty if it passes. */
  readonly problems: readonly string[]
  /** The text that is printed if the check passes. */
  readonly summary: string
  /** Warnings are printed, but they neither fail the check nor prolong --wait. */
  readonly warnings?: readonly string[]
  /** The nodes that could not be checked. `summary` does not apply to them. */
  readonly unknown?: readonly Node[]
}

const noAnswer: Check = { about: 'answer', summary: '', problems: ['no node answers'] }

export const healthCommand = command({
  usage: 'health',
  summary: 'check majorities, replicas, nodes, versions, clocks and disks',
  options: { '--wait <duration>': 'wait up to this long for all checks to pass' },
  examples: ['cluster health', 'cluster health --wait 5m   # between restarts of two nodes'],
  notes:
    'Exit codes: 0 healthy, 1 degraded but serving, 6 partly or fully unavailable.\n' +
    'An upgrade that is under way or not yet finalized counts as healthy.',
  run: health,
})

async function health(session: Session, options: { readonly wait?: string }): Promise<void> {
  const { out } = session
  const untilMs = performance.now() + (parseOptionalDuration(options.wait, '--wait') ?? 0)
  const reported = new Set<string>()
  for (;;) {
    const isLast = performance.now() >= untilMs
    const status = await session.call('GetClusterStatus', {}).catch((error: unknown) => {
      if (isLast) throw error
      return undefined
    })
    const checks = status === undefined ? [] : runChecks(status)
    const isHealthy = status !== undefined && checks.every(({ problems }) => problems.length === 0)
    if (status === undefined || (!isHealthy && !isLast)) {
      // Report each failing check once, which explains a long wait without filling the screen.
      const { about, problems } = checks.find((check) => check.problems.length > 0) ?? noAnswer
      // This line lacks the name of the check, to which "none" would refer.
      const problem = problems[0]?.replace(' none: ', ' no majority: ')
      if (!reported.has(about)) out.note(`waiting: ${problem}`)
      reported.add(about)
      await sleep(pollMs)
      continue
    }
    const json = await toProtoJson('GetClusterStatusResponse', status)
    if (!(await out.printDocument(json))) for (const line of formatChecks(checks)) out.line(line)
    if (!isHealthy) process.exitCode = isServed(status) ? exitCodes.failed : exitCodes.unavailable
    else if (out.isTable && options.wait === undefined) await noteTaskProblems(session)
    return
  }
}

/**
 * Prints a note if a namespace has problems, since tasks can fail in a healthy cluster too. The
 * note does not affect the exit code.
 */
async function noteTaskProblems(session: Session): Promise<void> {
  const request = { namespace: '-', pageSize: 1 }
  const answer = await session.call('ListProblems', request).catch(() => undefined)
  noteProblems(session, answer?.summaries ?? [])
}

function formatChecks(checks: readonly Check[]): readonly string[] {
  return checks.flatMap(({ about, problems, summary, warnings = [], unknown = [] }) => {
    const lines = [
      ...problems.map((problem) => `!!  ${about.padEnd(9)} ${problem}`),
      ...warnings.map((warning) => `!   ${about.padEnd(9)} ${warning}`),
    ]
    if (lines.length > 0) return lines
    if (unknown.length === 0) return [`ok  ${about.padEnd(9)} ${summary}`]
    const ids = formatNodeIds(unknown)
    return [`?   ${about.padEnd(9)} unknown for node ${ids}; on the others, ${summary}`]
  })
}

const listRaftGroups = ({ directory, shards }: Status) => [
  ...(directory === null ? [] : [directory]),
  ...shards,
]

const isServed = (status: Status): boolean =>
  listRaftGroups(status).every(({ available }) => available)

function runChecks(status: Status): readonly Check[] {
  const { nodes } = status
  const down = nodes.filter(({ alive }) => !alive)
  return [
    checkMajorities(status),
    checkReplicas(status),
    {
      about: 'nodes',
      summary: `all ${nodes.length} are up`,
      problems: [
        ...down.map(
          (node) => `${formatNode(node)} is down${describeMissingReplicas(status, node.nodeId)}`,
        ),
        ...nodes.flatMap((node) =>
          node.warnings.map((warning) => `${formatNode(node)}: ${warning}`),
        ),
      ],
    },
    checkVersions(status),
    checkClocks(status),
    // These are only warnings, because --wait has to pass between the restarts that roll out access
    // control.
    ...buildWarningCheck('access', status.accessWarnings),
    // These are only warnings, because a cluster on too few machines can still be upgraded node by
    // node.
    ...buildWarningCheck('machines', status.placementWarnings),
    // These are only warnings, because fixing the backups may itself require a rolling restart.
    ...buildWarningCheck('backups', status.backupWarnings),
    // A pause is only a warning, because --wait has to pass between the restarts of a paused
    // cluster.
    ...buildWarningCheck('dispatch', status.paused ? [describePause(status)] : []),
    checkDisks(status),
    ...describeFaultTolerance(status),
  ]
}

/** This never fails, because a cluster may be small on purpose. Older servers do not report it. */
function describeFaultTolerance({ faultTolerance: tolerance }: Status): Check[] {
  if (tolerance === null) return []
  const summary = [tolerance.summary, tolerance.advice].filter(Boolean).join('; ')
  const warnings = tolerance.machineCount === 0 ? [summary] : []
  return [{ about: 'tolerance', summary, problems: [], warnings }]
}

const buildWarningCheck = (about: string, warnings: readonly string[]): Check[] =>
  warnings.length > 0 ? [{ about, summary: '', problems: [], warnings }] : []

function checkDisks({ nodes, warnings }: Status): Check {
  const isMeasured = ({ alive, diskUsedBytes }: Node): boolean => alive && Number(diskUsedBytes) > 0
  // Servers before 0.8.0 send no threshold, so they are judged as their own schedctl would.
  const findThreshold = (node: Node): number =>
    Number(node.diskWantedFreeBytes) || Math.max(2 ** 30, Number(node.diskUsedBytes))
  const isLow = (node: Node): boolean =>
    node.diskFull || Number(node.diskFreeBytes) < findThreshold(node)
  return {
    about: 'disks',
    summary: 'all have enough free space',
    problems: nodes
      .filter((node) => isMeasured(node) && isLow(node))
      .map((node) => {
        const mebibytes = Math.floor(Number(node.diskFreeBytes) / 2 ** 20)
        const advice = node.diskFull
          ? 'new work is refused until you free some'
          : 'free some, or it will stop'
        return `${formatNode(node)} has ${mebibytes} MiB left: ${advice}`
      }),
    warnings: warnings.filter((warning) => warning.includes(' has quarantined ')),
    unknown: nodes.filter((node) => !isMeasured(node)),
  }
}

/**
 * Checks the nodes' versions. Mixed versions pass, because a rolling upgrade runs --wait after each
 * node.
 */
function checkVersions({ nodes, clusterVersion: inForce }: Status): Check {
  const about = 'versions'
  const running = nodes.filter(({ alive }) => alive)
  const all = listNodeVersions(running)
  const unknown = nodes.filter(({ alive }) => !alive)
  // Include the nodes that are down: the cluster refuses a node that is too old, so it looks down.
  const problems = nodes
    .filter(({ version }) => version !== '' && compareVersions(version, inForce) < 0)
    .map(
      (node) =>
        `${formatNode(node)} runs ${node.version}, but the cluster uses ${inForce}: upgrade it`,
    )
  if (all.length > 1) {
    const where = all.map((version) => {
      const ids = formatNodeIds(running.filter((node) => node.version === version))
      return `${version} on node ${ids}`
    })
    return { about, summary: `an upgrade is under way: ${where.join('; ')}`, problems, unknown }
  }
  const [only = 'nothing'] = all
  const summary = `all nodes run ${only}`
  const isPending = inForce !== '' && compareVersions(inForce, only) < 0
  const pending = `${summary}; "schedctl cluster finalize" ends the upgrade from ${inForce}`
  return { about, summary, problems, unknown, warnings: isPending ? [pending] : [] }
}

const compareVersions = (a: string, b: string): number =>
  a.localeCompare(b, 'en', { numeric: true })

/** The distinct versions of the nodes, oldest first. */
export function listNodeVersions(nodes: Status['nodes']): readonly string[] {
  const known = nodes.map(({ version }) => version).filter((version) => version !== '')
  return [...new Set(known)].sort(compareVersions)
}

function describeMissingReplicas({ shards }: Status, node: number): string {
  const lacking = shards.filter(({ replicas: all }) => all.some(({ nodeId }) => nodeId === node))
  if (lacking.length === 0) return ''
  return `: ${formatShardList(lacking)} ${lacking.length === 1 ? 'lacks' : 'lack'} a replica`
}

function describePause({ pause, warnings }: Status): string {
  const why = pause === null || pause.reason === '' ? '' : ` (${pause.reason})`
  const expiry = pause?.until ? ' or the pause expires' : ''
  const refusal = /, and writes are refused$/.exec(warnings[0] ?? '')?.[0] ?? ''
  return `is paused${why}: nothing starts until "schedctl cluster resume"${expiry}${refusal}`
}

function checkMajorities(status: Status): Check {
  const lost = listRaftGroups(status).filter(({ available }) => !available)
  const down = status.nodes.filter(({ alive }) => !alive)
  // Most such outages are temporary, so do not suggest a forced recovery, which can lose data.
  const remedy = (group: (typeof lost)[number]): string => {
    const voters = group.replicas.filter(({ role }) => role !== 'REPLICA_ROLE_LEARNER')
    const silent = voters.filter(({ nodeId }) => down.some((node) => node.nodeId === nodeId))
    if (silent.length === 0 || 2 * silent.length < voters.length) {
      return 'no leader is elected yet; if that lasts, read the logs of the nodes'
    }
    const log = `the log of node ${status.answeringNodeId}`
    return `start node ${formatNodeIds(down)}, or see in ${log} why it gets no answer`
  }
  return {
    about: 'majority',
    summary: `the metadata group and all ${status.shards.length} shards have one, and a leader`,
    problems: groupByMessage(lost, remedy).map(
      ({ shards, what }) => `${formatShardList(shards)} ${chooseHasOrHave(shards)} none: ${what}`,
    ),
  }
}

function checkReplicas(status: Status): Check {
  const wanted = status.nodes.length === 1 ? 1 : status.replicationFactor
  // A node that is down is reported once, under "nodes", and not for each of its replicas.
  const down = new Set(status.nodes.filter(({ alive }) => !alive).map(({ nodeId }) => nodeId))
  const groups = listRaftGroups(status)
  // Shard 0 is the metadata group. It is on every node, as a voter or a learner, so the replication
  // factor does not apply to it.
  const few = groups.filter(({ shardId, replicas: all }) => shardId !== 0 && all.length < wanted)
  const found = groups.flatMap(({ shardId, replicas: all }) =>
    all
      .filter(({ nodeId }) => !down.has(nodeId))
      .map((replica) => ({
        shardId,
        what: describeReplicaProblem(shardId, replica),
        on: replica.nodeId,
      })),
  )
  return {
    about: 'replicas',
    summary: `${down.size === 0 ? 'all' : 'all others'} are present and caught up`,
    problems: [
      ...groupByMessage(few, ({ replicas: all }) => String(all.length)).map(
        ({ shards, what }) =>
          `${formatShardList(shards)} ${chooseHasOrHave(shards)} ${what} of ${wanted} replicas`,
      ),
      ...groupByMessage(
        found.filter(({ what }) => what !== ''),
        ({ what, on }) => `on node ${on} is ${what}`,
      ).map(({ shards, what }) => {
        const state = shards.length === 1 ? what : what.replace(' is ', ' are ')
        return `${formatShardList(shards)} ${state}`
      }),
    ],
  }
}

type Replica = Status['shards'][number]['replicas'][number]

/** Describes what is wrong with a replica, or returns an empty string if it is healthy. */
function describeReplicaProblem(shardId: number, replica: Replica): string {
  const { alive, role, lagEntries, installingSnapshot } = replica
  if (!alive) return 'not answering'
  if (installingSnapshot) return 'being rebuilt'
  if (role === 'REPLICA_ROLE_LEARNER' && shardId !== 0) return 'new'
  return Number(lagEntries) > lagMax ? `more than ${lagMax} entries behind` : ''
}

/** Groups shards with the same problem, so that they share a line. */
function groupByMessage<Item extends { readonly shardId: number }>(
  items: readonly Item[],
  say: (item: Item) => string,
): readonly { readonly what: string; readonly shards: readonly Item[] }[] {
  return [...Map.groupBy(items, say)].map(([what, shards]) => ({ what, shards }))
}

const chooseHasOrHave = ({ length }: readonly unknown[]): string => (length === 1 ? 'has' : 'have')

function formatShardList(shards: readonly { readonly shardId: number }[]): string {
  const { length } = shards.filter(({ shardId }) => shardId !== 0)
  if (length <= shardsNamedMax)
    return shards.map(({ shardId }) => raftGroupName(shardId)).join(', ')
  return `${length < shards.length ? 'the metadata group and ' : ''}${length} shards`
}

function checkClocks({ nodes, shards }: Status): Check {
  const off = nodes.flatMap((node) => {
    const ms = spanToMs(node.clockOffset)
    if (!node.alive || Math.abs(ms) <= clockOffsetMsMax) return []
    return [`${formatNode(node)} is ${Math.round(ms)} ms off: check its time synchronization`]
  })
  const late = shards.filter(
    ({ available, clockLag }) => available && spanToMs(clockLag) > shardLateMsMax,
  )
  const latestMs = Math.max(...late.map(({ clockLag }) => spanToMs(clockLag)))
  const delay = formatDuration(latestMs)
  const one = late.length === 1 ? `is ${delay} late` : `are late, by ${delay} at most`
  const problems = late.length === 0 ? off : [...off, `${formatShardList(late)} ${one}`]
  return {
    about: 'clocks',
    summary: 'they agree',
    problems,
    unknown: nodes.filter(({ alive }) => !alive),
  }
}

export const raftGroupName = (shardId: number): string =>
  shardId === 0 ? 'the metadata group' : `shard ${shardId}`

const formatNodeIds = (nodes: readonly Node[]): string =>
  nodes.map(({ nodeId }) => nodeId).join(', ')

const formatNode = ({ nodeId, zone }: Node): string =>
  zone === '' ? `node ${nodeId}` : `node ${nodeId} (${zone})`
