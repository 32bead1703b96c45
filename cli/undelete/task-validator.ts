// Asks the running cluster whether it would accept a task of a past moment. The task was valid
// then, so what can have changed is the queue, the secrets and the connections that it names. Tasks
// that name the same ones share one call.

import type { Task } from '#proto'
import { catchRefusal, type NamespaceCalls, Refusal } from './undelete-run.ts'

export class TaskValidator {
  private readonly session: NamespaceCalls
  private readonly known = new Map<string, Refusal | undefined>()

  constructor(session: NamespaceCalls) {
    this.session = session
  }

  async check(task: Task): Promise<Refusal | undefined> {
    const targets = [task, ...(task.callbacks ?? [])].map(({ target }) => [
      target?.webhook?.credential,
      target?.webhook?.signingSecret,
      target?.queue?.connection,
    ])
    const references = JSON.stringify([task.queue, targets])
    if (!this.known.has(references)) this.known.set(references, await this.ask(task))
    return this.known.get(references)
  }

  private async ask(task: Task): Promise<Refusal | undefined> {
    const queue = await chooseQueueToValidate(this.session, task.queue ?? '')
    // The id is left out, because it is valid only together with the task's own queue and keys.
    const request = { task: { ...task, taskId: '', queue }, validateOnly: true }
    const answer = await catchRefusal(this.session.call('CreateTask', request))
    return answer instanceof Refusal ? answer : undefined
  }
}

/**
 * Where a namespace creates queues on use, even a validation creates a missing one. A dry run must
 * change nothing, so it validates against the default queue then.
 */
export async function chooseQueueToValidate(
  session: NamespaceCalls,
  queueId: string,
): Promise<string> {
  const { call, namespace } = session
  if (queueId === '') return ''
  const queue = await catchRefusal(call('GetQueue', { namespace, queueId }))
  if (!(queue instanceof Refusal)) return queueId
  const found = await catchRefusal(call('GetNamespace', { namespace }))
  return !(found instanceof Refusal) && found.namespace?.createQueuesOnUse ? '' : queueId
}
