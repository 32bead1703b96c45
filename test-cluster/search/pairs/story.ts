// Runs one pairwise test case on its own simulated cluster. It creates the tasks or the schedule,
// triggers the case's event, and collects the history that the checks in promises/ examine.

import { warningsOf } from '#engine/api/request/warnings'
import { SchedulerError } from '#engine/kernel/errors'
import type { MessageOutputs } from '#proto'
import { VirtualCluster } from '#test-cluster/sim/virtual-cluster'
import { Application } from './conduct.ts'
import { runEvent } from './events.ts'
import { stripEnumPrefix, type History, type Run, toCaseSeconds } from './history.ts'
import { amounts, type Case, type TaskCase, timetable } from './options.ts'
import { Receiver } from './receiver.ts'
import { toPayload, queueId, buildQueue, scheduleId, buildSchedule, buildTask } from './requests.ts'
import { poll } from './worker.ts'

type Task = MessageOutputs['Task']

const pollEvery = 10
/** Short retention lasts a little over a minute. After this many seconds, records must be gone. */
const retentionWait = 85

/** Runs a case. Rejects if a node fails, or if a call that must succeed is refused. */
export async function play(c: Case, shards = 1): Promise<History> {
  const scenario = new Scenario(c, shards)
  await scenario.cluster.runScript(() => scenario.run())
  const [violation] = scenario.cluster.violations
  if (violation !== undefined) throw new Error(violation)
  return scenario.history()
}

class Scenario {
  readonly cluster: VirtualCluster
  private readonly c: Case
  private readonly application: Application
  private readonly receivers: Receiver[] = []
  /** The due time of each acknowledged task. */
  private readonly dues = new Map<string, number>()
  private readonly records = new Map<string, Task>()
  private readonly overdue = new Set<number>()
  private readonly warnings = new Set<string>()
  private readonly replies: Record<string, string> = {}
  private kept: readonly Task[] = []
  private event = { from: Infinity, until: Infinity }
  private queueState = ''
  private scheduleState = ''

  constructor(c: Case, shards: number) {
    this.c = c
    this.application = new Application(c, () => this.cluster.now)
    this.cluster = new VirtualCluster(
      c.event === 'failover' ? 3 : 1,
      (clock) => {
        const receiver = new Receiver(this.application, clock)
        this.receivers.push(receiver)
        return receiver
      },
      shards,
    )
  }

  async run(): Promise<void> {
    const { c, cluster, application, receivers } = this
    this.recordReply(
      'queue',
      await cluster.call('QueueService/CreateQueue', { queue: buildQueue(c) }),
    )
    if (c.target === 'worker') void poll(cluster, application)
    await cluster.until(timetable.created)
    if (c.subject === 'tasks') await this.createTasks(c)
    else {
      // Only a schedule that was accepted before may have a window beyond its start deadline.
      const hasRunBefore = c.catchup === 'ALL' && c.startDeadline > 0 && c.window > 0
      const request = { schedule: buildSchedule(c), hasRunBefore }
      this.recordReply('schedule', await cluster.call('ScheduleService/CreateSchedule', request))
    }
    await cluster.until(timetable.eventFrom - 0.5)
    await this.pollTasks()
    await cluster.until(timetable.eventFrom)
    const taskIds = [...this.dues.keys()]
    this.event = await runEvent({ c, cluster, application, receivers, taskIds })
    await this.pollTasks()
    await this.pollUntil(timetable.resumed)
    await this.resume()
    await this.awaitEnd()
  }

  private async createTasks(c: TaskCase): Promise<void> {
    const { cluster } = this
    const dues: readonly number[] = timetable.tasksDue
    const tasks = dues.map((due, at) => buildTask(c, at, due, timetable.created))
    if (c.creation === 'singly') {
      for (const [at, task] of tasks.entries()) {
        const late = c.time === 'delay' ? cluster.now - timetable.created : 0
        const reply = await cluster.callWithRetries('TaskService/CreateTask', { task })
        if (this.recordReply(`task ${at}`, reply)) this.acknowledge(reply.task?.taskId, at, late)
      }
    } else if (!(await this.createBatch('batch', tasks))) {
      await this.createBatch('smaller batch', tasks.slice(0, c.maxTasks))
    }
    if (c.dedupe === 'none') return
    await cluster.until(timetable.duplicated)
    const again = buildTask(c, amounts.dedupedTask, amounts.duplicateDue, timetable.duplicated)
    const task = { ...again, payload: toPayload('duplicate') }
    this.recordReply('duplicate', await cluster.callWithRetries('TaskService/CreateTask', { task }))
  }

  private async createBatch(name: string, tasks: readonly object[]): Promise<boolean> {
    const reply = await this.cluster.callWithRetries('TaskService/BatchCreateTasks', { tasks })
    if (!this.recordReply(name, reply)) return false
    for (const [at, { taskId }] of reply.results.entries()) this.acknowledge(taskId, at, 0)
    return true
  }

  private acknowledge(taskId: string | undefined, position: number, late: number): void {
    this.dues.set(taskId ?? '', (timetable.tasksDue[position] ?? 0) + late)
  }

  private recordReply<R extends object>(name: string, reply: R | SchedulerError): reply is R {
    if (reply instanceof SchedulerError) {
      this.replies[name] = reply.code
      return false
    }
    this.replies[name] = 'existing' in reply && reply.existing === true ? 'existing' : 'done'
    for (const { code, field } of warningsOf(reply)) this.warnings.add(`${code} ${field}`)
    return true
  }

  private async pollUntil(seconds: number): Promise<void> {
    do {
      await this.cluster.until(Math.min(seconds, this.cluster.now + 3 * pollEvery))
      await this.pollTasks()
    } while (this.cluster.now < seconds)
  }

  private async pollTasks(): Promise<void> {
    const { cluster } = this
    this.kept = (await cluster.call('TaskService/ListTasks', { pageSize: 1_000 })).tasks
    for (const task of this.kept) this.records.set(task.taskId, task)
    if (this.c.overdueAfter === 0) return
    const types = ['EVENT_TYPE_TASK_OVERDUE']
    const { events } = await cluster.call('EventService/ListEvents', { types })
    for (const { time } of events) this.overdue.add(toCaseSeconds(time))
  }

  /** Acts as an operator who resumes a queue that paused because its dead letters were full. */
  private async resume(): Promise<void> {
    const { c, cluster } = this
    const name = { queueId, view: 'VIEW_BASIC' }
    this.queueState = stripEnumPrefix(
      (await cluster.call('QueueService/GetQueue', name)).queue?.state,
    )
    if (c.deadLetters === 'STOP_DISPATCH') {
      const updateMask = { paths: ['dead_letter_policy'] }
      await cluster.call('QueueService/UpdateQueue', { queue: name, updateMask })
      await cluster.call('QueueService/ResumeQueue', name)
    }
  }

  private async awaitEnd(): Promise<void> {
    const { c, cluster } = this
    const isOpen = (): boolean => this.kept.some(({ endTime }) => !endTime)
    // A paused schedule ends only when it is resumed, which may be long after its last run.
    let resumedAt = 0
    for (let isAtRest = false; !isAtRest && cluster.now < timetable.latest;) {
      const read = await cluster.callWithRetries('ScheduleService/GetSchedule', { scheduleId })
      const { state, stats } = (read instanceof SchedulerError ? null : read.schedule) ?? {}
      const hasMore = stripEnumPrefix(state) === 'PAUSED' || (stats?.bufferedCount ?? 0) > 0
      if (hasMore) {
        await cluster.call('ScheduleService/ResumeSchedule', { scheduleId })
        resumedAt = cluster.now
      }
      // A run that ends during this wait may pause the schedule, so its state is read once more.
      const wasOpen = isOpen()
      await this.pollUntil(cluster.now + (wasOpen ? pollEvery : 1))
      isAtRest = !wasOpen && !isOpen() && !hasMore
    }
    const ends = [...this.records.values()].map(({ endTime }) => toCaseSeconds(endTime))
    const lastEnd = Math.min(Math.max(resumedAt, ...ends), cluster.now)
    const isBounded = c.retention !== 'default' || c.deadLetters !== 'default'
    await this.pollUntil(lastEnd + (isBounded ? retentionWait : pollEvery))
    const read = await cluster.callWithRetries('ScheduleService/GetSchedule', { scheduleId })
    this.scheduleState =
      read instanceof SchedulerError ? read.code : stripEnumPrefix(read.schedule?.state)
  }

  history(): History {
    const { c, event, replies, queueState, scheduleState } = this
    const found = [...this.records.values()].filter(
      ({ triggerSource }) => triggerSource !== 'TRIGGER_SOURCE_CALLBACK',
    )
    const sorted = found.toSorted(
      (a, b) => toCaseSeconds(a.nominalTime) - toCaseSeconds(b.nominalTime),
    )
    const { deliveries } = this.application
    const seen = [...sorted, ...deliveries].map(({ taskId }) => taskId)
    const runs = [...new Set([...this.dues.keys(), ...seen])].map((id) => this.buildRun(id))
    return {
      c,
      runs,
      deliveries,
      callbacks: [...this.application.callbacks.values()],
      keptCount: this.kept.length,
      event,
      end: this.cluster.now,
      warnings: [...this.warnings],
      replies,
      overdue: [...this.overdue],
      queueState,
      scheduleState,
    }
  }

  private buildRun(taskId: string): Run {
    const record = this.records.get(taskId)
    const state = stripEnumPrefix(record?.state)
    const deliveries = this.application.deliveries.filter((one) => one.taskId === taskId)
    // Deleting a schedule cancels only its dead letters by request. They gave up their slots when
    // they failed, but their records now show the time of the cancel.
    const hadFailed = record?.scheduleId && record.endReason === 'END_REASON_CANCELLED_BY_REQUEST'
    const failedAt = hadFailed ? deliveries.at(-1)?.until : undefined
    const until = failedAt ?? toCaseSeconds(record?.endTime)
    return {
      taskId,
      record,
      state,
      due: this.dues.get(taskId) ?? toCaseSeconds(record?.nominalTime),
      reason: stripEnumPrefix(state === 'SKIPPED' ? record?.skipReason : record?.endReason),
      life: { from: toCaseSeconds(record?.createTime), until },
      deliveries,
      isKept: this.kept.some((one) => one.taskId === taskId),
    }
  }
}
