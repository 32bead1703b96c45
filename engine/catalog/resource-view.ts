// Decodes the queues, namespaces, calendars, connections and jobs in this node's copy of the
// replicated resource table. It adds the default namespace and default queues, which exist
// implicitly without a record.

import { memoized } from '#engine/kernel/caches'
import { defaultNamespace, defaultQueue } from '#engine/kernel/default-names'
import { joinKey, keyPrefix } from '#machine'
import { apiCodec, type MessageName, type MessageOutputs } from '#proto'
import { decodeJob, type JobMessage, type StoredJob } from './job-record.ts'
import type { ResourceReader } from './resource-store.ts'
import type { ResourceRecord } from './resource-table.ts'

export type QueueMessage = MessageOutputs['Queue']
export type NamespaceMessage = MessageOutputs['Namespace']
export type CalendarMessage = MessageOutputs['Calendar']
export type ConnectionMessage = MessageOutputs['Connection']

const nothing = new Uint8Array(0)

/** A message with the record that it was decoded from. An implicit resource has no record. */
export interface Resource<Message> {
  readonly record: ResourceRecord | undefined
  readonly message: Message
}

/** Creates a decoder that caches its result for each record. */
function createDecoder<Name extends MessageName>(
  name: Name,
): (record: ResourceRecord) => Resource<MessageOutputs[Name]> {
  return memoized((record) => ({ record, message: apiCodec(name).decode(record.value) }))
}

const decodeQueue = createDecoder('Queue')
const decodeNamespace = createDecoder('Namespace')
const decodeCalendar = createDecoder('Calendar')
const decodeConnection = createDecoder('Connection')

const implicitNamespace: Resource<NamespaceMessage> = {
  record: undefined,
  message: { ...apiCodec('Namespace').decode(nothing), namespace: defaultNamespace },
}

interface QueueLookup {
  readonly table: ResourceReader
  readonly generation: number
  readonly namespace: string
  readonly id: string
  readonly found: Resource<QueueMessage> | undefined
}

interface JobIndex {
  readonly table: ResourceReader
  readonly generation: number
  readonly byName: ReadonlyMap<string, readonly JobMessage[]>
}

const noJobs: readonly JobMessage[] = []

export class ResourceView {
  readonly #source: { readonly table: ResourceReader }
  /** Caches the implicit default queue of each existing namespace. */
  readonly #implicitQueues = new Map<string, Resource<QueueMessage>>()
  /**
   * Caches the last lookup. Creating a task needs its queue five times, and often so does the next.
   */
  #lastQueue: QueueLookup | undefined
  #jobIndex: JobIndex | undefined

  /** `table` is read on each use, because installing a snapshot replaces it. */
  constructor(source: { readonly table: ResourceReader }) {
    this.#source = source
  }

  /** A counter that increases with every change of any resource. */
  get generation(): number {
    return this.#source.table.generation
  }

  /** Finds a queue. Every namespace has the queue `default`, whether it was created or not. */
  queue(namespace: string, id: string): Resource<QueueMessage> | undefined {
    const { table } = this.#source
    const { generation } = table
    const last = this.#lastQueue
    const isCurrent = last?.table === table && last.generation === generation
    if (isCurrent && last.id === id && last.namespace === namespace) return last.found
    const found = this.#findQueue(namespace, id)
    this.#lastQueue = { table, generation, namespace, id, found }
    return found
  }

  #findQueue(namespace: string, id: string): Resource<QueueMessage> | undefined {
    const record = this.#source.table.get('queue', joinKey(namespace, id))
    if (record !== undefined) return decodeQueue(record)
    return id === defaultQueue ? this.#implicitQueue(namespace) : undefined
  }

  /** Finds a namespace. The namespace `default` always exists. */
  namespace(id: string): Resource<NamespaceMessage> | undefined {
    const record = this.#source.table.get('namespace', id)
    if (record !== undefined) return decodeNamespace(record)
    return id === defaultNamespace ? implicitNamespace : undefined
  }

  calendar(namespace: string, id: string): Resource<CalendarMessage> | undefined {
    const record = this.#source.table.get('calendar', joinKey(namespace, id))
    return record && decodeCalendar(record)
  }

  connection(namespace: string, id: string): Resource<ConnectionMessage> | undefined {
    const record = this.#source.table.get('connection', joinKey(namespace, id))
    return record && decodeConnection(record)
  }

  connections(namespace: string): Resource<ConnectionMessage>[] {
    return this.#source.table.list('connection', keyPrefix(namespace)).map(decodeConnection)
  }

  /** Lists a namespace's jobs, including those that are marked as removed. */
  jobs(namespace: string): StoredJob[] {
    return this.#source.table.list('job', keyPrefix(namespace)).map(decodeJob)
  }

  /** Finds the declared jobs with this name. There is one for each application that has it. */
  jobsNamed(namespace: string, id: string): readonly JobMessage[] {
    const { table } = this.#source
    if (table.countOf('job') === 0) return noJobs
    const { generation } = table
    if (this.#jobIndex?.table !== table || this.#jobIndex.generation !== generation) {
      const stored = table.list('job').map((record) => decodeJob(record).message)
      const declared = stored.filter(({ removed }) => !removed)
      const byName = Map.groupBy(declared, (job) => joinKey(job.namespace, job.jobId))
      this.#jobIndex = { table, generation, byName }
    }
    return this.#jobIndex.byName.get(joinKey(namespace, id)) ?? noJobs
  }

  queues(namespace: string): Resource<QueueMessage>[] {
    const all = this.#source.table.list('queue', keyPrefix(namespace)).map(decodeQueue)
    if (all.some(({ message }) => message.queueId === defaultQueue)) return all
    all.push(this.#implicitQueue(namespace))
    return all.sort((a, b) => (a.message.queueId < b.message.queueId ? -1 : 1))
  }

  /** Lists the queues of all namespaces, without the implicit ones. */
  storedQueues(): Resource<QueueMessage>[] {
    return this.#source.table.list('queue').map(decodeQueue)
  }

  calendars(namespace: string): Resource<CalendarMessage>[] {
    return this.#source.table.list('calendar', keyPrefix(namespace)).map(decodeCalendar)
  }

  /** Lists the calendars of all namespaces. */
  everyCalendar(): Resource<CalendarMessage>[] {
    return this.#source.table.list('calendar').map(decodeCalendar)
  }

  namespaces(): Resource<NamespaceMessage>[] {
    const all = this.#source.table.list('namespace').map(decodeNamespace)
    if (all.some(({ message }) => message.namespace === defaultNamespace)) return all
    all.push(implicitNamespace)
    return all.sort((a, b) => (a.message.namespace < b.message.namespace ? -1 : 1))
  }

  /**
   * Returns a namespace's implicit default queue. It is cached, since every task needs its queue.
   */
  #implicitQueue(namespace: string): Resource<QueueMessage> {
    const known = this.#implicitQueues.get(namespace)
    if (known !== undefined) return known
    const message = { ...apiCodec('Queue').decode(nothing), namespace, queueId: defaultQueue }
    const resource = { record: undefined, message }
    if (this.namespace(namespace) !== undefined) this.#implicitQueues.set(namespace, resource)
    return resource
  }
}
