// Carries out the event in the middle of a pairwise test case, such as an outage, a pause or an
// update.

import { defined } from '#base/assert'
import { SchedulerError } from '#engine/kernel/errors'
import type { VirtualMachine } from '#test-cluster/sim/virtual-machine'
import type { VirtualCluster } from '#test-cluster/sim/virtual-cluster'
import type { Application } from './conduct.ts'
import type { Span } from './history.ts'
import { type Case, timetable } from './options.ts'
import type { Receiver } from './receiver.ts'
import { toPayload, queueId, scheduleId } from './requests.ts'

interface EventContext {
  readonly c: Case
  readonly cluster: VirtualCluster
  readonly application: Application
  readonly receivers: readonly Receiver[]
  readonly taskIds: readonly string[]
}

export async function runEvent(context: EventContext): Promise<Span> {
  const { cluster } = context
  const end = await begin(context)
  const from = cluster.now
  if (end === undefined) return { from, until: from }
  await end()
  return { from, until: cluster.now }
}

/** Starts the event. If it has a duration, returns a function that ends it. */
async function begin(context: EventContext): Promise<(() => Promise<unknown>) | undefined> {
  const { c, cluster, application } = context
  const later = (act: () => unknown) => () => cluster.until(timetable.eventUntil).then(act)
  const awaitAvailable = (): Promise<unknown> => cluster.call('TaskService/ListTasks', {})
  const leader = defined(cluster.machines.find(leads), 'the shard has a leader')
  const startAgain = (): Promise<unknown> => {
    leader.start()
    return awaitAvailable()
  }
  switch (c.event) {
    case 'none':
      return undefined
    case 'outage':
    case 'failover':
      context.receivers.find((one) => one.clock === leader.process?.executorClock)?.die()
      leader.end('lost power')
      return c.event === 'outage' ? later(startAgain) : awaitAvailable
    case 'restart':
      return () => defined(leader.process, 'it runs').stop().then(startAgain)
    case 'deploy':
      application.beginDeployment()
      return later(() => (application.isDeploying = false))
    case 'queue pause':
      await cluster.call('QueueService/PauseQueue', { queueId })
      return later(() => cluster.call('QueueService/ResumeQueue', { queueId }))
    case 'update':
      await update(context)
      return undefined
    case 'cancel':
      await cancel(context)
      return undefined
    default:
      await cluster.call('ScheduleService/PauseSchedule', { scheduleId })
      return later(async () => {
        if (c.event.includes('update')) await update(context)
        const catchUp = c.event.includes('catch up')
        await cluster.call('ScheduleService/ResumeSchedule', { scheduleId, catchUp })
      })
  }
}

function leads({ process }: VirtualMachine): boolean {
  const shards = [...(process?.node?.shards.shards.values() ?? [])]
  return shards.some(({ local }) => local.handle.isLeader)
}

async function update({ c, cluster, taskIds }: EventContext): Promise<void> {
  const payload = toPayload('updated')
  for (const taskId of taskIds) {
    const request = { task: { taskId, payload }, updateMask: { paths: ['payload'] } }
    throwUnlessTaskEnded(await cluster.callWithRetries('TaskService/UpdateTask', request))
  }
  if (c.subject === 'tasks') return
  await cluster.call('ScheduleService/UpdateSchedule', {
    schedule: { scheduleId, taskTemplate: { payload } },
    updateMask: { paths: ['task_template.payload'] },
    updatePendingTasks: true,
  })
}

async function cancel({ c, cluster, taskIds }: EventContext): Promise<void> {
  for (const taskId of taskIds) {
    throwUnlessTaskEnded(await cluster.callWithRetries('TaskService/CancelTask', { taskId }))
  }
  if (c.subject === 'tasks') return
  await cluster.call('ScheduleService/DeleteSchedule', { scheduleId, cancelTasks: true })
}

function throwUnlessTaskEnded(reply: object): void {
  if (reply instanceof SchedulerError && reply.code !== 'TASK_ENDED') throw reply
}
