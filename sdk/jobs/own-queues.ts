// Lets a producer create a queue of its application that the cluster still lacks. In a deploy,
// the web server of a new version often starts before the worker that declares its new queue. The
// producer does not declare the whole application, since that would also change and remove things.

import { SchedulerError } from '../base/errors.ts'
import type { Calls } from '../calls/calls.ts'
import type { BatchResult } from '../calls/client-types.ts'
import type { SchedulerClient } from '../client.ts'
import type { QueueSettings, TaskInput } from '../generated/types.ts'
import { GroupClient } from '../tasks/group-client.ts'

export interface QueueOwner {
  readonly name: string
  readonly client: SchedulerClient
  readonly queueNames: readonly string[]
}

/** Lists the queues in the application's code, and those that other revisions gave the job. */
export async function listJobQueues(
  { name, client, queueNames }: QueueOwner,
  jobId: string,
): Promise<readonly string[]> {
  const request = { namespace: client.calls.namespace, jobId, application: name }
  return [...new Set([...queueNames, ...(await client.call('GetJobQueues', request)).queues])]
}

export class OwnQueues {
  readonly #owner: QueueOwner
  readonly #settings: ReadonlyMap<string, QueueSettings>
  /** Calls that were refused together share one creation, and are repeated in their order. */
  readonly #creations = new Map<string, Promise<unknown>>()

  constructor(owner: QueueOwner, settings: Readonly<Record<string, QueueSettings>>) {
    this.#owner = owner
    this.#settings = new Map(Object.entries(settings))
  }

  /** Makes a call. If it is refused for lack of own queues, creates them and repeats the call. */
  async send<T>(call: () => Promise<T>, tried: readonly string[] = []): Promise<T> {
    try {
      return await call()
    } catch (error) {
      const missing = this.#findMissing(error).filter((queue) => !tried.includes(queue))
      if (missing.length === 0) throw error
      await Promise.all(missing.map((queue) => this.#create(queue)))
      return await this.send(call, [...tried, ...missing])
    }
  }

  /** Does the same for a batch, of which it repeats only the tasks that lacked their queue. */
  async sendBatch(tasks: readonly TaskInput[]): Promise<BatchResult[]> {
    const { client } = this.#owner
    const results = await client.batchCreateTasks(tasks)
    if (!results.some(({ error }) => error)) return results
    const missing = results.map(({ error }) => this.#findMissing(error)[0])
    const refused = tasks.filter((_, at) => missing[at])
    if (refused.length === 0) return results
    await Promise.all(missing.flatMap((queue) => (queue ? this.#create(queue) : [])))
    const again = (await client.batchCreateTasks(refused)).values()
    return results.map((result, at) => (missing[at] ? (again.next().value as BatchResult) : result))
  }

  /** A group's members can be read only once, so this client repeats each call by itself. */
  createGroupClient(): GroupClient {
    const plain = this.#owner.client.calls
    const calls = Object.create(plain) as Calls
    calls.call = (name, request, options) => this.send(() => plain.call(name, request, options))
    return new GroupClient(calls)
  }

  #findMissing(error: unknown): string[] {
    if (!(error instanceof SchedulerError)) return []
    return listMissingQueues(error).filter((queue) => this.#owner.queueNames.includes(queue))
  }

  #create(queueId: string): Promise<unknown> {
    const running = this.#creations.get(queueId)
    if (running !== undefined) return running
    const { name, client } = this.#owner
    const settings = this.#settings.get(queueId)
    // The labels let the application's next declaration update or remove the queue.
    const labels = { ...settings?.labels, 'schedd/application': name, 'schedd/declared': 'early' }
    // Another process may have been faster, or this key may not create queues. In both cases the
    // repeated call gives the answer that its caller needs.
    const forget = (): boolean => this.#creations.delete(queueId)
    const creation = client.queues.create({ ...settings, queueId, labels }).then(forget, forget)
    this.#creations.set(queueId, creation)
    return creation
  }
}

function listMissingQueues({ violations, metadata }: SchedulerError): string[] {
  if (violations.some(({ reason }) => reason === 'QUEUE_NOT_FOUND')) {
    return metadata['missing_queues']?.split(',') ?? []
  }
  // A server of 0.12.0 sends no reason, and names the queue only in its words.
  return violations.flatMap(
    ({ description }) => /^there is no queue (\S+) in /.exec(description)?.[1] ?? [],
  )
}
