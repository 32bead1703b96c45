// Finds the queues in which a job can have tasks and schedules. They stay behind when a deploy
// moves the job, so a client's own code does not know all of these queues. Clients cancel and
// delete what they find there, so a queue is left out if it may hold another application's job of
// the same name.

import { listDeclarations, outlineOf } from '#engine/catalog/declaration-record'
import { applicationLabel } from '#engine/catalog/job-record'
import type { ResourceContext } from '../request/context.ts'
import type { RequestOf } from '../request/methods.ts'

export function findJobQueues(
  { store, view }: Pick<ResourceContext, 'store' | 'view'>,
  { namespace, jobId, application, queue }: RequestOf<'GetJobQueues'>,
): string[] {
  const existing = view.queues(namespace).map(({ message }) => message)
  const jobs = view
    .jobs(namespace)
    .flatMap(({ message }) => (message.jobId === jobId ? [message] : []))
  // A job can be in any queue that its application has created, and in any other, such as
  // `default`, that a stored revision has given it. Its workers serve the same queues (JOB-6).
  const listQueues = (name: string): string[] => {
    const homes = [
      ...listDeclarations(store.table, namespace, name).map((one) =>
        outlineOf(one).jobs.get(jobId),
      ),
      ...jobs.filter((job) => job.application === name),
    ].map((job) => job?.queue)
    return existing
      .filter(({ queueId, labels }) => labels[applicationLabel] === name || homes.includes(queueId))
      .map(({ queueId }) => queueId)
  }
  const declarers = jobs.map((job) => job.application)
  const [owner, ...rivals] = application
    ? [application]
    : declarers.filter((name) => queue === '' || listQueues(name).includes(queue))
  if (owner === undefined || rivals.length > 0) return []
  const foreign = new Set(declarers.filter((name) => name !== owner).flatMap(listQueues))
  return listQueues(owner).filter((one) => !foreign.has(one))
}
