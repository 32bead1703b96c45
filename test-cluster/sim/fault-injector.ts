// Injects random faults into a simulation and heals them again. It chooses their time, target and
// duration, within the kinds and limits that the plan allows (plan.ts).

import type { NodeId } from '#base/brand'
import type { Prng } from '#base/prng'
import { mayHold } from '#engine/cluster/metadata/placement'
import type { EventQueue } from './event-queue.ts'
import {
  type FaultKind,
  maskCount,
  placeOf,
  type SimulationPlan,
  type StallKind,
  stallKinds,
} from './plan.ts'
import { Stalls } from './stalls.ts'
import type { Trace } from './trace.ts'
import { chooseLogRot, lies } from './virtual-disk.ts'
import type { VirtualMachine } from './virtual-machine.ts'
import { noNetworkFaults, type VirtualNetwork } from './virtual-network.ts'

export interface FaultContext {
  readonly plan: SimulationPlan
  readonly queue: EventQueue
  readonly trace: Trace
  readonly network: VirtualNetwork
  readonly machines: readonly VirtualMachine[]
  readonly onWipe: (machine: VirtualMachine) => void
  /** Returns true if the machine has all its replicas again, caught up and in their roles. */
  readonly isRebuilt: (machine: VirtualMachine) => boolean
  /** Aborts all snapshot transfers and returns their number. */
  readonly breakStreams: () => number
}

/** The typical durations of a fault. The short ones leave a machine healthy between two faults. */
const faultDurationsMs = [50, 300, 1_000, 3_000, 8_000] as const

const moveTimeoutMs = 3_000

export const maskName = (number: number): string => `mask ${number}`

/** Wall clocks jump by up to this much (Jepsen's range). */
export const jumpMsMax = 288_000

const isStall = (kind: FaultKind): kind is StallKind => stallKinds.some((each) => each === kind)

export class FaultInjector {
  readonly stalls: Stalls
  private readonly sim: FaultContext
  private readonly prng: Prng
  private isOver = false
  private maskNumber: number
  faultCount = 0
  /** Counts the faults that had an effect, by kind. */
  readonly effectiveFaults = new Map<string, number>()
  /** The machines that have lost data and were not rebuilt at the last check. */
  private readonly victims = new Set<VirtualMachine>()
  /** The number of times that a log was corrupted. */
  private rotCount = 0

  constructor(sim: FaultContext, prng: Prng) {
    this.sim = sim
    this.prng = prng
    this.maskNumber = sim.plan.firstMask
    this.stalls = new Stalls(sim, prng, (kind) => this.countFault(kind))
  }

  begin(): void {
    const { plan, network } = this.sim
    network.networkFaults = plan.networkFaults
    if (plan.faults.length > 0) this.next()
  }

  private next(): void {
    const { plan, queue } = this.sim
    queue.after((plan.faultEveryMs * this.prng.range(10, 200)) / 100, () => {
      if (this.isOver) return
      if (!this.stalls.isActive) this.inject(this.prng.pick(plan.faults))
      this.next()
    })
  }

  private get randomDurationMs(): number {
    return (this.prng.pick(faultDurationsMs) * this.prng.range(50, 150)) / 100
  }

  private inject(kind: FaultKind): void {
    this.faultCount += 1
    if (isStall(kind)) {
      this.stalls.next = kind
      return
    }
    const machine = this.prng.pick(this.sim.machines)
    const acts: Readonly<Record<typeof kind, () => boolean>> = {
      powerLoss: () => this.crash(machine, 'lost power'),
      kill: () => this.crash(machine, 'killed'),
      powerLossOfAll: () => {
        const { machines } = this.sim
        return machines.filter((each) => this.crash(each, 'lost power')).length > 0
      },
      hostLoss: () => this.loseHost(machine),
      restart: () => this.restart(machine),
      pause: () => this.pause(machine),
      starve: () => this.starve(machine),
      isolate: () => this.isolate(machine),
      oneWay: () => this.oneWay(),
      mask: () => this.mask(),
      clog: () => this.clog(),
      slowDisk: () => this.slowDisk(machine),
      fullDisk: () => this.breakDisk(machine, 'full'),
      failingDisk: () => this.breakDisk(machine, 'failing'),
      clockJump: () => this.disturbClock((clock) => clock.set(this.jumpMs(), 1)),
      clockRate: () => this.disturbClock((clock) => clock.set(clock.aheadMs, this.wildRate())),
      leaderChurn: () => this.churn(machine),
      crashLoop: () => this.crashLoop(machine),
      rot: () => this.rot(),
      stateRot: () => this.stateRot(),
      stateLoss: () => this.stateLoss(),
      lyingDisk: () => this.corruptNextWrite(),
      breakStreams: () => this.breakStreams(),
      wipe: () => this.wipe(),
      moveReplica: () => this.moveReplica(machine),
    }
    this.remember(machine)
    if (acts[kind]()) this.countFault(kind)
  }

  private countFault(what: string): void {
    this.effectiveFaults.set(what, (this.effectiveFaults.get(what) ?? 0) + 1)
  }

  private say(what: string): void {
    this.sim.trace.say('injector', what)
  }

  /** Calls `undo` after a random duration, unless all faults have been healed by then. */
  private undoLater(undo: () => void): void {
    this.sim.queue.after(this.randomDurationMs, () => {
      if (!this.isOver) undo()
    })
  }

  private crash(machine: VirtualMachine, how: 'killed' | 'lost power'): boolean {
    const wasUp = machine.process !== undefined
    machine.end(how)
    machine.startLater(this.randomDurationMs)
    return wasUp
  }

  /** All nodes that share the host lose power at once, and get it back at once. */
  private loseHost({ id }: VirtualMachine): boolean {
    const { plan, machines } = this.sim
    const { host } = placeOf(plan, id)
    const lost = machines.filter((each) => placeOf(plan, each.id).host === host)
    const wasUp = lost.some(({ process }) => process !== undefined)
    const { randomDurationMs } = this
    for (const machine of lost) {
      machine.end('lost power')
      machine.startLater(randomDurationMs)
    }
    return wasUp
  }

  private crashLoop(machine: VirtualMachine): boolean {
    machine.stumbles = this.prng.range(1, 6)
    return this.crash(machine, 'lost power')
  }

  private restart(machine: VirtualMachine): boolean {
    const { process } = machine
    if (process?.node === undefined || machine.isPaused) return false
    process.enter(() => {
      process
        .stop()
        .catch((error: unknown) => this.say(`${machine.name} stops badly: ${String(error)}`))
    })
    machine.startLater(this.randomDurationMs + 3_000)
    this.sim.queue.after(20_000, () => machine.start())
    return true
  }

  private pause(machine: VirtualMachine): boolean {
    if (machine.isPaused) return false
    this.say(`pauses ${machine.name}`)
    machine.pause()
    this.undoLater(() => {
      this.say(`${machine.name} goes on`)
      machine.resume()
    })
    return true
  }

  /** Simulates CPU starvation on one machine or on all, which delays both timers and messages. */
  private starve(machine: VirtualMachine): boolean {
    const { machines } = this.sim
    const starved = this.prng.range(0, 2) === 0 ? [machine] : machines
    const everyMs = this.prng.pick([100, 500, 2_000])
    this.say(`${starved.map(({ name }) => name).join(', ')}: a turn in ${everyMs} ms`)
    for (const each of starved) each.starve(everyMs)
    this.undoLater(() => {
      for (const each of starved) each.starve(0)
    })
    return true
  }

  private isolate(machine: VirtualMachine): boolean {
    this.say(`isolates ${machine.name}`)
    const others = this.sim.machines.filter((other) => other !== machine)
    const links = others.flatMap(({ id }) => [
      [machine.id, id],
      [id, machine.id],
    ])
    this.cutTemporarily(links as [NodeId, NodeId][])
    return true
  }

  private oneWay(): boolean {
    const from = this.prng.pick(this.sim.machines).id
    const to = this.prng.pick(this.sim.machines).id
    if (from === to) return false
    this.say(`cuts the way from node ${from} to node ${to}`)
    this.cutTemporarily([[from, to]])
    return true
  }

  /** Applies the next of the 64 ways to cut the six directed links between three nodes. */
  private mask(): boolean {
    const number = this.maskNumber
    this.maskNumber = (number + 1) % maskCount
    const ids = this.sim.machines.slice(0, 3).map(({ id }) => id)
    const links = ids.flatMap((from) => ids.filter((to) => to !== from).map((to) => [from, to]))
    const cut = links.filter((_, bit) => (number >> bit) & 1)
    this.say(`cuts links by mask ${number.toString(2).padStart(6, '0')}`)
    this.cutTemporarily(cut as [NodeId, NodeId][])
    if (cut.length > 0) this.countFault(maskName(number))
    return cut.length > 0
  }

  private cutTemporarily(links: readonly (readonly [NodeId, NodeId])[]): void {
    const { network } = this.sim
    for (const [from, to] of links) network.cut(from, to)
    this.undoLater(() => {
      for (const [from, to] of links) network.restoreLink(from, to)
    })
  }

  private clog(): boolean {
    const { network, queue, machines } = this.sim
    const from = this.prng.pick(machines).id
    const to = this.prng.pick(machines).id
    if (from === to) return false
    this.say(`clogs the way from node ${from} to node ${to}`)
    network.clog(from, to, queue.nowMs + Math.min(5_000, this.randomDurationMs))
    return true
  }

  private slowDisk(machine: VirtualMachine): boolean {
    const { disk } = machine
    disk.slowness = this.prng.pick([10, 50, 200])
    this.say(`${machine.name}'s disk is ${disk.slowness} times slower`)
    this.undoLater(() => {
      disk.slowness = 1
    })
    return true
  }

  private breakDisk(machine: VirtualMachine, mood: 'full' | 'failing'): boolean {
    machine.disk.mood = mood
    this.say(`${machine.name}'s disk is ${mood}`)
    this.undoLater(() => {
      machine.disk.mood = 'well'
    })
    return true
  }

  private disturbClock(change: (clock: VirtualMachine['clock']) => void): boolean {
    const { plan, machines } = this.sim
    const misled = machines.filter(({ id }) => plan.misledClocks.includes(id))
    if (misled.length === 0) return false
    const machine = this.prng.pick(misled)
    change(machine.clock)
    this.say(`${machine.name}'s clock is ${Math.round(machine.clock.aheadMs)} ms ahead`)
    return true
  }

  private jumpMs(): number {
    const reach = this.prng.pick([11, 250, 3_000, 60_000, jumpMsMax])
    return this.prng.range(-reach, reach + 1)
  }

  private wildRate(): number {
    return this.prng.range(900, 1_101) / 1_000
  }

  private churn(machine: VirtualMachine): boolean {
    const { process } = machine
    const { node } = process ?? {}
    if (process === undefined || node === undefined) return false
    let isMoved = false
    process.enter(() => {
      for (const { local } of node.shards.shards.values()) {
        if (!local.handle.isLeader) continue
        const others = local.handle.voters.filter((voter) => voter !== machine.id)
        if (others.length === 0) continue
        const target = this.prng.pick(others)
        this.say(`shard ${local.group} is to be led by node ${target}`)
        local.handle.transferLeadership(target)
        isMoved = true
      }
    })
    return isMoved
  }

  /** Acts as an operator who moves a replica, adds an extra one, or removes the extra one again. */
  private moveReplica(machine: VirtualMachine): boolean {
    const { process } = machine
    const { node } = process ?? {}
    if (process === undefined || node?.isReady !== true) return false
    const { placement, nodes } = node.topology
    const position = this.prng.range(0, placement.length)
    const before = placement[position] ?? []
    const from = this.prng.pick(before)
    const placed = nodes.filter(({ id }) => before.includes(id))
    const others = nodes.filter((each) => !placed.includes(each) && mayHold(each, placed, from))
    if (others.length === 0) return false
    const to = this.prng.pick(others)
    const group = position + 1
    const hasMore = before.length > this.sim.plan.replicationFactor
    const moves = this.prng.range(0, 3) > 0 || !mayHold(to, placed)
    const kept = moves || hasMore ? before.filter((id) => id !== from) : before
    const after = moves || !hasMore ? [...kept, to.id] : kept
    this.say(`shard ${group} is to move from nodes ${before.join()} to ${after.join()}`)
    process.enter(() => {
      const command = { type: 'PlaceShard', group, before, nodes: after } as const
      node.resources.propose(command, moveTimeoutMs).then(
        (outcome) => this.say(`the move of shard ${group} is ${JSON.stringify(outcome)}`),
        () => this.say(`nobody confirmed the move of shard ${group}`),
      )
    })
    return true
  }

  // The following faults make a disk lose data.

  /** Corrupts a node's log while its process is down. */
  private rot(): boolean {
    return this.damageAtRest((machine) => {
      const kind = chooseLogRot(this.sim.plan.seed, this.rotCount)
      if (!machine.disk.rotLog(kind)) return undefined
      this.rotCount += 1
      this.countFault(`rot ${kind}`)
      return `its log has rotted: ${kind}`
    })
  }

  private stateLoss(): boolean {
    return this.damageAtRest(({ disk }) =>
      disk.loseState() ? 'its state is that of an earlier moment' : undefined,
    )
  }

  private damageAtRest(damage: (machine: VirtualMachine) => string | undefined): boolean {
    const machine = this.pickVictim()
    if (machine === undefined) return false
    machine.end(this.prng.range(0, 2) === 0 ? 'killed' : 'lost power')
    const what = damage(machine)
    machine.startLater(this.randomDurationMs)
    return this.recordDamage(machine, what)
  }

  private stateRot(): boolean {
    const machine = this.pickVictim()
    return machine !== undefined && this.recordDamage(machine, machine.disk.rotState())
  }

  /** Makes a disk acknowledge a lost, torn or misdirected write. A later restart exposes it. */
  private corruptNextWrite(): boolean {
    const machine = this.pickVictim()
    if (machine?.process === undefined) return false
    const lie = this.prng.pick(lies)
    machine.disk.onLie = () => this.countFault(lie)
    machine.disk.lieOnce(lie)
    this.crashLater(machine)
    return this.recordDamage(machine, `its disk lies: ${lie}`)
  }

  private crashLater(machine: VirtualMachine): void {
    this.sim.queue.after(this.randomDurationMs, () => {
      machine.end(this.prng.range(0, 2) === 0 ? 'killed' : 'lost power')
      machine.startLater(this.randomDurationMs)
    })
  }

  private wipe(): boolean {
    const machine = this.pickVictim()
    if (machine === undefined) return false
    machine.end('killed')
    machine.disk.wipe()
    this.sim.onWipe(machine)
    machine.startLater(this.randomDurationMs)
    return this.recordDamage(machine, 'it has lost everything')
  }

  private recordDamage(machine: VirtualMachine, what: string | undefined): boolean {
    if (what === undefined) return false
    // Recovery takes several steps, so sometimes crash the node again in the middle of them.
    machine.stumbles = this.prng.pick([0, 0, 1, 3])
    this.victims.add(machine)
    this.say(`${machine.name}: ${what}`)
    return true
  }

  /** Picks a machine to lose data. If too many are still being rebuilt, it picks one of those. */
  private pickVictim(): VirtualMachine | undefined {
    const { machines, plan, isRebuilt } = this.sim
    for (const victim of this.victims) if (isRebuilt(victim)) this.victims.delete(victim)
    const isFull = this.victims.size >= plan.lossesAtOnce
    const possible = isFull ? [...this.victims] : machines
    const known = possible.filter(({ hasTakenPart }) => hasTakenPart)
    return known.length === 0 ? undefined : this.prng.pick(known)
  }

  private breakStreams(): boolean {
    const { network } = this.sim
    const count = this.sim.breakStreams()
    this.say(`breaks ${count} snapshot(s) off, and more to come`)
    network.breaksStreams = true
    this.undoLater(() => {
      network.breaksStreams = false
    })
    return true
  }

  private remember(machine: VirtualMachine): void {
    if (this.sim.plan.lossesAtOnce > 0) machine.disk.remember()
  }

  /** Ends all faults. The cluster must then rebuild lost data from the other replicas. */
  end(): void {
    this.isOver = true
    this.stalls.next = undefined
    const { network, machines } = this.sim
    this.say('is over: everything is healed')
    network.healAll()
    network.networkFaults = noNetworkFaults
    for (const machine of machines) {
      machine.disk.mood = 'well'
      machine.disk.slowness = 1
      machine.stumbles = 0
      machine.starve(0)
      const { plan } = this.sim
      if (plan.misledClocks.includes(machine.id)) machine.clock.set(0, 1)
      machine.resume()
      // Restart nodes with undetected damage, so that the check at startup finds it.
      if (machine.disk.hidesDamage) {
        machine.disk.rows.isSuspect = true
        machine.end('killed')
      }
      machine.startLater(0)
    }
  }
}
