// A simulation workload for digests, which are tasks that collect many events. It sends events
// under a few keys, and repeats some requests. Each acknowledged event must arrive in exactly the
// digest that its response named (COLLECT-1), and every attempt of a digest must carry the same
// events (COLLECT-2).

import { hasEnded } from '#machine'
import type { Arrival } from '../receivers.ts'
import { extraTask, type ExtraWorkload, type WorkloadContext } from './extra-workload.ts'

const eventsMax = 150

export class Digests implements ExtraWorkload {
  private readonly sim: WorkloadContext
  /** Maps each event to the key of its digest, as learned from a response or an arrival. */
  private readonly digestOf = new Map<string, string>()
  /** Maps each digest's key to its delivered body. */
  private readonly bodies = new Map<string, string>()
  private sendingCount = 0
  readonly tasks = { describeUnfinished: (): string => this.describeUnfinished() }

  constructor(sim: WorkloadContext) {
    this.sim = sim
  }

  async run(isOver: () => boolean): Promise<void> {
    const { sim, prng } = this.sim.api
    for (let number = 1; number <= eventsMax && !isOver(); number += 1) {
      void this.send(`extra event ${number}`)
      await sim.pause(prng.pick([0, 10, 100, 300]))
    }
  }

  private async send(event: string): Promise<void> {
    const { api } = this.sim
    const maxCount = api.prng.pick([0, 3])
    const dedupe = { key: `up to ${maxCount}`, onConflict: 'DEDUPE_CONFLICT_COLLECT', maxCount }
    const dueMs = Math.ceil(api.nowMs) + api.prng.pick([10, 600])
    const task = { ...extraTask(api, { body: JSON.stringify(event), dueMs }), dedupe }
    const requestId = api.newRequestId()
    this.sendingCount += 1
    for (const waitMs of api.prng.pick([[0], [0, 0], [0, 1_500]])) {
      await api.sim.pause(waitMs)
      const told = await api.write('TaskService/CreateTask', { task }, { requestId })
      if (told.outcome !== 'done') continue
      this.place(event, `default/${(told.answer as { task: { taskId: string } }).task.taskId}`)
    }
    this.sendingCount -= 1
  }

  private place(event: string, key: string): void {
    const first = this.digestOf.get(event) ?? key
    if (first !== key) this.sim.violated(`${event} is in ${first} and in ${key}`)
    this.digestOf.set(event, first)
  }

  arrived({ key, body }: Arrival): void {
    const { api, violated } = this.sim
    const first = this.bodies.get(key)
    this.bodies.set(key, body)
    if (first !== undefined && first !== body) violated(`${key} was ${first}, and is now ${body}`)
    const events = JSON.parse(body) as string[]
    if (new Set(events).size < events.length) violated(`${key} has an event twice: ${body}`)
    for (const event of events) this.place(event, key)
    if (events.length > 1 && first !== undefined) api.sim.history.saw('digest again')
  }

  private describeUnfinished(): string {
    for (const key of this.digestOf.values()) {
      const record = this.sim.recordOf(key)
      if (record === undefined || !hasEnded(record)) return `${key} is ${record?.state ?? 'gone'}`
    }
    return this.sendingCount > 0 ? 'an event is being sent' : ''
  }

  judge(): void {
    for (const [event, key] of this.digestOf) {
      if (!this.bodies.get(key)?.includes(`"${event}"`)) this.sim.violated(`${key} lacked ${event}`)
    }
  }
}
