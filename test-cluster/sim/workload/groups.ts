// A simulation workload for groups. Each family (a root task and its descendants) follows a script
// from its creation to its end. A script that never finishes reveals a task that waits forever, and
// checkers/families.ts checks everything else.

import { keyOfChild } from '#engine/api/tasks/groups/child-id'
import { hasEnded, idOf, limits, type Stage, type TaskRecord } from '#machine'
import { apiLimits } from '#proto'
import { FamilyChecker, hasSucceeded, type Member } from '../checkers/families.ts'
import type { Arrival } from '../receivers.ts'
import { extraTask, type ExtraWorkload, type ShardAwareContext } from './extra-workload.ts'
import type { WriteResult } from './recording-client.ts'
import { duration, timestamp } from './wire.ts'

export type Script = 'redriven' | 'cancelled' | 'abandoned' | 'reused' | 'swept' | 'retained'

const lookEveryMs = 200
const recountEveryMs = 500

export class Groups implements ExtraWorkload {
  private readonly sim: ShardAwareContext
  private readonly scripts: readonly Script[]
  private readonly checker: FamilyChecker
  private readonly running = new Set<Member>()
  /** The child that each attempt of a member tries to start. */
  private readonly parts = new Map<Member, Member>()
  readonly tasks = {
    describeUnfinished: (): string => [...this.running].map(({ body }) => body).join(),
  }

  constructor(sim: ShardAwareContext, scripts: readonly Script[]) {
    this.sim = sim
    this.scripts = scripts
    this.checker = new FamilyChecker(sim)
  }

  async run(isOver: () => boolean): Promise<void> {
    for (let at = 0; !isOver() || this.running.size > 0; at += 1) {
      const script = this.scripts[at]
      if (script !== undefined && !isOver()) void this.play(script, `${script}-${at}`)
      await this.sim.api.sim.pause(recountEveryMs)
      this.checker.recount()
    }
  }

  private async play(script: Script, id: string): Promise<void> {
    const { prng, sim } = this.sim.api
    const delayMs =
      script === 'retained' ? apiLimits.retentionMsMin + 10_000 : prng.pick([0, 3_000])
    const root = this.member(`default/${id}`, 'root', delayMs)
    this.running.add(root)
    await this[script](root)
    this.running.delete(root)
    sim.history.saw(`${script} group`)
  }

  arrived(arrival: Arrival): void {
    const member = this.checker.arrived(arrival)
    const part = member && this.parts.get(member)
    if (member && part) void this.start(member, part, arrival.token)
  }

  judge(): void {
    this.checker.recount()
  }

  // Each of the following methods is one script.
  /* oxlint-disable no-unused-private-class-members -- `play` calls them by name. */

  /** Redrives failed tasks in random order until the whole family has succeeded. */
  private async redriven(root: Member): Promise<void> {
    const members = await this.build(root)
    await this.complete(root, members)
    for (const member of [root, ...root.awaited]) {
      if (!hasSucceeded(member)) this.sim.violated(`${member.body} has completed without success`)
    }
  }

  private async cancelled(root: Member): Promise<void> {
    const { prng, sim } = this.sim.api
    const members = await this.build(root)
    await sim.pause(prng.range(0, 600))
    await this.cancel(root, members)
  }

  /**
   * Cancels a group so large that cancelling its children (the sweep) takes several log entries.
   * The children that the sweep reaches last fall due in the meantime.
   */
  private async swept(root: Member): Promise<void> {
    const { api } = this.sim
    await this.open(root, [])
    const cancelMs = api.nowMs + 2_000
    const soon = Array.from({ length: 60 }, (_, i) => this.child(root, `soon${i}`, 1_990 + 2 * i))
    await this.add(root, soon)
    for (const page of ['a', 'b', 'c']) {
      const { expiriesPerEntryMax: length } = limits
      await this.add(
        root,
        Array.from({ length }, (_, i) => this.child(root, page + i, 10 ** 7)),
      )
    }
    await api.sim.pause(Math.max(0, cancelMs - api.nowMs))
    await this.cancel(root, root.awaited)
    // Recount these children once and then forget them, because they are too many to recount often.
    this.checker.recount()
    for (const { body } of root.awaited.slice(soon.length)) this.checker.members.delete(body)
  }

  private async abandoned(root: Member): Promise<void> {
    await this.open(root, [this.child(root, 'a')], { timeout: duration(2_000) })
    await this.until(() => this.recordOf(root)?.endReason === 'WAIT_TIMEOUT')
  }

  /** Redrives a child of a deleted group while a second group is using the same id. */
  private async reused(first: Member): Promise<void> {
    const taskId = idOf(first.key)
    const doomed = this.child(first, 'doomed')
    first.toleratedFailures = 1
    await this.open(first, [doomed], { toleratedFailures: 1 })
    await this.add(first, [], true)
    await this.complete(first, [first])
    await this.writeOrFail('DeleteTask', { taskId })
    const second = this.member(first.key, 'second', 0)
    await this.open(second, [this.child(second, 'a', 1_000)])
    // The first group's seal names only the id, so a late copy of it seals this one.
    second.isOpen = false
    await this.redrive(doomed)
    await this.add(second, [], true)
    await this.complete(second, [second, ...second.awaited])
  }

  /** Checks that neither retention nor a deletion removes a child before its parent has ended. */
  private async retained(root: Member): Promise<void> {
    const child = this.child(root, 'brief')
    await this.open(root, [child])
    await this.complete(child, [child])
    await this.write('DeleteTask', { taskId: idOf(child.key) })
    await this.add(root, [], true)
    await this.complete(root, [root])
  }

  // The following methods are the steps that the scripts share.

  /**
   * Builds a family over several calls, with dependencies between children, a nested group, and
   * tasks that add a child while they run.
   */
  private async build(root: Member): Promise<Member[]> {
    const { prng, sim } = this.sim.api
    const children: Member[] = []
    for (const name of 'abcde') {
      const child = this.child(root, name, prng.pick([0, 0, 1_000]))
      child.awaited.push(...children.filter(() => prng.range(0, 3) === 0))
      children.push(child)
    }
    const inner = this.child(root, 'inner')
    inner.isOpen = true
    const members = [root, ...children, inner, this.child(inner, 'leaf')]
    const parts = members
      .filter(() => prng.range(0, 2) === 0)
      .map((member) => {
        const part = this.child(member, 'part', 0, 'started')
        this.parts.set(member, part)
        return part
      })
    const firstCount = prng.range(0, children.length)
    await this.open(root, children.slice(0, firstCount))
    await sim.pause(prng.pick([0, 1_500]))
    await this.add(root, [...children.slice(firstCount), inner], true)
    await this.add(inner, members.slice(-1), true)
    return [...members, ...parts]
  }

  /**
   * Adds a child from a running attempt, in a race with the receiver's response. It also tries the
   * token of an earlier attempt, which must be refused.
   */
  private async start(member: Member, part: Member, token: number): Promise<void> {
    const { api, violated } = this.sim
    const isAdded = async (child: Member, leaseToken: number): Promise<boolean> => {
      const request = { taskId: idOf(member.key), leaseToken, children: [this.childToWire(child)] }
      return (await api.write('TaskService/AddChildren', request)).outcome === 'done'
    }
    const stale = member.arrivals.find((earlier) => earlier.token < token)?.token
    const [isStarted, isStaleAdded] = await Promise.all([
      isAdded(part, token),
      stale !== undefined && isAdded({ ...part, name: 'stale' }, stale),
    ])
    if (isStarted) member.started.push(part)
    if (isStarted) api.sim.history.saw('child started')
    if (isStaleAdded) violated(`${member.body} started a child under the stale token ${stale}`)
    if (stale !== undefined) api.sim.history.saw('stale start')
  }

  private async open(root: Member, children: Member[], policy: object = {}): Promise<void> {
    root.isOpen = true
    root.awaited.push(...children)
    const task = { ...extraTask(this.sim.api, root), taskId: idOf(root.key) }
    const wired = children.map((child) => this.childToWire(child))
    await this.writeOrFail('CreateGroup', { task, policy, children: wired, leaveOpen: true })
  }

  private async add(parent: Member, children: Member[], seal = false): Promise<void> {
    parent.awaited.push(...children)
    parent.isOpen = !seal
    const wired = children.map((child) => this.childToWire(child))
    await this.writeOrFail('AddChildren', { taskId: idOf(parent.key), children: wired, seal })
  }

  private async complete(last: Member, members: readonly Member[]): Promise<void> {
    const { prng, sim } = this.sim.api
    while (this.recordOf(last)?.state !== 'COMPLETED') {
      const failed = members.filter((one) => this.recordOf(one)?.endReason === 'PERMANENT_ERROR')
      await sim.pause(prng.pick([lookEveryMs, 1_500]))
      if (failed.length > 0) await this.redrive(prng.pick(failed))
    }
  }

  private async redrive({ key }: Member): Promise<void> {
    const scheduleTime = timestamp(Math.ceil(this.sim.api.nowMs))
    await this.write('RetryTask', { taskId: idOf(key), scheduleTime, force: true })
  }

  private async cancel(root: Member, members: readonly Member[]): Promise<void> {
    await this.writeOrFail('CancelTask', { taskId: idOf(root.key) })
    const answeredMs = this.sim.api.nowMs
    const isOver = (one: Member): boolean => hasEnded(this.recordOf(one) ?? { state: 'CANCELLED' })
    await this.until(
      () => this.recordOf(root) !== undefined && isOver(root) && members.every(isOver),
    )
    this.checker.cancelled(members, answeredMs)
  }

  private async until(isSo: () => boolean): Promise<void> {
    while (!isSo()) await this.sim.api.sim.pause(lookEveryMs)
  }

  private write(method: string, request: object): Promise<WriteResult> {
    return this.sim.api.write(`TaskService/${method}`, request, { isFirm: true })
  }

  private async writeOrFail(method: string, request: object): Promise<void> {
    const told = await this.write(method, request)
    if (told.outcome !== 'done') this.sim.violated(`${method} was refused: ${JSON.stringify(told)}`)
  }

  private recordOf({ key }: Member): TaskRecord | undefined {
    return this.sim.recordOf(key)
  }

  private child(parent: Member, name: string, delayMs = 0, stage: Stage = 'before'): Member {
    return this.member(keyOfChild(parent.key, stage, name), name, delayMs)
  }

  private member(key: string, name: string, delayMs: number): Member {
    const body = `extra member ${name} ${idOf(key)}`
    const dueMs = Math.ceil(this.sim.api.nowMs) + delayMs
    const waits = { awaited: [], started: [], toleratedFailures: 0, isOpen: false }
    const member = { key, name, body, dueMs, arrivals: [], ...waits }
    this.checker.members.set(body, member)
    return member
  }

  private childToWire(child: Member): object {
    const { name, awaited, isOpen } = child
    const brief = name === 'brief' && { retention: duration(apiLimits.retentionMsMin) }
    const task = { ...extraTask(this.sim.api, child), ...brief }
    return isOpen
      ? { name, task, group: {} }
      : { name, task, after: awaited.map((one) => one.name) }
  }
}
