// The long-running operations that move replicas, rebalance the cluster and remove nodes. Each step
// reads the current topology and proposes one change. An operation can therefore resume on any
// node, and a proposal that loses a race is simply planned again. The leaders of the Raft groups
// carry out the membership changes (cluster/membership/membership-driver.ts).

import type { NodeId } from '#base/brand'
import type { RaftGroupReport } from '#engine/cluster/metadata/node-status'
import {
  findSlowestTransfer,
  hasWantedVoters,
  selectLeaderReports,
} from '#engine/cluster/metadata/raft-group-status'
import {
  placementAfterMove,
  nextCorrection,
  nextMove,
  findLeaderChange,
  chooseReplacement,
} from '#engine/cluster/metadata/rebalance'
import { createFitnessCheck } from '#engine/cluster/metadata/replacer'
import {
  drainOf,
  isRemovalPending,
  invitationOf,
  isLeaving,
  type Topology,
} from '#engine/cluster/metadata/topology'
import { SchedulerError } from '#engine/kernel/errors'
import type { OperationStep, PageResult } from '#engine/api/operations/operation-page'
import { type ClusterStepContext, pollAgain, progress } from '#engine/api/service/admin-operation'
import { replicaUnfitError } from '#engine/api/cluster/api-node'
import { assertMayHold } from '#engine/api/cluster/machine-rule'

const proposeTimeoutMs = 5_000
/** Rebalancing ends after this many consecutive polls with nothing to do. */
const idlePolls = 5
const idle = 'idle '

const ended = progress(undefined)

function continueAfterPause({ clock }: ClusterStepContext, succeeded = 0): Promise<PageResult> {
  return pollAgain(clock, 'under way', succeeded)
}

export function moveReplicasStep(context: ClusterStepContext): OperationStep {
  return ({ details }, cursor) => {
    if (details['group'] === undefined) return rebalance(context, details, cursor)
    const [raftGroup, from, to] = ['group', 'from', 'to'].map((name) => Number(details[name]))
    return moveOne(context, { group: raftGroup ?? 0, from: from ?? 0, to: to ?? 0 }, cursor)
  }
}

async function moveOne(
  context: ClusterStepContext,
  move: { readonly group: number; readonly from: number; readonly to: number },
  cursor: string,
): Promise<PageResult> {
  const state = context.topology()
  const { group, from, to } = move
  const before = state.placement[group - 1] ?? []
  if ((from === 0 || before.includes(from)) && !before.includes(to)) {
    // Check again, because another replica may have moved since the request was validated.
    assertMayHold(state, move)
    const nodes = placementAfterMove(state, { ...move, reason: '' })
    await context.propose({ type: 'PlaceShard', group, before, nodes }, proposeTimeoutMs)
    return await continueAfterPause(context)
  }
  const reports = (await collectReports(context)).filter((report) => report.group === group)
  if (findUnsettledShards(state, reports).includes(group)) return await awaitMoves(context, reports)
  return cursor === '' ? { ...ended, unchanged: 1 } : { ...ended, succeeded: 1 }
}

/** Asks the live nodes about all their replicas. */
async function collectReports(context: ClusterStepContext): Promise<RaftGroupReport[]> {
  const living = context.topology().nodes.filter(({ id }) => context.isAlive(id as NodeId))
  const answers = await Promise.all(
    living.map(({ id }) => context.cluster.tryCall(id, 'status', {})),
  )
  return answers.flatMap((answer) => answer?.groups ?? [])
}

/** Waits for the next poll, and reports how far the snapshots have come. */
async function awaitMoves(
  context: ClusterStepContext,
  reports: readonly RaftGroupReport[],
): Promise<PageResult> {
  return { ...(await continueAfterPause(context)), transfer: findSlowestTransfer(reports) }
}

/** Returns the shards whose leaders do not report the desired membership yet. */
function findUnsettledShards(
  state: Topology,
  reports: readonly RaftGroupReport[],
): readonly number[] {
  const reported = selectLeaderReports(reports)
  const raftGroups = state.placement.map((_, position) => position + 1)
  return raftGroups.filter((raftGroup) => !hasWantedVoters(state, raftGroup, reported))
}

async function rebalance(
  context: ClusterStepContext,
  details: Readonly<Record<string, unknown>>,
  cursor: string,
): Promise<PageResult> {
  const state = context.topology()
  const isFit = createFitnessCheck(state, context.isAlive)
  if (details['leadersOnly'] !== true) {
    const reports = await collectReports(context)
    const busy = findUnsettledShards(state, reports)
    const hasRoom = busy.length < Math.max(1, Number(details['maxParallel'] ?? 1))
    const next = details['onlyCount'] === true ? nextCorrection : nextMove
    const move = hasRoom ? next(state, isFit, (raftGroup) => busy.includes(raftGroup)) : undefined
    if (move !== undefined) {
      const { group } = move
      const before = state.placement[group - 1] ?? []
      await context.propose(
        { type: 'PlaceShard', group, before, nodes: placementAfterMove(state, move) },
        proposeTimeoutMs,
      )
      return await continueAfterPause(context, 1)
    }
    if (busy.length > 0) return await awaitMoves(context, reports)
  }
  const preference = findLeaderChange(state, isFit)
  if (preference === undefined) {
    // Poll a few more times before finishing. The metadata group's leader may not have had a
    // heartbeat yet from a node that has just joined.
    const polls = cursor.startsWith(idle) ? Number(cursor.slice(idle.length)) : 0
    if (polls >= idlePolls) return ended
    return await pollAgain(context.clock, `${idle}${polls + 1}`)
  }
  await context.propose({ type: 'PreferLeader', ...preference }, proposeTimeoutMs)
  return await continueAfterPause(context, 1)
}

export function removeNodeStep(context: ClusterStepContext): OperationStep {
  return async ({ details }) => {
    const state = context.topology()
    const node = Number(details['node'])
    if (!state.nodes.some(({ id }) => id === node)) return ended
    const isInvited = invitationOf(state, node) !== undefined
    if (isInvited || state.dismissed?.includes(node) === true) {
      await context.propose({ type: 'RemoveNode', node }, proposeTimeoutMs)
      return ended
    }
    if (drainOf(state, node)?.leaves !== true) {
      const why = `the removal of node ${node} has stopped because it was undrained`
      throw new SchedulerError('RESOURCE_BUSY', why)
    }
    // Move one replica at a time, because each move costs the other nodes disk and network
    // bandwidth.
    const isMoving = state.leaving?.some(({ group }) => isLeaving(state, { group, node })) === true
    if (isMoving) return await awaitMoves(context, await collectReports(context))
    const raftGroup = state.placement.findIndex((nodes) => nodes.includes(node)) + 1
    if (raftGroup === 0) {
      await context.propose({ type: 'DismissNode', node }, proposeTimeoutMs)
      return await continueAfterPause(context)
    }
    const nodes = planPlacementWithout(
      context,
      { group: raftGroup, node },
      details['force'] === true,
    )
    if (nodes === undefined) return await continueAfterPause(context)
    const before = state.placement[raftGroup - 1] ?? []
    await context.propose({ type: 'PlaceShard', group: raftGroup, before, nodes }, proposeTimeoutMs)
    return await continueAfterPause(context, 1)
  }
}

/**
 * Returns the shard's placement without the leaving node, and with a replacement if there is one.
 * Returns undefined while a candidate still has to delete an earlier replica of the shard.
 */
function planPlacementWithout(
  { topology, isAlive }: ClusterStepContext,
  { group, node }: { readonly group: number; readonly node: number },
  force: boolean,
): readonly number[] | undefined {
  const state = topology()
  const isFit = createFitnessCheck(state, isAlive)
  const to = chooseReplacement(state, { group, from: node }, isFit)
  if (to !== undefined) return placementAfterMove(state, { group, from: node, to, reason: '' })
  if (state.nodes.some(({ id }) => isFit(id) && isRemovalPending(state, { group, node: id })))
    return undefined
  const staying = (state.placement[group - 1] ?? []).filter((other) => other !== node)
  const isEnough = staying.length >= state.replicationFactor
  if ((isEnough || force) && staying.length > 0) return staying
  throw replicaUnfitError(
    `no other node can take the replica of shard ${group}: add a node, or undrain one`,
  )
}
