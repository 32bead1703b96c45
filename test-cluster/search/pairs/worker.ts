// The simulated worker of the pairwise tests. It polls for tasks, renews its leases, and stops an
// attempt on request or at its deadline.

import { SchedulerError } from '#engine/kernel/errors'
import type { MessageOutputs } from '#proto'
import { isUnavailable, type VirtualCluster } from '#test-cluster/sim/virtual-cluster'
import type { Application } from './conduct.ts'
import { type Ending, toCaseSeconds } from './history.ts'
import { amounts } from './options.ts'
import { queueId, span } from './requests.ts'

export const leaseTtl = 8
export const heartbeatEvery = 2

export async function poll(cluster: VirtualCluster, application: Application): Promise<void> {
  const wanted = { workerId: 'w', queues: [queueId], maxTasks: 10, leaseTtl: span(leaseTtl) }
  const request = { ...wanted, wait: span(4) }
  for (;;) {
    while (application.isDeploying) await cluster.until(cluster.now + 0.5)
    const reply = await cluster.tryCall(
      'WorkerService/LeaseTasks',
      request,
      () => application.isDeploying,
    )
    if (reply instanceof SchedulerError) await cluster.until(cluster.now + 0.2)
    else
      for (const one of reply.assignments) void new AttemptRunner(cluster, application, one).run()
  }
}

class AttemptRunner {
  private readonly cluster: VirtualCluster
  private readonly application: Application
  private readonly assignment: MessageOutputs['WorkerAssignment']
  private readonly report: object

  constructor(cluster: VirtualCluster, application: Application, one: AttemptRunner['assignment']) {
    this.cluster = cluster
    this.application = application
    this.assignment = one
    this.report = { taskId: one.task?.taskId, leaseToken: one.attempt?.leaseToken }
  }

  async run(): Promise<void> {
    const { cluster, application, report } = this
    const { task, attempt } = this.assignment
    if (application.isDeploying)
      return void (await cluster.callWithRetries('WorkerService/ReleaseTask', { report }))
    const payload = Buffer.from(task?.payload ?? []).toString()
    const token = Number(attempt?.leaseToken)
    const work = application.begin({ taskId: task?.taskId ?? '', token, payload })
    const ended = Promise.withResolvers<Ending>()
    const end = (ending: Ending): void => void (work.end(ending) && ended.resolve(ending))
    application.interrupts.add(() => end('interrupted'))
    void cluster.until(cluster.now + work.seconds).then(() => end(work.answer))
    // The server ends the attempt, so the worker has nothing to report.
    void cluster.until(toCaseSeconds(attempt?.deadlineTime)).then(() => work.end('timeout'))
    const renewal = { isWanted: true }
    void this.renew(renewal, end)
    await this.reportOutcome(await ended.promise)
    renewal.isWanted = false
  }

  private async renew(renewal: { isWanted: boolean }, end: (ending: Ending) => void) {
    const { cluster, report } = this
    let renewed = cluster.now
    for (;;) {
      // If renewals fail, give up before the lease can pass to another worker.
      void cluster.until(renewed + 0.9 * leaseTtl).then(() => {
        if (cluster.now >= renewed + 0.89 * leaseTtl) end('lost')
      })
      await cluster.until(cluster.now + heartbeatEvery)
      if (!renewal.isWanted || cluster.now > renewed + leaseTtl) return
      const sent = cluster.now
      const reply = await cluster.tryCall('WorkerService/HeartbeatTask', { report })
      if (isUnavailable(reply)) continue
      if (reply instanceof SchedulerError || reply.cancelRequested) return end('cut')
      renewed = sent
    }
  }

  private reportOutcome(ending: Ending): Promise<unknown> | undefined {
    const { cluster, report } = this
    const asked = span(amounts.askedWait)
    if (ending === 'lost') return undefined
    if (ending === 'success')
      return cluster.callWithRetries('WorkerService/CompleteTask', { report })
    if (ending === 'snooze') {
      return cluster.callWithRetries('WorkerService/SnoozeTask', {
        report,
        snoozed: { delay: asked },
      })
    }
    const failed = {
      message: ending,
      errorType: ending,
      permanent: ending === 'refusal',
      retryAfter: ending === 'wait' ? asked : null,
      interrupted: ending === 'interrupted',
    }
    return cluster.callWithRetries('WorkerService/FailTask', { report, failed })
  }
}
