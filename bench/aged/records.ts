// Invents the records of one shard of an aged store, in the order of their creation. A task has a
// UUID as its id, a customer's label, and a JSON payload that compresses to about half.

import { randomBytes, randomInt, randomUUID } from 'node:crypto'
import { decodeSpec, encodeSpec, type Spec } from '#engine/shard/codec/task-spec'
import type { RecordChange, TaskDefinition, TaskRecord } from '#machine'
import { idOnShard, shardOf } from '#proto'
import { timerOfSchedule, timerOfTask } from '../../engine/machine/tasks/task-rules.ts'
import { splitScene } from '../scenarios/midnight.ts'
import type { Samples } from './samples.ts'
import {
  backlogQueue,
  dayMs,
  midnightMs,
  shardCount,
  type StoreShape,
  stoppedMs,
  webhookQueues,
} from './shape.ts'

const weekMs = 7 * dayMs
const customerCount = 50_000
const jobsPerKey = 20
const filler = 'subscription-renewal-reminder '.repeat(9)

export class ShardRecords {
  private readonly shard: number
  private readonly samples: Samples
  private readonly webhookSpecs: readonly Spec[]
  private readonly jobSpec: Spec
  private readonly noise = randomBytes(1 << 20).toString('hex')
  nextNumber = 1

  constructor(shard: number, samples: Samples, urls: readonly string[]) {
    this.shard = shard
    this.samples = samples
    const { target, contentType, metadata } = decodeSpec(samples.pending.definition.spec)
    const common = { contentType, metadata, labels: {}, payload: new Uint8Array() }
    const method = target.webhook?.method ?? 0
    this.webhookSpecs = urls.map((url) => ({
      ...common,
      target: { webhook: { url, method, headers: {} } },
    }))
    this.jobSpec = { ...common, target: decodeSpec(samples.job.definition.spec).target }
  }

  *generate(shape: StoreShape): Generator<RecordChange> {
    const { tasks, schedules } = splitScene({ prefix: 'midnight-', count: shape.midnight })
    const total = shape.history + tasks.count
    const first = this.shard - 1
    for (let i = first; i < schedules.count; i += shardCount)
      yield this.inventSchedule(`${schedules.prefix}${i}`)
    let due = first
    for (let i = first; i < shape.history || due < tasks.count;) {
      const atMs = stoppedMs - weekMs + Math.floor((weekMs * (i + due)) / (total + 2 * shardCount))
      if (due < tasks.count && due * shape.history <= i * tasks.count) {
        yield this.inventWebhook(
          this.samples.pending,
          this.inventNamedId(`${tasks.prefix}${due}`),
          atMs,
          midnightMs,
        )
        due += shardCount
      } else {
        yield this.inventHistory(atMs)
        i += shardCount
      }
    }
    const keyCount = Math.ceil(shape.backlog / jobsPerKey)
    for (let i = first; i < shape.backlog; i += shardCount) {
      const atMs = stoppedMs - dayMs + Math.floor((dayMs * i) / shape.backlog)
      const key = `customer-${randomInt(keyCount)}`
      if (shape.isCampaign) yield this.inventJob(atMs, midnightMs, randomInt(2) ? key : undefined)
      else yield this.inventJob(atMs, atMs, key)
    }
  }

  private inventHistory(atMs: number): RecordChange {
    const { pending, completed, dead } = this.samples
    const perMille = randomInt(1_000)
    if (perMille >= 250)
      return this.inventWebhook(perMille < 997 ? completed : dead, this.inventId(), atMs, atMs)
    return this.inventWebhook(
      pending,
      this.inventId(),
      atMs,
      midnightMs + randomInt(30 * dayMs, 90 * dayMs),
    )
  }

  private inventWebhook(
    sample: TaskRecord,
    id: string,
    atMs: number,
    fireAtMs: number,
  ): RecordChange {
    return this.copyTask(sample, id, atMs, {
      ...sample.definition,
      ...this.inventContent(),
      fireAtMs,
    })
  }

  private inventContent(): Pick<TaskDefinition, 'queue' | 'spec'> {
    const host = randomInt(this.webhookSpecs.length)
    const customer = `c${randomInt(customerCount)}`
    const json = `{"customer":"${customer}","token":"${this.inventToken(280)}","text":"${filler}"}`
    const base = this.webhookSpecs[host] as Spec
    const spec = encodeSpec({ ...base, labels: { customer }, payload: Buffer.from(json, 'latin1') })
    return { queue: webhookQueues[host % webhookQueues.length] ?? '', spec }
  }

  private inventJob(atMs: number, fireAtMs: number, concurrencyKey?: string): RecordChange {
    const { job } = this.samples
    const payload = Buffer.from(`{"customer":"${concurrencyKey}","file":"${this.inventToken(32)}"}`)
    const spec = encodeSpec({ ...this.jobSpec, payload })
    const extra = job.definition.extra && { ...job.definition.extra, concurrencyKey }
    return this.copyTask(job, this.inventId(), atMs, {
      ...job.definition,
      fireAtMs,
      queue: backlogQueue,
      spec,
      extra,
    })
  }

  private copyTask(
    sample: TaskRecord,
    id: string,
    atMs: number,
    definition: TaskDefinition,
  ): RecordChange {
    const move = (ms: number): number => (ms === 0 ? 0 : ms - sample.createdAtMs + atMs)
    const record: TaskRecord = {
      ...sample,
      key: `default/${id}`,
      number: this.nextNumber++,
      definition,
      createdAtMs: atMs,
      updatedAtMs: move(sample.updatedAtMs),
      endedAtMs: move(sample.endedAtMs),
      nextAttemptAtMs: sample.nextAttemptAtMs === 0 ? 0 : definition.fireAtMs,
      attempts: sample.attempts.map((attempt) => ({
        ...attempt,
        startedAtMs: move(attempt.startedAtMs),
        endedAtMs: move(attempt.endedAtMs),
      })),
    }
    const putDue = timerOfTask(record)
    return {
      type: 'task',
      key: record.key,
      record,
      stored: undefined,
      removeDue: undefined,
      putDue,
    }
  }

  private inventSchedule(name: string): RecordChange {
    const { schedule } = this.samples
    const record = {
      ...schedule,
      key: `default/${this.inventNamedId(name)}`,
      number: this.nextNumber++,
      template: { ...schedule.template, ...this.inventContent() },
      nextNominalMs: midnightMs,
      // Otherwise the schedule would have missed every day since the sample was taken.
      life: schedule.life && { ...schedule.life, settledMs: midnightMs - dayMs },
    }
    const putDue = timerOfSchedule(record)
    return {
      type: 'schedule',
      key: record.key,
      record,
      stored: undefined,
      removeDue: undefined,
      putDue,
    }
  }

  private inventToken(length: number): string {
    const from = randomInt(this.noise.length - length)
    return this.noise.slice(from, from + length)
  }

  private inventId(): string {
    const search = { shard: this.shard, shardCount, alphabet: '0123456789abcdef' }
    return idOnShard('default', randomUUID().slice(0, -2), search) ?? this.inventId()
  }

  /** The random start scatters the record among the others. The sink reads only the name. */
  private inventNamedId(name: string): string {
    const id = `${this.inventToken(16)}_${name}`
    return shardOf('default', id, shardCount) === this.shard ? id : this.inventNamedId(name)
  }
}
