// Completes ids by listing them from the cluster. Errors stay silent, so that they never interrupt
// typing.

import type { MessageOutputs } from '#proto'
import { type ResourceName, resources } from '#proto/fields'
import type { RequestOf, SchedulerClient } from '#sdk'
import { openClient } from '../session/session.ts'
import type { Settings } from '../settings/settings.ts'
import { parseDuration } from '../input/times.ts'

export interface Candidate {
  readonly text: string
  /** Description, for shells that show one. */
  readonly about: string
}

export interface IdQuery {
  readonly typed: string
  /** Task states to include; empty for all. */
  readonly states: States
}

type States = NonNullable<NonNullable<RequestOf<'ListTasks'>['filter']>['states']>

/**
 * The timeout is short because the user is typing. An environment variable can raise it for a
 * distant cluster.
 */
const timeoutDefault = '700ms'
const timeoutVariable = 'SCHEDCTL_COMPLETION_TIMEOUT'
const idsMax = 200

interface Lookup extends IdQuery {
  readonly client: SchedulerClient
  readonly namespace: string
}

type Row = readonly [id: string | number, about: string]

const few = { pageSize: idsMax } as const
/** A stale read is good enough, and needs no leader. */
const stale = { ...few, consistency: 'READ_CONSISTENCY_STALE' } as const

const formatEnumName = (prefix: string, name: string): string =>
  name.replace(prefix, '').toLowerCase().replaceAll('_', ' ')

/** For each command group, the function that lists the ids of its resources. */
const lists = {
  async task({ client, namespace, typed: taskIdPrefix, states }) {
    const filter = { taskIdPrefix, states }
    const { tasks } = await client.call('ListTasks', { namespace, filter, ...stale })
    return tasks.map(({ taskId, state }) => [taskId, formatEnumName('TASK_STATE_', state)])
  },
  async dlq({ client, namespace, typed: taskIdPrefix }) {
    const request = { namespace, filter: { taskIdPrefix }, ...stale }
    const { deadLetters } = await client.call('ListDeadLetters', request)
    return deadLetters.map(({ task }) => [
      task?.taskId ?? '',
      formatEnumName('FAILURE_KIND_', task?.lastError?.kind ?? ''),
    ])
  },
  async job({ client, namespace }) {
    const { jobs } = await client.call('ListJobs', { namespace, ...few })
    return jobs.map(({ jobId, application }) => [jobId, application])
  },
  async schedule({ client, namespace, typed: scheduleIdPrefix }) {
    const request = { namespace, filter: { scheduleIdPrefix }, ...stale }
    const { schedules } = await client.call('ListSchedules', request)
    return schedules.map(({ scheduleId, state }) => [
      scheduleId,
      formatEnumName('SCHEDULE_STATE_', state),
    ])
  },
  async queue({ client, namespace, typed: queueIdPrefix }) {
    const request = { namespace, filter: { queueIdPrefix }, ...stale }
    const { queues } = await client.call('ListQueues', request)
    return queues.map(({ queueId, state }) => [queueId, formatEnumName('QUEUE_STATE_', state)])
  },
  calendar: listResources('Calendar', ({ description }) => description),
  connection: listResources('Connection', ({ kind }) => formatEnumName('CONNECTION_KIND_', kind)),
  channel: listResources('NotificationChannel', ({ kind }) => kind ?? ''),
  rule: listResources('NotificationRule', ({ description }) => description),
  secret: listResources('WebhookSecret', () => ''),
  credential: listResources('Credential', ({ description }) => description),
  ns: listResources('Namespace', ({ description }) => description),
  async op({ client, namespace }) {
    const { operations } = await client.call('ListOperations', { namespace, ...few })
    return operations.map(({ operationId, kind }) => [
      operationId,
      formatEnumName('OPERATION_KIND_', kind),
    ])
  },
  async key({ client }) {
    const { apiKeys } = await client.call('ListApiKeys', few)
    return apiKeys.map(({ apiKeyId, description }) => [apiKeyId, description])
  },
  async node({ client }) {
    const { nodes } = await client.call('ListNodes', few)
    return nodes.map(({ nodeId, zone, alive }) => [nodeId, alive ? zone : 'does not answer'])
  },
  async shard({ client }) {
    const { shards } = await client.call('ListShards', few)
    return shards.map(({ shardId, leaderNodeId }) => [shardId, `led by node ${leaderNodeId}`])
  },
} as const satisfies Readonly<Record<string, (lookup: Lookup) => Promise<Row[]>>>

export type LiveKind = keyof typeof lists

export const isLiveKind = (name: string): name is LiveKind => Object.hasOwn(lists, name)

/** Fetches ids from the cluster. Returns none if the call fails or times out. */
export async function fetchLiveIds(
  settings: Settings,
  kind: LiveKind,
  wanted: IdQuery,
): Promise<readonly Candidate[]> {
  let client: SchedulerClient | undefined
  try {
    const timeoutMs = parseDuration(process.env[timeoutVariable] || timeoutDefault, timeoutVariable)
    client = await openClient({ ...settings, timeoutMs })
    const rows: readonly Row[] = await lists[kind]({
      ...wanted,
      client,
      namespace: settings.namespace,
    })
    return rows.map(([id, about]) => ({ text: String(id), about }))
  } catch {
    return []
  } finally {
    client?.close()
  }
}

function listResources<Name extends ResourceName>(
  name: Name,
  describe: (resource: MessageOutputs[Name]) => string,
) {
  const { listField, idField } = resources[name]
  return async ({ client, namespace }: Lookup): Promise<Row[]> => {
    const page = await client.call<`List${ResourceName}s`>(`List${name}s`, { namespace, ...few })
    const all = Reflect.get(page, listField) as MessageOutputs[Name][]
    return all.map((one) => [Reflect.get(one, idField) as string, describe(one)])
  }
}
