// A fixture for end-to-end tests of schedules. It combines the services, the router, one shard's
// state machine on LevelDB and the leader's schedule driver, on a clock that the test moves. It has
// no executor, so the test starts and ends attempts itself.

import type { TestContext } from 'node:test'
import type { NodeId } from '#base/brand'
import { rulesSince } from '#base/feature-levels'
import { createPrng } from '#base/prng'
import { ActivePauses } from '#engine/catalog/active-pauses'
import { decodeOperation, type OperationMessage } from '#engine/catalog/operation-record'
import { ResourceView } from '#engine/catalog/resource-view'
import { RetentionCounts } from '#engine/catalog/retention-counts'
import { SoloTable } from '#engine/catalog/testing/solo-table'
import { emptyTopology } from '#engine/cluster/metadata/topology'
import { commandLevel } from '#engine/cluster/metadata/feature-levels'
import { Router } from '#engine/cluster/router'
import { BackgroundScheduler } from '#engine/kernel/background/scheduler'
import { ScheduleDriver } from '#engine/leader/schedules/schedule-driver'
import { createCalendarLookup, ScheduleCache } from '#engine/leader/schedules/schedule-times'
import { commandToFields } from '#engine/shard/codec/command-codec'
import { downgrade } from '#engine/shard/codec/downgrade'
import type { LoggedEvent } from '#engine/shard/event-log'
import { restartSoloShard, type SoloShard, startSoloShard } from '#engine/testing/solo-shard'
import type { AttemptResult, Command, Outcome } from '#machine'
import { apiCodec, type MessageName } from '#proto'
import { CalendarChanges, type CalendarChangesOptions } from '../calendars/calendar-changes.ts'
import { operationSteps } from '#engine/operations/operation-steps'
import { OperationRunner } from '#engine/operations/runner/operation-runner'
import { operationMethods } from '../operations/operation-service.ts'
import { QueueWatch } from '#engine/background/queue-watch'
import { Trimmer } from '#engine/background/trimmer'
import type { CallContext } from '../request/context.ts'
import { type Handler, serve } from '../request/methods.ts'
import { resourceHandlers, type ResourceServicesContext } from '#engine/server/resource-handlers'
import { taskService } from '#engine/server/task-handlers'

const random = createPrng(1).range

const call = { timeoutMs: 5_000 }
const sessionId = 7
/** The maximum number of planning rounds in `lead`. Needing more indicates an endless loop. */
const turnsMax = 1_000

/** Stubs for the cluster operations, such as draining a node. The fixture has no other nodes. */
const clusterStubs = {
  cluster: {
    call: () => Promise.reject(new Error('there is no cluster')),
    tryCall: () => Promise.resolve(undefined),
  },
  topology: () => emptyTopology,
  isAlive: () => true,
  stopTimeoutMs: 0,
  propose: () => Promise.resolve('refused' as const),
}

export class ScheduleFixture {
  readonly shard: SoloShard
  readonly sessionId: number = sessionId
  readonly warnings: string[] = []
  /** The types of the events that were sent to the metadata group. */
  readonly emittedEvents: string[] = []
  /** The cluster's feature level. Commands lose the fields that are newer. */
  level: number = commandLevel
  /** The node whose disk is too full for new work, if there is one. */
  fullNode: number | undefined
  /** Sets the payload size limit of the node that serves the calls. */
  set payloadBytesMax(bytes: number) {
    this.handlers = createHandlers({ ...this.context, payloadBytesMax: () => bytes })
  }
  readonly context: ResourceServicesContext
  private readonly t: TestContext
  readonly store: SoloTable
  private handlers: Readonly<Record<string, Handler>>
  private readonly driver: ScheduleDriver
  private readonly runner: OperationRunner
  private runsOperations = true
  private readonly trimmer: Trimmer
  private readonly queueWatch: QueueWatch
  /** The context in which the metadata leader replans schedules. */
  readonly calendarOptions: CalendarChangesOptions
  private readonly calendarChanges: CalendarChanges

  private constructor(t: TestContext, shard: SoloShard, store: SoloTable) {
    this.t = t
    this.shard = shard
    this.store = store
    const { clock, local } = shard
    const router = new Router({
      self: 1 as NodeId,
      clock,
      shards: new Map([[local.group, local]]),
      replicasOf: () => [],
      remote: () => Promise.reject(new Error('there is no other node')),
      level: () => this.level,
    })
    const view = new ResourceView(store)
    const shardCount = (): number => 1
    const context: ResourceServicesContext = {
      store,
      view,
      clock,
      random,
      router,
      shardCount,
      workers: async () => [],
      findFullNode: () => this.fullNode,
      testConnection: () => Promise.reject(new Error('this process connects to no brokers')),
    }
    this.context = context
    this.handlers = createHandlers(context)
    const calendars = createCalendarLookup(() => view)
    this.driver = new ScheduleDriver({
      due: () => shard.replica.due,
      clock,
      cache: new ScheduleCache({ calendars, random }),
      pauses: new ActivePauses({ table: () => store.table }, clock),
      queues: view,
      lacksOutcomes: () => shard.replica.machine.level < rulesSince.schedulesRememberOccurrences,
      warn: (message) => this.warnings.push(message),
    })
    const warn = (message: string): void => {
      this.warnings.push(message)
    }
    const leading = { store, clock, warn, leads: () => true }
    const steps = operationSteps({ ...context, ...clusterStubs })
    this.runner = new OperationRunner({ ...leading, steps, leads: () => this.runsOperations })
    const emit = ({ type }: LoggedEvent): void => {
      this.emittedEvents.push(type)
    }
    this.queueWatch = new QueueWatch({ ...leading, view, router, shardCount, emit })
    this.trimmer = new Trimmer({ ...leading, view, router, shardCount, emit })
    const background = new BackgroundScheduler(clock, (error) => warn(String(error)))
    this.calendarOptions = { ...leading, background, view, router, shardCount }
    this.calendarChanges = new CalendarChanges(this.calendarOptions)
  }

  /** Runs one round of the job that records expired pauses and reports overdue queues. */
  watchQueues(): Promise<void> {
    return this.queueWatch.round()
  }

  /** Runs one round of the job that replans schedules whose calendars have changed. */
  replanByCalendars(): Promise<void> {
    return this.calendarChanges.round()
  }

  /** Runs one round of the job that deletes records beyond their retention limits. */
  trim(): Promise<void> {
    return this.trimmer.round()
  }

  static async start(t: TestContext): Promise<ScheduleFixture> {
    const store = new SoloTable()
    const bounds = new RetentionCounts(new ResourceView(store))
    return ScheduleFixture.of(t, await startSoloShard(t, { bounds }), store)
  }

  private static of(t: TestContext, shard: SoloShard, store: SoloTable): ScheduleFixture {
    const fixture = new ScheduleFixture(t, shard, store)
    t.after(() => (fixture.runsOperations = false))
    return fixture
  }

  /** Restarts the node and returns a new fixture. This fixture must not be used afterwards. */
  async restart(options: { readonly flush: boolean }): Promise<ScheduleFixture> {
    this.runsOperations = false
    const shard = await restartSoloShard(this.t, this.shard, options)
    return Object.assign(ScheduleFixture.of(this.t, shard, this.store), { level: this.level })
  }

  get nowMs(): number {
    return this.shard.clock.wallMs()
  }

  /**
   * Calls an API method. The request is encoded and decoded first, so that it has the defaults that
   * a server would see.
   */
  async ask<Answer = Record<string, never>>(
    method: string,
    request: object,
    more?: Partial<CallContext>,
  ): Promise<Answer> {
    const name = `${method.split('/')[1]}Request` as MessageName
    const codec = apiCodec(name)
    const handler = this.handlers[method] as Handler
    const answer = await handler(codec.decode(codec.encode(request)) as never, { ...call, ...more })
    return answer as Answer
  }

  schedules<Answer = Record<string, never>>(method: string, request: object): Promise<Answer> {
    return this.ask<Answer>(`ScheduleService/${method}`, request)
  }

  async apply(...commands: Command[]): Promise<readonly Outcome[]> {
    const write = { commands: commands.map(commandToFields), bytes: 100 }
    const { local } = this.shard
    const answer = await local.write({ ...write, returnTasks: [], returnSchedules: [] }, 5_000)
    return answer.outcomes
  }

  /** Advances the clock and lets the leader process the schedules that are due. */
  async pass(ms: number): Promise<void> {
    this.shard.clock.pass(ms)
    await this.lead()
  }

  async lead(): Promise<void> {
    const { nowMs } = this
    await this.apply({ type: 'AdvanceClock', clockMs: nowMs, sparesSessions: false })
    for (let turn = 0; turn < turnsMax; turn += 1) {
      const { due } = this.shard.replica
      due.collectDue(1_000)
      const { commands: planned, bytes } = this.driver.plan(nowMs)
      if (planned.length === 0) return
      const commands = downgrade(planned, this.level)
      if (commands instanceof Error) throw commands
      const write = { commands, bytes, returnTasks: [], returnSchedules: [] }
      await this.shard.local.write(write, 5_000)
    }
    throw new Error('the leader comes to an end')
  }

  operation(id: string): OperationMessage | undefined {
    const found = this.store.table.get('operation', id)
    return found === undefined ? undefined : decodeOperation(found.value).operation
  }

  /**
   * Starts work on every unfinished long-running operation now, without waiting for the background
   * job.
   */
  operate(): void {
    this.runner.startOperations()
  }

  /** Starts an attempt of a task, and ends it if an outcome is given. */
  async run(id: string, outcome?: AttemptResult['outcome']): Promise<void> {
    const key = `default/${id}`
    const { nowMs } = this
    await this.apply(
      { type: 'AdvanceClock', clockMs: nowMs, sparesSessions: false },
      { type: 'OpenSession', sessionId, nodeId: 1, ttlMs: 10 ** 12 },
      { type: 'GrantLeases', sessionId, start: true, keys: [key] },
    )
    if (outcome !== undefined) await this.end(id, outcome)
  }

  async end(
    id: string,
    outcome: AttemptResult['outcome'],
    more: Partial<AttemptResult> = {},
  ): Promise<void> {
    const task = this.shard.replica.machine.readTask(`default/${id}`)
    await this.report({ task: task?.number ?? 0, token: task?.lease?.token ?? 0 }, outcome, more)
  }

  /**
   * Reports the result of an attempt under the given lease, even if that lease is no longer
   * current.
   */
  async report(
    lease: Pick<AttemptResult, 'task' | 'token'>,
    outcome: AttemptResult['outcome'] = 'SUCCEEDED',
    more: Partial<AttemptResult> = {},
  ): Promise<readonly Outcome[]> {
    const { nowMs } = this
    const result: AttemptResult = {
      ...lease,
      outcome,
      status: 0,
      error: '',
      response: new Uint8Array(0),
      startedAtMs: nowMs,
      endedAtMs: nowMs,
      retryAfterMs: 0,
      jitter: 0,
      ...more,
    }
    return await this.apply({ type: 'CompleteAttempts', sessionId, results: [result] })
  }
}

function createHandlers(context: ResourceServicesContext): Readonly<Record<string, Handler>> {
  return {
    ...resourceHandlers(context),
    ...taskService(context),
    ...serve('OperationService', context, operationMethods),
  }
}
