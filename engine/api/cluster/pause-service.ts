// The methods of ClusterService that stop every dispatch of the cluster, and let it go on.
// Owns: the checks, the record, and that the answer comes when the pause is in force.  Does not:
// hold tasks back (catalog/holds.ts), know when a node heeds it (node/pause-barrier.ts).

import type { NodeId } from '#base/brand'
import {
  type ClusterPause,
  clusterPauseInForce,
  clusterPauseOf,
  type ClusterPauseRecord,
  type PauseInfo,
  putClusterPause,
} from '#engine/catalog/cluster-pause'
import { invitationOf } from '#engine/cluster/metadata/moves'
import { SchedulerError } from '#engine/kernel/errors'
import { Violations } from '#engine/kernel/violations'
import { timestampMs, toTimestamp } from '#engine/kernel/wire-time'
import type { SchedNode } from '#engine/node/node'
import type { MessageOutputs } from '#proto'
import { checkText } from '../request/policy-input.ts'
import { change, type ResourceContext } from '../request/resource-calls.ts'
import type { CallContext, Handler } from '../request/status.ts'
import { checkRequestId } from '../request/validate.ts'

const reasonCharsMax = 256
/** A node that does not heed a pause within this is named by the answer. */
export const heedTimeoutMs = 2_000

export interface PauseServiceOptions {
  readonly resources: ResourceContext
  readonly node: Pick<SchedNode, 'topology' | 'isAlive'> & {
    readonly cluster: Pick<SchedNode['cluster'], 'heedPause'>
  }
}

export function pauseHandlers(options: PauseServiceOptions): Readonly<Record<string, Handler>> {
  const service = new PauseService(options)
  return {
    'ClusterService/PauseCluster': (request, call) => service.pause(request, call),
    'ClusterService/ResumeCluster': (request, call) => service.resume(request, call),
  }
}

class PauseService {
  private readonly o: PauseServiceOptions

  constructor(options: PauseServiceOptions) {
    this.o = options
  }

  async pause(
    { reason, until, requestId }: MessageOutputs['PauseClusterRequest'],
    call: CallContext,
  ): Promise<object> {
    const nowMs = this.o.resources.clock.wallMs()
    const v = new Violations()
    checkText({ v, field: 'reason' }, reason, reasonCharsMax)
    const untilMs = timestampMs(until)
    if (untilMs !== undefined && untilMs <= nowMs) {
      v.add('until', 'must be in the future; leave it unset to pause until somebody resumes')
    }
    checkRequestId(v, requestId)
    v.check()
    const pauseTime = toTimestamp(nowMs) as PauseInfo['pauseTime']
    const pause: PauseInfo = { reason, until, pausedBy: call.actor ?? '', pauseTime }
    const write = { call, requestId, method: 'PauseCluster' }
    await this.put(write, () => ({ pause, resumedMs: 0 }))
    return { unheardNodeIds: await this.unheard(Math.min(heedTimeoutMs, call.timeoutMs / 4)) }
  }

  async resume(
    { requestId }: MessageOutputs['ResumeClusterRequest'],
    call: CallContext,
  ): Promise<object> {
    const { clock, door } = this.o.resources
    const v = new Violations()
    checkRequestId(v, requestId)
    v.check()
    await this.put({ call, requestId, method: 'ResumeCluster' }, (before) => {
      const resumedMs = clock.wallMs()
      const pause = clusterPauseInForce(door.table, resumedMs)
      return before === undefined || pause === null ? undefined : { pause, resumedMs }
    })
    return {}
  }

  /** `next` undefined: it is so already. */
  private async put(
    write: Parameters<typeof change>[1],
    next: (before: ClusterPauseRecord | undefined) => ClusterPause | undefined,
  ): Promise<void> {
    const { resources } = this.o
    try {
      await change(resources, write, () => {
        const before = clusterPauseOf(resources.door.table)
        const after = next(before)
        return after === undefined ? [] : [putClusterPause(before, after)]
      })
    } catch (cause) {
      if (!(cause instanceof SchedulerError) || cause.code !== 'NO_LEADER') throw cause
      const what = write.method === 'PauseCluster' ? 'paused' : 'resumed'
      const message =
        `the cluster can not be ${what} now: that is for the directory to decide, and it has no ` +
        'leader with a majority; bring its nodes back, and try again'
      throw new SchedulerError('NO_LEADER', message, { cause })
    }
  }

  /** Asked twice: behind the first round no leader grants what it had planned before. */
  private async unheard(withinMs: number): Promise<readonly number[]> {
    const { node } = this.o
    const state = node.topology
    const ids = state.nodes
      .map(({ id }) => id)
      .filter((id) => invitationOf(state, id) === undefined)
    const unheard = new Set<number>()
    for (const _ of ['leaders', 'executors']) {
      await Promise.all(
        ids.map(async (id) => {
          if (unheard.has(id)) return
          const isHeeded = node.isAlive(id as NodeId) && (await this.heeds(id as NodeId, withinMs))
          if (!isHeeded) unheard.add(id)
        }),
      )
    }
    return [...unheard].sort((a, b) => a - b)
  }

  private async heeds(id: NodeId, withinMs: number): Promise<boolean> {
    try {
      await this.o.node.cluster.heedPause(id, withinMs)
      return true
    } catch (error) {
      if (error instanceof SchedulerError) return false
      throw error
    }
  }
}
