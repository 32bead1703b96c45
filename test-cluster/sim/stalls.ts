// The long faults of a simulation: processes or disks that stand still, and losses of the majority.
// Each begins when a receiver is about to answer with a success, so that there is a result to lose.
// No other fault begins meanwhile, since within a minute one would kill the node that holds it.

import type { Prng } from '#base/prng'
import type { EventQueue } from './event-queue.ts'
import type { StallKind } from './plan.ts'
import type { Arrival } from './receivers.ts'
import type { Trace } from './trace.ts'
import type { VirtualMachine } from './virtual-machine.ts'
import type { VirtualNetwork } from './virtual-network.ts'

/** The durations range from below to above the session TTLs and the lease deadlines. */
const durationsMs = [1_000, 2_000, 3_000, 4_500, 6_000, 9_000, 15_000, 30_000, 60_000] as const
/** No further stall begins once a run has had this much of them. */
const totalMsMax = 60_000

interface StallContext {
  readonly queue: EventQueue
  readonly trace: Trace
  readonly network: VirtualNetwork
  readonly machines: readonly VirtualMachine[]
}

type Heal = () => void

export class Stalls {
  /** The sum of all durations. The phase of faults is extended by it. */
  totalMs = 0
  isActive = false
  /** The stall that begins with the next success. */
  next: StallKind | undefined
  private readonly sim: StallContext
  private readonly prng: Prng
  private readonly onBegin: (kind: StallKind) => void

  constructor(sim: StallContext, prng: Prng, onBegin: (kind: StallKind) => void) {
    this.sim = sim
    this.prng = prng
    this.onBegin = onBegin
  }

  onArrival({ node, manner }: Arrival): void {
    const { machines, queue, trace } = this.sim
    const kind = this.next
    const executor = machines[node - 1]
    if (kind === undefined || manner !== 'answers' || executor?.process === undefined) return
    if (this.totalMs >= totalMsMax) return
    const durationMs = this.prng.pick(durationsMs)
    trace.say('injector', `${kind} for ${durationMs} ms, while ${executor.name} awaits an answer`)
    this.next = undefined
    this.totalMs += durationMs
    this.isActive = true
    this.onBegin(kind)
    const heals = this.begin(kind, executor)
    queue.after(durationMs, () => {
      trace.say('injector', `${kind} is over`)
      this.isActive = false
      for (const heal of heals) heal()
    })
  }

  private begin(kind: StallKind, executor: VirtualMachine): Heal[] {
    const { machines } = this.sim
    switch (kind) {
      case 'stall':
        return [stallProcess(this.prng.pick(machines))]
      case 'stallOfAll':
        return machines.map(stallProcess)
      case 'diskStall':
        return [this.prng.pick(machines).disk.stall()]
      case 'diskStallOfAll':
        return machines.map(({ disk }) => disk.stall())
      case 'majorityLoss': {
        const takeAway = this.prng.pick([stallProcess, powerOff, this.isolate.bind(this)])
        return machines.filter((machine) => machine !== executor).map(takeAway)
      }
    }
  }

  private isolate({ id }: VirtualMachine): Heal {
    const { machines, network } = this.sim
    const others = machines.map((machine) => machine.id).filter((other) => other !== id)
    const links = others.flatMap((other) => [[id, other] as const, [other, id] as const])
    for (const [from, to] of links) network.cut(from, to)
    return () => {
      for (const [from, to] of links) network.restoreLink(from, to)
    }
  }
}

function stallProcess(machine: VirtualMachine): Heal {
  machine.pause()
  return () => machine.resume()
}

function powerOff(machine: VirtualMachine): Heal {
  machine.end('lost power')
  return () => machine.start()
}
