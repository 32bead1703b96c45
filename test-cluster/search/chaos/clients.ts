// Runs the simulation's random clients (../sim/workload) against the real nodes of a chaos test,
// and records every call.

import { setTimeout as delay } from 'node:timers/promises'
import type { NodeId } from '#base/brand'
import { createPrng } from '#base/prng'
import { type ErrorCode, errorTable, SchedulerError } from '#engine/kernel/errors'
import { SchedulerError as ClientError } from '#sdk'
import { Connection } from '../../../sdk/calls/connection.ts'
import { type MethodName, methodOf } from '../../../sdk/calls/methods.ts'
import { createClientSecurity } from '../../../sdk/calls/security.ts'
import { ReadingChecker } from '#test-cluster/sim/checkers/readings'
import { Client, type ClientContext } from '#test-cluster/sim/client'
import type { History } from '#test-cluster/sim/history'
import { RecordingClient } from '#test-cluster/sim/workload/recording-client'
import type { Recorder } from './recorder.ts'
import type { Rig } from './rig.ts'

const callTimeoutMs = 5_000

export interface ClientsOptions {
  readonly rig: Rig
  readonly history: History
  readonly recorder: Recorder
  readonly plan: ClientContext['plan']
  readonly targetUrl: string
  readonly violated: (what: string) => void
}

export class Clients {
  readonly readings: ReadingChecker
  private readonly options: ClientsOptions
  private readonly connections: readonly Connection[]
  private readonly clients: readonly Client[]

  constructor(options: ClientsOptions) {
    this.options = options
    const { rig, plan, history, recorder, violated } = options
    const open = { security: createClientSecurity({}), batchesInFlightMax: 1 }
    this.connections = rig.cluster.endpoints.map((address) => new Connection(address, open))
    this.readings = new ReadingChecker(history, violated, () => recorder.nowMs())
    const sim = this.sim()
    const prngOf = (i: number) => createPrng(Math.imul(plan.seed, 0x9e3779b1) + 300 + i)
    this.clients = Array.from({ length: plan.clients }, (_, i) => new Client(sim, i + 1, prngOf(i)))
  }

  /**
   * Resolves when all clients have finished. Their last calls must succeed, so faults must end
   * first.
   */
  async run(isOver: () => boolean): Promise<void> {
    await Promise.all(this.clients.map((client) => client.run(isOver)))
  }

  api(number: number): RecordingClient {
    return new RecordingClient(this.sim(), number, createPrng(this.options.plan.seed + number))
  }

  close(): void {
    for (const connection of this.connections) connection.close()
  }

  private sim(): ClientContext {
    const { rig, plan, history, recorder, targetUrl, violated } = this.options
    return {
      plan,
      history,
      violated,
      targets: { task: `${targetUrl}task`, callback: `${targetUrl}callback` },
      trace: { say: (who, what) => recorder.write('say', { who, what }) },
      readings: this.readings,
      nowMs: () => recorder.nowMs(),
      nodes: rig.ids as NodeId[],
      pause: async (ms) => await delay(ms),
      call: (node, method, request) => this.call(node, method, request),
    }
  }

  private async call(node: NodeId, path: string, request: object): Promise<object> {
    const { recorder, violated } = this.options
    const method = methodOf(path.slice(path.indexOf('/') + 1) as MethodName)
    const connection = this.connections[node - 1] as Connection
    const fromMs = recorder.nowMs()
    const note = (outcome: string): void => {
      recorder.call({ method: path, node, fromMs, untilMs: recorder.nowMs(), outcome })
    }
    try {
      const { requestId = 'none' } = request as { readonly requestId?: string }
      const answer = await connection.unary(method, request, {
        timeoutMs: callTimeoutMs,
        signal: undefined,
        requestId: method.isWrite ? requestId : undefined,
      })
      note('done')
      return answer
    } catch (error) {
      const { code, answered, tryAgain, message, metadata } = error as ClientError
      note(code)
      const isBug = answered && (code === 'INTERNAL' || code === 'UNKNOWN')
      if (isBug) violated(`${path} failed unexpectedly: ${message}`)
      if (code in errorTable) throw new SchedulerError(code as ErrorCode, message, { metadata })
      // The request was never sent or changes nothing, so report it as safe to retry.
      if (tryAgain === 'yes') throw new SchedulerError('NO_LEADER', message)
      throw new Error(message, { cause: error })
    }
  }
}
