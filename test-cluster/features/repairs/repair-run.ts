// Plays one seed: an operator sends random requests, while handlers work and fail in between. In
// the end the handlers recover, and the operator runs the failures again as the manual says.

import assert from 'node:assert/strict'
import { operationTable } from '#engine/api/request/operation-table'
import { SchedulerError } from '#engine/kernel/errors'
import { exitCodes } from '../../../cli/process/exit-codes.ts'
import type { Ran } from '../../../cli/testing/schedctl-process.ts'
import type { MethodName } from '../../../sdk/calls/methods.ts'
import { type Action, type CaseName, cases, listOpening } from './cases.ts'
import type { Operation } from './driven-node.ts'
import { familyOf, workOf } from './ledger.ts'
import {
  checkCancelledLetters,
  checkChanges,
  checkCounts,
  checkExpiries,
  countAffected,
  listCancelled,
  listCreatedWork,
  listNamedTasks,
  type Step,
} from './rules.ts'
import {
  type Change,
  listChanges,
  listTasks,
  type Snapshot,
  stateOf,
  takeSnapshot,
} from './snapshot.ts'
import { queues, type World } from './world.ts'

/** A run has every case once, and these more often, because they meet earlier copies. */
const repairs: readonly CaseName[] = [
  'OPERATION_KIND_RERUN_TASKS',
  'OPERATION_KIND_REDRIVE',
  'OPERATION_KIND_PURGE_DEAD_LETTERS',
]

/** The job that settles children (child-settler.ts) has run within this time. */
const settlingSeconds = 40

interface Request {
  readonly action: Action
  readonly method: MethodName
  readonly isBulk: boolean
  readonly isCommand: boolean
}

interface Limits {
  readonly dryRun?: true
  readonly maxAffected?: number
}

export class RepairRun {
  /** The requests and their effects, for the report of a failure. */
  readonly history: string[] = []
  /** The cases that have changed something. */
  readonly effective = new Set<CaseName>()
  readonly #world: World
  readonly #schedctl: (words: string[]) => Promise<Ran>
  /** All work that has had a record, except for what the operator has deleted. */
  readonly #owed = new Set<string>()
  /** The work of which some record has been deleted. */
  readonly #removed = new Set<string>()
  #now: Snapshot = new Map()

  constructor(world: World, schedctl: (words: string[]) => Promise<Ran>) {
    this.#world = world
    this.#schedctl = schedctl
  }

  async play(): Promise<void> {
    const world = this.#world
    await world.start()
    await this.#observe()
    for (const [name, action] of listOpening(world)) {
      await this.#apply(name, action)
      if (action.intent === 'rerun') await this.#work(false)
    }
    const all = Object.keys(cases) as CaseName[]
    const names = [...all, ...repairs, ...repairs]
    while (names.length > 0) {
      for (const name of names.splice(world.prng.range(0, names.length), 1))
        await this.#playCase(name)
      if (names.length % 20 !== 0) continue
      this.history.push('new work arrives')
      await world.addWork()
      await this.#observe()
    }
    // A case may have come too early, such as an undo before any cancel.
    for (const name of all) {
      for (let left = 6; left > 0 && !this.effective.has(name); left -= 1)
        await this.#playCase(name)
    }
    await this.#recover()
    await this.#settleChildren()
  }

  /** Chance rarely fails a child whose work the rerun of its completed parent then does. */
  async #settleChildren(): Promise<void> {
    const world = this.#world
    const taskId = await world.addTolerantParent()
    await this.#work(false)
    world.ledger.allowRepeat([taskId])
    await world.node.call('RerunTask', { taskId })
    await this.#work(false)
    await world.node.pass(settlingSeconds)
    await this.#observe()
    const family = listTasks(this.#now).filter((task) => familyOf(workOf(task)) === taskId)
    checkExpiries(family, world.ledger)
  }

  /** Prefers a request that selects something. */
  #drawAction(name: CaseName): Action {
    for (let left = 10; ; left -= 1) {
      const action = cases[name](this.#world, this.#now)
      const selects = [...this.#now.values()].some((entry) => action.names(entry, this.#now))
      if (selects || action.isMistake || left === 0) return action
    }
  }

  async #playCase(name: CaseName): Promise<void> {
    const world = this.#world
    const action = this.#drawAction(name)
    for (let left = world.oneIn(3) ? 2 : 1; left > 0; left -= 1) {
      await this.#apply(name, action)
      if (!this.#now.has('queue/spare')) await world.createQueue('spare')
      else if (!world.oneIn(action.intent === 'rerun' ? 2 : 4)) continue
      await this.#work(false)
    }
  }

  async #apply(name: CaseName, action: Action): Promise<void> {
    const isBulk = name in operationTable
    const path = isBulk ? operationTable[name as keyof typeof operationTable].startedBy : name
    const method = path.split('/')[1] as MethodName
    const isCommand = action.via ? action.via === 'schedctl' : this.#world.oneIn(3)
    const request = { action, method, isBulk, isCommand }
    const before = this.#now
    const preview = isBulk && action.limits !== 'none' ? await this.#preview(request) : undefined
    const operation = await this.#send(
      request,
      preview && this.#world.oneIn(2) && countAffected(preview) > 0
        ? { maxAffected: countAffected(preview) }
        : {},
    )
    const step = { action, isBulk, before, changes: await this.#observe() }
    checkChanges(step)
    checkCancelledLetters(step, this.#now, this.#world.ledger)
    this.#account(step, operation)
    if (operation !== undefined) checkCounts(step, operation, preview)
    if (step.changes.length > 0) this.effective.add(name)
  }

  /** Makes a dry run, and sometimes a real one whose limit is too low. Neither changes anything. */
  async #preview(request: Request): Promise<Operation | undefined> {
    const preview = await this.#send(request, { dryRun: true })
    const count = preview ? countAffected(preview) : 0
    if (count > 1 && this.#world.oneIn(3)) await this.#send(request, { maxAffected: count - 1 })
    assert.ok(
      (await this.#observe()).length === 0,
      'REPAIR-4: a dry or refused run changed records',
    )
    return preview
  }

  async #send(request: Request, limits: Limits): Promise<Operation | undefined> {
    // `op undo` has no --max.
    const isCommand =
      request.isCommand && !(request.action.intent === 'uncancel' && limits.maxAffected)
    await (isCommand ? this.#runCommand(request, limits) : this.#callApi(request, limits))
    const operation = await this.#world.node.finishOperation()
    if (operation) {
      const { succeededCount, failures, notes } = operation
      const remarks = [
        ...notes.map(({ count, code }) => `${count} ${code}`),
        ...failures.map(({ error }) => error?.message),
      ]
      this.history.push(`  counted ${[succeededCount, ...remarks].join('; ')}`)
    }
    // Timers finish what a request has begun, such as cancelling a task's descendants.
    if (!limits.dryRun && request.action.intent === 'cancel') await this.#world.node.pass(1.2)
    else await this.#world.node.pass(0.1)
    return operation
  }

  async #runCommand({ action }: Request, { dryRun, maxAffected }: Limits): Promise<void> {
    const words = action.words.split(' ').filter(Boolean)
    if (dryRun) words.push('--dry-run')
    if (maxAffected) words.push('--max', String(maxAffected))
    this.history.push(`schedctl ${words.join(' ')}`)
    const { code, stderr } = await this.#schedctl(words)
    if (code !== exitCodes.ok) this.history.push(`  ${stderr.split('\n').slice(0, 2).join('')}`)
    assert.doesNotMatch(stderr, /UNIMPLEMENTED|UNAVAILABLE|UPGRADE_NOT_FINALIZED/)
    assert.ok(code !== exitCodes.usage || action.isMistake || maxAffected, stderr)
  }

  async #callApi({ action, method, isBulk }: Request, limits: Limits): Promise<void> {
    const { node } = this.#world
    const json = { ...action.request, ...(isBulk && !action.limits ? { options: limits } : limits) }
    this.history.push(`${method} ${JSON.stringify(json)}`)
    try {
      await ('filter' in json ? node.post(method, json) : node.call(method, json))
    } catch (error) {
      if (!(error instanceof SchedulerError) || error.code === 'INTERNAL') throw error
      if (error.code === 'INVALID_ARGUMENT' && !action.isMistake && !limits.maxAffected) throw error
      this.history.push(`  ${error.message}`)
    }
  }

  /** Notes which work the request has asked for again, cancelled or given up. */
  #account(step: Step, operation: Operation | undefined): void {
    const { ledger, cancels } = this.#world
    const { action, isBulk, changes } = step
    const created = listCreatedWork(step)
    if (['rerun', 'redrive'].includes(action.intent) && changes.length > 0) {
      const asked = listNamedTasks(step).filter(
        (task) => !isBulk || (stateOf(task) === 'COMPLETED' && created.includes(workOf(task))),
      )
      ledger.allowRepeat(asked.map(workOf))
    }
    const cancelled = listCancelled(step)
    if (operation && operation.kind !== 'OPERATION_KIND_DELETE_SCHEDULES' && cancelled.length > 0)
      cancels.set(
        operation.operationId,
        cancelled.map(({ name }) => name),
      )
    const kept = new Set(listTasks(this.#now).map(workOf))
    for (const { before, after } of changes) {
      const work = !after && before?.task && workOf(before.task)
      if (work) this.#removed.add(work)
      if (!work || kept.has(work) || ledger.isDone(work)) continue
      assert.ok(
        action.intent === 'delete',
        `REPAIR-3: ${work} is not done, and has lost its last record`,
      )
      this.#owed.delete(work)
    }
  }

  async #work(isHealthy: boolean): Promise<number> {
    this.history.push('the handlers work')
    const count = await this.#world.work({ isHealthy })
    await this.#observe()
    return count
  }

  async #recover(): Promise<void> {
    const { node, ledger, prng } = this.#world
    for (const queueId of queues) await node.call('ResumeQueue', { queueId })
    const repair = prng.pick([
      ['BulkRerunTasks', { states: ['TASK_STATE_FAILED'] }],
      ['RedriveDeadLetters', {}],
    ] as const)
    for (let before: Snapshot = new Map(); listChanges(before, this.#now).length > 0;) {
      before = this.#now
      this.history.push(`the recovery calls ${repair[0]} and BulkRunTasks`)
      for (const [method, filter] of [repair, ['BulkRunTasks', {}] as const]) {
        await node.call(method, { filter })
        await node.finishOperation()
      }
      await this.#work(true)
    }
    // A cancelled task holds up the rest of its group for good, as the operator has asked.
    const stopped = listTasks(this.#now)
      .filter((task) => stateOf(task) === 'CANCELLED')
      .map((task) => familyOf(workOf(task)))
    // So does a failed member that was deleted. The tasks that waited for it stay dead letters.
    const broken = [...this.#removed].filter((work) => !ledger.isDone(work)).map(familyOf)
    for (const task of listTasks(this.#now)) {
      const waited = task.endReason === 'END_REASON_DEPENDENCY_FAILED'
      if (waited && broken.includes(familyOf(workOf(task)))) this.#owed.delete(workOf(task))
    }
    const lost = [...this.#owed].filter(
      (work) => !ledger.isDone(work) && !stopped.includes(familyOf(work)),
    )
    assert.ok(lost.length === 0, `REPAIR-3: ${lost.join(', ')} never finished`)
  }

  async #observe(): Promise<Change[]> {
    const before = this.#now
    this.#now = await takeSnapshot(this.#world.node)
    const changes = listChanges(before, this.#now)
    for (const change of changes) {
      if (change.after?.task) this.#owed.add(workOf(change.after.task))
      this.history.push(`    ${describeChange(change)}`)
    }
    return changes
  }
}

function describeChange({ name, before, after, paths }: Change): string {
  if (after === undefined) return `${name} is deleted`
  const { task } = after
  const state = task ? ` (${workOf(task)}) ${stateOf(task)} ${task.endReason ?? ''}` : ''
  return `${name}${state} ${before ? (paths.includes('state') ? '' : paths.join()) : 'is new'}`
}
