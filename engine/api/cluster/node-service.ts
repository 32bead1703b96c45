// The part of ClusterService that changes which nodes there are.
// Owns: the checks, and what a call begins.  Does not: carry it out (api/cluster/move-steps.ts).

import { drawHex } from '#base/prng'
import { hashOfToken } from '#engine/cluster/membership/admission-handler'
import { invitationOf, type MoveCommand, sharesAddress } from '#engine/cluster/metadata/moves'
import { isFitIn } from '#engine/cluster/metadata/replacer'
import type { ClusterNode, Topology } from '#engine/cluster/metadata/topology'
import { SchedulerError } from '#engine/kernel/errors'
import { Violations } from '#engine/kernel/violations'
import type { SchedNode } from '#engine/node/node'
import type { MessageOutputs } from '#proto'
import type { OperationService } from '../operations/operation-service.ts'
import { notFound } from '../request/resource-calls.ts'
import type { CallContext, Handler } from '../request/status.ts'
import { checkRequestId } from '../request/validate.ts'
import { lookAt } from './cluster-view.ts'
import { checkNode, merged } from './node-input.ts'

/** An invited node has to come within this time. */
export const invitationMs = 3_600_000
const tokenBytes = 24

export function nodeHandlers(
  node: SchedNode,
  operations: OperationService,
): Readonly<Record<string, Handler>> {
  const service = new NodeService(node, operations)
  return {
    'ClusterService/AddNode': (request, call) => service.addNode(request, call),
    'ClusterService/UpdateNode': (request, call) => service.updateNode(request, call),
    'ClusterService/RemoveNode': (request, call) => service.removeNode(request, call),
  }
}

class NodeService {
  private readonly node: SchedNode
  private readonly operations: OperationService

  constructor(node: SchedNode, operations: OperationService) {
    this.node = node
    this.operations = operations
  }

  private get state(): Topology {
    return this.node.topology
  }

  async addNode(request: MessageOutputs['AddNodeRequest'], call: CallContext): Promise<object> {
    const { node } = this
    const v = new Violations()
    checkRequestId(v, request.requestId)
    await node.resources.refresh(call.timeoutMs)
    const added = checkNode(v, request.node, request.node?.nodeId || nextId(this.state))
    v.check()
    const joinToken = `join-${drawHex(node.doors.random, tokenBytes)}`
    const untilMs = node.quorumBoundedClock.wallMs() + invitationMs
    const invitation = { node: added.id, secretHash: hashOfToken(joinToken), untilMs }
    await this.propose({ type: 'AddNode', node: added, invitation }, call, () =>
      takenError(this.state, added),
    )
    return { node: await this.view(added.id), joinToken }
  }

  async updateNode(
    request: MessageOutputs['UpdateNodeRequest'],
    call: CallContext,
  ): Promise<object> {
    const { node } = this
    const v = new Violations()
    checkRequestId(v, request.requestId)
    await node.resources.refresh(call.timeoutMs)
    const current = this.find(request.node?.nodeId ?? 0)
    const paths = request.updateMask?.paths ?? []
    const wanted = merged(v, { current, given: request.node, paths })
    const checked = checkNode(v, wanted, current.id)
    v.check()
    const other = this.state.nodes.find(({ id, ...rest }) => {
      return id !== current.id && sharesAddress({ id, ...rest }, checked)
    })
    if (other !== undefined) throw takenError(this.state, checked)
    await node.resources.propose({ type: 'PutNode', node: checked }, call.timeoutMs)
    await node.resources.refresh(call.timeoutMs)
    return { node: await this.view(current.id) }
  }

  async removeNode(
    request: MessageOutputs['RemoveNodeRequest'],
    call: CallContext,
  ): Promise<object> {
    const { node, operations } = this
    const v = new Violations()
    const requestId = checkRequestId(v, request.requestId)
    v.check()
    const known = operations.begun(requestId, call)
    if (known !== undefined) return { operation: known }
    await node.resources.refresh(call.timeoutMs)
    node.part.assertKnown('RemoveNode')
    const { id } = this.find(request.nodeId)
    const { force } = request
    const underWay = operations.underWay(
      'OPERATION_KIND_REMOVE_NODE',
      ({ details }) => details['node'] === id,
    )
    if (underWay !== undefined) return { operation: underWay }
    await this.assertCanGo(id, force)
    if (invitationOf(this.state, id) === undefined) {
      const reason = 'it is being removed'
      const drain = {
        node: id,
        reason,
        sinceMs: node.quorumBoundedClock.wallMs(),
        leaves: true,
      } as const
      await node.resources.propose({ type: 'SetDrain', node: id, drain }, call.timeoutMs)
    }
    const what = `moves the replicas of node ${id} to others and takes it out`
    const started = {
      kind: 'OPERATION_KIND_REMOVE_NODE',
      namespace: '',
      details: { node: id, force },
      what,
    } as const
    return await operations.start(started, { ...plainOptions, requestId }, call)
  }

  /** Said before anything moves: what can not end well is not begun. */
  private async assertCanGo(id: number, force: boolean): Promise<void> {
    const { node, state } = this
    const others = state.nodes.filter((other) => {
      return other.id !== id && isFitIn(state, (each) => node.isAlive(each))(other.id)
    })
    const isEmpty = !state.placement.some((nodes) => nodes.includes(id))
    if (isEmpty && others.length > 0) return
    if (!force && others.length < state.replicationFactor) {
      throw new SchedulerError(
        'REPLICA_UNFIT',
        `without node ${id} there are ${others.length} nodes that can take replicas, and each ` +
          `shard needs ${state.replicationFactor}: add a node first, or undrain one`,
      )
    }
    const { shards, directory } = await lookAt(node)
    for (const { shardId, replicas } of [directory, ...shards]) {
      const voting = replicas.filter(({ role }) => role !== 'REPLICA_ROLE_LEARNER')
      const living = voting.filter(({ nodeId, alive }) => alive && nodeId !== id)
      if (!voting.some(({ nodeId }) => nodeId === id) || 2 * living.length > voting.length) continue
      // The node itself may help to hand over what only it and a minority have.
      if (!force && voting.some(({ nodeId, alive }) => nodeId === id && alive)) continue
      throw new SchedulerError(
        'REPLICA_UNFIT',
        `${shardId === 0 ? 'the directory' : `shard ${shardId}`} has no majority without node ` +
          `${id}: bring others of its nodes back first`,
      )
    }
  }

  private find(id: number): ClusterNode {
    const found = this.state.nodes.find((node) => node.id === id)
    if (found === undefined) throw notFound('node', String(id))
    return found
  }

  private async view(id: number): Promise<object | undefined> {
    const { nodes } = await lookAt(this.node)
    return nodes.find((one) => (one as { nodeId: number }).nodeId === id)
  }

  private async propose(
    command: MoveCommand,
    call: CallContext,
    refusal: () => SchedulerError,
  ): Promise<void> {
    const outcome = await this.node.resources.propose(command, call.timeoutMs)
    await this.node.resources.refresh(call.timeoutMs)
    if (outcome === 'refused') throw refusal()
  }
}

const plainOptions = { reason: '', dryRun: false, maxAffected: '0', maxPerSecond: 0 } as const

/** The smallest that was never given. */
function nextId({ nodes, formerNodes = [] }: Topology): number {
  return Math.max(0, ...nodes.map(({ id }) => id), ...formerNodes) + 1
}

function takenError(state: Topology, node: ClusterNode): SchedulerError {
  const other = state.nodes.find((each) => each.id !== node.id && sharesAddress(each, node))
  const why =
    other === undefined
      ? `the id ${node.id} is taken, or was before; leave node_id out for the next free one`
      : `an address of node ${other.id} is used twice; each node needs its own`
  return new SchedulerError('RESOURCE_EXISTS', why)
}
