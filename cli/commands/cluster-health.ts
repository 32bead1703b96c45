// `schedctl cluster health` prints the cluster's findings, and sets an exit code for scripts.
// Operators use its `--wait` between the steps of a rolling restart.

import { setTimeout as sleep } from 'node:timers/promises'
import type { MessageOutputs } from '#proto'
import { judgeStatus, listNodeVersions } from '#proto/findings'
import { command } from '../session/command.ts'
import { exitCodes } from '../process/exit-codes.ts'
import { toProtoJson } from '../output/output.ts'
import type { Session } from '../session/session.ts'
import { parseOptionalDuration } from '../input/times.ts'
import { noteProblems } from './problems.ts'

const pollMs = 500

type Status = MessageOutputs['GetClusterStatusResponse']
type Node = Status['nodes'][number]
type Finding = Pick<MessageOutputs['Finding'], 'check' | 'message' | 'blocksRestart' | 'nodeId'>

/** The checks are printed in this order, after any that only a newer server knows. */
const checkOrder = `majority replicas nodes versions clocks access machines backups dispatch disks
  memory receivers`.split(/\s+/)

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
    const findings = status === undefined ? [] : listFindings(status)
    const obstacle = findings.find(({ blocksRestart }) => blocksRestart)
    if (status === undefined || (obstacle !== undefined && !isLast)) {
      // Report each failing check once, which explains a long wait without filling the screen.
      const { check = '', message = 'no node answers' } = obstacle ?? {}
      const heading = check === 'majority' ? 'waiting for a majority' : 'waiting'
      if (!reported.has(check)) out.note(`${heading}: ${message}`)
      reported.add(check)
      await sleep(pollMs)
      continue
    }
    const json = await toProtoJson('GetClusterStatusResponse', status)
    if (!(await out.printDocument(json)))
      for (const line of formatChecks(status, findings)) out.line(line)
    const isServed = findings.every(({ check }) => check !== 'majority')
    if (obstacle !== undefined)
      process.exitCode = isServed ? exitCodes.failed : exitCodes.unavailable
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

export function listFindings(status: Status): readonly Finding[] {
  // Until an upgrade is finalized, the answering node may be too old to send findings. That must
  // not pass for health, or the operator would restart the next node and lose a majority.
  const all = status.findings.length > 0 ? status.findings : judgeStatus(status)
  return all.toSorted((a, b) => compareChecks(a.check, b.check))
}

const compareChecks = (a: string, b: string): number =>
  checkOrder.indexOf(a) - checkOrder.indexOf(b)

function formatChecks(status: Status, findings: readonly Finding[]): readonly string[] {
  const passes = describePasses(status)
  const found = Map.groupBy(findings, ({ check }) => check)
  const checks = [...new Set([...Object.keys(passes), ...found.keys()])].sort(compareChecks)
  const lines = checks.flatMap((check) => {
    const own = found.get(check)
    if (own) return own.map((one) => formatLine(one.blocksRestart ? '!!' : '!', check, one.message))
    const [summary = '', unknown = []] = passes[check] ?? []
    if (unknown.length === 0) return formatLine('ok', check, summary)
    const exception = `unknown for node ${formatNodeIds(unknown)}`
    return formatLine('?', check, `${exception}; on the others, ${summary}`)
  })
  if (status.faultTolerance === null) return lines
  // This never fails, because a cluster may be small on purpose.
  const { summary, advice, machineCount } = status.faultTolerance
  const text = [summary, advice].filter(Boolean).join('; ')
  return [...lines, formatLine(machineCount === 0 ? '!' : 'ok', 'tolerance', text)]
}

const formatLine = (mark: string, check: string, text: string): string =>
  `${mark.padEnd(3)} ${check.padEnd(9)} ${text}`

/** Returns the text of each check without findings, and the nodes that it cannot speak for. */
function describePasses({ nodes, shards }: Status): Record<string, [string, Node[]?]> {
  const [up, down] = [nodes.filter(({ alive }) => alive), nodes.filter(({ alive }) => !alive)]
  const unmeasured = nodes.filter((node) => !node.alive || Number(node.diskUsedBytes) === 0)
  const versions = listNodeVersions(up)
  const locate = (version: string): string =>
    `${version} on node ${formatNodeIds(up.filter((node) => node.version === version))}`
  const mixed = `an upgrade is under way: ${versions.map(locate).join('; ')}`
  return {
    majority: [`the metadata group and all ${shards.length} shards have one, and a leader`],
    replicas: [`${down.length === 0 ? 'all' : 'all others'} are present and caught up`],
    nodes: [`all ${nodes.length} are up`],
    versions: [versions.length > 1 ? mixed : `all nodes run ${versions[0] ?? 'nothing'}`, down],
    clocks: ['they agree', down],
    disks: ['all have enough free space', unmeasured],
  }
}

const formatNodeIds = (nodes: readonly Node[]): string =>
  nodes.map(({ nodeId }) => nodeId).join(', ')
