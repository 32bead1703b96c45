// Creates a simulated client's schedules with random policies, and updates, pauses, resumes,
// triggers, backfills and deletes them. It records each schedule's history (story) for
// checkers/occurrences.ts.

import {
  hasUnknownChange,
  type Rule,
  type ScheduleStory,
  toScheduleSpec,
} from '../schedule-story.ts'
import { waitForOperation } from './bulk.ts'
import type { RecordingClient, WriteResult } from './recording-client.ts'
import { retention } from './task-book.ts'
import { duration, timestamp } from './wire.ts'

const schedulesMax = 3
const overlaps = [
  'ALLOW_ALL',
  'ALLOW_ALL',
  'SKIP',
  'BUFFER_ONE',
  'BUFFER_ALL',
  'CANCEL_OTHER',
  'TERMINATE_OTHER',
] as const
const catchups = ['ALL', 'ALL', 'ONCE', 'SKIP'] as const

export class Schedules {
  private readonly api: RecordingClient
  private readonly own: ScheduleStory[] = []
  private serial = 0

  constructor(api: RecordingClient) {
    this.api = api
  }

  async act(): Promise<void> {
    const { api } = this
    const open = this.own.filter(
      (story) => !hasUnknownChange(story) && story.deletion === undefined,
    )
    const story = open.length === 0 ? undefined : api.prng.pick(open)
    if (story === undefined || (this.own.length < schedulesMax && api.prng.range(0, 3) === 0)) {
      if (this.own.length < schedulesMax) await this.create()
      return
    }
    const acts = [
      () => this.update(story),
      () => this.update(story),
      () => this.pauseOrResume(story),
      () => this.pauseOrResume(story),
      () => this.trigger(story),
      () => this.backfill(story),
      () => this.read(story),
      async () => (api.prng.range(0, 2) === 0 ? await this.remove(story) : undefined),
    ]
    await api.prng.pick(acts)()
  }

  async create(): Promise<void> {
    const { api } = this
    const { history, plan } = api.sim
    this.serial += 1
    const scheduleId = `w${plan.seed}-s${api.number}-${this.serial}`
    const rule = this.drawRule()
    const story: ScheduleStory = {
      key: `default/${scheduleId}`,
      overlap: api.prng.pick(overlaps),
      catchup: api.prng.pick(catchups),
      graceMs: api.prng.pick([1_000, 3_000, 60_000]),
      definitions: [],
      pauses: [],
      triggers: [],
      backfills: [],
      deletion: undefined,
      checkedMs: 0,
    }
    const body = `${scheduleId}#0`
    const definition = { ...this.beginRequest(), rule, body }
    story.definitions.push(definition)
    history.schedules.set(story.key, story)
    const told = await api.write('ScheduleService/CreateSchedule', {
      schedule: {
        scheduleId,
        spec: toScheduleSpec(rule),
        overlapPolicy: `OVERLAP_POLICY_${story.overlap}`,
        bufferLimit: 10_000,
        catchup: {
          mode: `CATCHUP_MODE_${story.catchup}`,
          maxCatchupRuns: 10_000,
          misfireGrace: duration(story.graceMs),
        },
        taskTemplate: {
          target: { webhook: { url: api.sim.targets.task } },
          payload: Buffer.from(body),
          attemptTimeout: duration(2_000),
          retryPolicy: { minBackoff: duration(200), maxBackoff: duration(1_000), maxAttempts: 30 },
        },
        retention: { maxAge: retention },
      },
    })
    this.settle(definition, told, `create schedule ${scheduleId} (${story.overlap})`)
    if (told.outcome !== 'done') return
    history.wasDone('createSchedule')
    this.own.push(story)
  }

  private drawRule(): Rule {
    const { prng } = this.api
    const everyS = prng.pick([1, 2, 5])
    if (prng.range(0, 2) === 0) {
      return { type: 'interval', everyS, phaseS: prng.range(0, everyS) }
    }
    const offset = prng.range(0, everyS)
    const seconds = Array.from({ length: 60 / everyS }, (_, i) => i * everyS + offset)
    if (prng.range(0, 3) > 0) return { type: 'cron', seconds }
    return { type: 'cron', seconds, minutes: prng.pick(['even', 'odd'] as const) }
  }

  private beginRequest() {
    const never = Number.POSITIVE_INFINITY
    return { invokedMs: this.api.nowMs, answeredMs: never, outcome: 'pending' as const }
  }

  private settle(
    asked: { answeredMs: number; outcome: string },
    told: WriteResult,
    what: string,
  ): void {
    asked.answeredMs = this.api.nowMs
    asked.outcome = told.outcome
    const code = told.outcome === 'done' ? '' : ` (${told.code})`
    this.api.say(`${what}: ${told.outcome}${code}`)
  }

  private idOf({ key }: ScheduleStory): string {
    return key.slice('default/'.length)
  }

  /** Changes the schedule's payload, and usually its times as well. */
  private async update(story: ScheduleStory): Promise<void> {
    const { api } = this
    const { definitions } = story
    const last = definitions.findLast(({ outcome }) => outcome === 'done')
    if (last === undefined) return
    const scheduleId = this.idOf(story)
    const newRule = api.prng.range(0, 3) > 0
    const rule = newRule ? this.drawRule() : last.rule
    const body = `${scheduleId}#${definitions.length}`
    const definition = { ...this.beginRequest(), rule, body }
    definitions.push(definition)
    const told = await api.write('ScheduleService/UpdateSchedule', {
      schedule: {
        scheduleId,
        spec: toScheduleSpec(rule),
        taskTemplate: { payload: Buffer.from(body) },
      },
      updateMask: { paths: [...(newRule ? ['spec'] : []), 'task_template.payload'] },
    })
    this.settle(definition, told, `update schedule ${scheduleId}`)
    if (told.outcome === 'done') api.sim.history.wasDone('updateSchedule')
  }

  private async pauseOrResume(story: ScheduleStory): Promise<void> {
    const last = story.pauses.findLast(({ outcome }) => outcome === 'done')
    if (last?.type === 'pause') await this.resume(story, {})
    else await this.pause(story)
  }

  private async pause(story: ScheduleStory): Promise<void> {
    const { api } = this
    const change = { ...this.beginRequest(), type: 'pause' as const, catchUp: false }
    story.pauses.push(change)
    const request = { scheduleId: this.idOf(story) }
    const told = await api.write('ScheduleService/PauseSchedule', request)
    this.settle(change, told, `pause schedule ${this.idOf(story)}`)
    if (told.outcome === 'done') api.sim.history.wasDone('pauseSchedule')
    // The pause may have taken effect, so make sure that the schedule does not stay paused.
    else if (told.outcome === 'unknown') await this.resume(story, { isFirm: true })
  }

  private async resume(story: ScheduleStory, how: { readonly isFirm?: boolean }): Promise<void> {
    const { api } = this
    const catchUp = api.prng.range(0, 3) === 0
    const change = { ...this.beginRequest(), type: 'resume' as const, catchUp }
    story.pauses.push(change)
    const request = { scheduleId: this.idOf(story), catchUp }
    const told = await api.write('ScheduleService/ResumeSchedule', request, how)
    this.settle(change, told, `resume schedule ${this.idOf(story)}`)
    if (told.outcome === 'done') api.sim.history.wasDone('resumeSchedule')
  }

  private async trigger(story: ScheduleStory): Promise<void> {
    const { api } = this
    const trigger = { ...this.beginRequest(), key: '' }
    story.triggers.push(trigger)
    const request = { scheduleId: this.idOf(story) }
    const told = await api.write('ScheduleService/TriggerSchedule', request)
    this.settle(trigger, told, `trigger schedule ${this.idOf(story)}`)
    if (told.outcome !== 'done') return
    const { task } = told.answer as { readonly task: { readonly taskId: string } }
    trigger.key = `default/${task.taskId}`
    api.sim.history.wasDone('triggerSchedule')
  }

  /** Backfills five recent seconds, some of whose occurrences may not have run. */
  private async backfill(story: ScheduleStory): Promise<void> {
    const { api } = this
    const untilMs = Math.floor(api.nowMs - api.prng.range(1_000, 4_000))
    const run = { ...this.beginRequest(), fromMs: untilMs - 5_000, untilMs }
    story.backfills.push(run)
    const told = await api.write(
      'ScheduleService/BackfillSchedule',
      {
        scheduleId: this.idOf(story),
        startTime: timestamp(run.fromMs),
        endTime: timestamp(run.untilMs),
        overlapPolicy: 'OVERLAP_POLICY_ALLOW_ALL',
        maxPerSecond: 100,
        // An update may have given the schedule times that it did not have then.
        force: true,
      },
      { isFirm: true },
    )
    const isOver = told.outcome === 'done' && (await waitForOperation(api, told.answer))
    const { requestId } = told
    const unknown = { outcome: 'unknown', code: 'OPERATION', metadata: {}, requestId } as const
    this.settle(run, told.outcome === 'done' && !isOver ? unknown : told, 'backfill')
    if (isOver) api.sim.history.wasDone('backfillSchedule')
  }

  private async read(story: ScheduleStory): Promise<void> {
    const { api } = this
    const request = { scheduleId: this.idOf(story) }
    try {
      await api.call('ScheduleService/GetSchedule', request)
      api.sim.history.wasDone('readSchedule')
    } catch {
      // A failed read needs no retry.
    }
  }

  private async remove(story: ScheduleStory): Promise<void> {
    const { api } = this
    const deletion = this.beginRequest()
    story.deletion = deletion
    const request = { scheduleId: this.idOf(story), allowMissing: true }
    const told = await api.write('ScheduleService/DeleteSchedule', request)
    this.settle(deletion, told, `delete schedule ${this.idOf(story)}`)
    if (told.outcome === 'refused') story.deletion = undefined
    if (told.outcome === 'done') api.sim.history.wasDone('deleteSchedule')
  }

  /** Resumes all paused schedules when the client finishes, and deletes some at random. */
  async end(): Promise<void> {
    for (const story of this.own) {
      if (story.deletion !== undefined) continue
      const last = story.pauses.at(-1)
      // A resume that was given up during an outage may have left the schedule paused, too.
      const mayBePaused = last !== undefined && (last.type === 'pause' || last.outcome !== 'done')
      if (mayBePaused) await this.resume(story, { isFirm: true })
      // Delete buffering schedules more often, to test that their buffered runs end with them.
      const oneIn = story.overlap.startsWith('BUFFER') ? 2 : 8
      if (!hasUnknownChange(story) && this.api.prng.range(0, oneIn) === 0) await this.remove(story)
    }
  }
}
