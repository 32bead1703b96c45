// The steps of operations that move replicas and take nodes out of the cluster. Each looks at what
// the directory says now, asks for one change, and comes again: so it goes on wherever it was.
// Owns: the order.  Does not: change members: the leaders of the groups do, as the directory wants
// (engine/cluster/membership/membership-driver.ts), or choose places
// (cluster/metadata/rebalance.ts).

import type { NodeId } from '#base/brand'
import { type Clock, pause } from '#base/clock'
import { isAsWanted, reportedGroupStatus } from '#engine/cluster/group-status'
import type { MetadataCommand, MetadataOutcome } from '#engine/cluster/metadata/metadata-machine'
import {
  hasTraceOf,
  invitationOf,
  isLeaving,
  type MoveCommand,
} from '#engine/cluster/metadata/moves'
import {
  moved,
  nextCorrection,
  nextMove,
  nextPreference,
  replacementFor,
} from '#engine/cluster/metadata/rebalance'
import { isFitIn } from '#engine/cluster/metadata/replacer'
import { drainOf, type Topology } from '#engine/cluster/metadata/topology'
import type { NodeCalls } from '#engine/cluster/node-calls'
import { SchedulerError } from '#engine/kernel/errors'
import type { OperationStep, OperationSteps, PageResult } from '../operations/operation-runner.ts'

/** Between two looks. */
const againMs = 300
const proposeTimeoutMs = 5_000
/** All is well placed when so many looks in a row have found nothing to do. */
const idleLooks = 5
const idle = 'idle '

export interface MoveContext {
  readonly clock: Clock
  readonly cluster: Pick<NodeCalls, 'facts'>
  readonly topology: () => Topology
  readonly isAlive: (node: NodeId) => boolean
  readonly propose: (command: MetadataCommand, timeoutMs: number) => Promise<MetadataOutcome>
}

export function moveSteps(context: MoveContext): OperationSteps {
  return {
    OPERATION_KIND_MOVE_REPLICAS: moveReplicasStep(context),
    OPERATION_KIND_REMOVE_NODE: removeNodeStep(context),
  }
}

const ended: PageResult = { cursor: undefined, succeeded: 0, unchanged: 0, failures: [] }

/** Waits, and says so: the step is called again. */
async function goOn({ clock }: MoveContext, succeeded = 0): Promise<PageResult> {
  await pause(clock, againMs)
  return { ...ended, cursor: 'under way', succeeded }
}

function moveReplicasStep(context: MoveContext): OperationStep {
  return ({ details }, cursor) => {
    if (details['group'] === undefined) return rebalance(context, details, cursor)
    const [group, from, to] = ['group', 'from', 'to'].map((name) => Number(details[name]))
    return moveOne(context, { group: group ?? 0, from: from ?? 0, to: to ?? 0 }, cursor)
  }
}

async function moveOne(
  context: MoveContext,
  move: { readonly group: number; readonly from: number; readonly to: number },
  cursor: string,
): Promise<PageResult> {
  const state = context.topology()
  const { group, from, to } = move
  const before = state.placement[group - 1] ?? []
  if ((from === 0 || before.includes(from)) && !before.includes(to)) {
    const nodes = moved(state, { ...move, reason: '' })
    await change(context, { type: 'PlaceShard', group, before, nodes })
    return await goOn(context)
  }
  const busy = await unsettled(context, state)
  if (busy.includes(group)) return await goOn(context)
  return cursor === '' ? { ...ended, unchanged: 1 } : { ...ended, succeeded: 1 }
}

/** Shards whose members are not those that are wanted, or of which nobody says so. */
async function unsettled(context: MoveContext, state: Topology): Promise<readonly number[]> {
  const { cluster, isAlive } = context
  const living = state.nodes.map(({ id }) => id).filter((id) => isAlive(id as NodeId))
  const word = await reportedGroupStatus(cluster, living)
  const groups = state.placement.map((_, position) => position + 1)
  return groups.filter((group) => !isAsWanted(state, group, word))
}

async function rebalance(
  context: MoveContext,
  details: Readonly<Record<string, unknown>>,
  cursor: string,
): Promise<PageResult> {
  const state = context.topology()
  const isFit = isFitIn(state, context.isAlive)
  if (details['leadersOnly'] !== true) {
    const busy = await unsettled(context, state)
    const hasRoom = busy.length < Math.max(1, Number(details['maxParallel'] ?? 1))
    const next = details['onlyCount'] === true ? nextCorrection : nextMove
    const move = hasRoom ? next(state, isFit, (group) => busy.includes(group)) : undefined
    if (move !== undefined) {
      const { group } = move
      const before = state.placement[group - 1] ?? []
      await change(context, { type: 'PlaceShard', group, before, nodes: moved(state, move) })
      return await goOn(context, 1)
    }
    if (busy.length > 0) return await goOn(context)
  }
  const preference = nextPreference(state, isFit)
  if (preference === undefined) {
    // Who leads the directory may not have heard of a node yet that has just joined.
    const looks = cursor.startsWith(idle) ? Number(cursor.slice(idle.length)) : 0
    if (looks >= idleLooks) return ended
    return { ...(await goOn(context)), cursor: `${idle}${looks + 1}` }
  }
  await context.propose({ type: 'PreferLeader', ...preference }, proposeTimeoutMs)
  return await goOn(context, 1)
}

function removeNodeStep(context: MoveContext): OperationStep {
  return async ({ details }) => {
    const state = context.topology()
    const node = Number(details['node'])
    if (!state.nodes.some(({ id }) => id === node)) return ended
    const isInvited = invitationOf(state, node) !== undefined
    if (isInvited || state.dismissed?.includes(node) === true) {
      await change(context, { type: 'RemoveNode', node })
      return ended
    }
    if (drainOf(state, node)?.leaves !== true) {
      const why = `node ${node} is not to leave any more: it was undrained`
      throw new SchedulerError('RESOURCE_BUSY', why)
    }
    // One after the other: what moves costs the others disk and network.
    const isMoving = state.leaving?.some(({ group }) => isLeaving(state, { group, node })) === true
    if (isMoving) return await goOn(context)
    const group = state.placement.findIndex((nodes) => nodes.includes(node)) + 1
    if (group === 0) {
      await change(context, { type: 'DismissNode', node })
      return await goOn(context)
    }
    const nodes = without(state, { group, node, force: details['force'] === true }, context)
    if (nodes === undefined) return await goOn(context)
    const before = state.placement[group - 1] ?? []
    await change(context, { type: 'PlaceShard', group, before, nodes })
    return await goOn(context, 1)
  }
}

/**
 * The shard's placement without a node that leaves: another one takes its place if there is one.
 * Undefined: one can, as soon as it has thrown away the replica that it had before.
 */
function without(
  state: Topology,
  {
    group,
    node,
    force,
  }: { readonly group: number; readonly node: number; readonly force: boolean },
  { isAlive }: MoveContext,
): readonly number[] | undefined {
  const isFit = isFitIn(state, isAlive)
  const to = replacementFor(state, { group, from: node }, isFit)
  if (to !== undefined) return moved(state, { group, from: node, to, reason: '' })
  if (state.nodes.some(({ id }) => isFit(id) && hasTraceOf(state, { group, node: id })))
    return undefined
  const staying = (state.placement[group - 1] ?? []).filter((other) => other !== node)
  const isEnough = staying.length >= state.replicationFactor
  if ((isEnough || force) && staying.length > 0) return staying
  throw new SchedulerError(
    'REPLICA_UNFIT',
    `no other node can take the replica of shard ${group}: add a node, or undrain one`,
  )
}

/** Refused: somebody else has moved something; the next look sees it. */
async function change(context: MoveContext, command: MoveCommand): Promise<void> {
  await context.propose(command, proposeTimeoutMs)
}
