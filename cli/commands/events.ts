// `schedctl events`, `watch` and `audit`: the event log, its live stream, and the audit log.

import { command, type Options } from '../session/command.ts'
import { UsageError } from '../process/failure.ts'
import { flags } from '../options/request-options.ts'
import type { Json } from '../output/output.ts'
import { auditKind, eventKind } from '../views/resource-kinds.ts'
import type { Session } from '../session/session.ts'
import { parseOptionalInteger, withoutUndefined } from '../input/values.ts'

const eventOptions = {
  '--type <types>': 'filter by types, for example task_failed,schedule_paused',
  '--task <id>': 'only events of this task',
  '--schedule <id>': 'only events of this schedule and its tasks',
  ...flags.limit('100'),
  '--resume <token>': 'when watching: continue after this token (from -o json)',
  '-A, --all-namespaces': 'include all namespaces and the cluster itself',
}

type EventOptions = Options<typeof eventOptions>

export const eventCommands = [
  command({
    usage: 'events',
    summary: 'list recent events, newest first',
    options: {
      '-w, --watch': 'stream new events until Ctrl-C or a given --limit',
      ...eventOptions,
    },
    async run(session, options) {
      if (options.watch) return await watch(session, options)
      await session.list(eventKind, 'ListEvents', 'events', {
        namespace: options.allNamespaces ? '-' : session.namespace,
        types: parseEventTypes(options).map(
          (type) => `EVENT_TYPE_${type}` as 'EVENT_TYPE_UNSPECIFIED',
        ),
        taskId: options.task ?? '',
        scheduleId: options.schedule ?? '',
      })
    },
  }),
  command({
    usage: 'watch',
    summary: 'stream new events; same as "events --watch"',
    options: eventOptions,
    examples: ['watch --type task_failed,queue_paused'],
    run: watch,
  }),
  command({
    usage: 'audit',
    summary: 'list the audit log, newest first',
    options: {
      '--actor <name>': 'filter by actor',
      '--method <name>': 'filter by method or its prefix: QueueService/Pause',
      '--resource <name>': 'filter by resource or its prefix: queues/mail',
      ...flags.limit('100'),
      '-A, --all-namespaces': 'include all namespaces and the cluster itself',
    },
    run: ({ list, namespace }, { actor = '', method = '', resource = '', allNamespaces }) =>
      list(auditKind, 'ListAuditEvents', 'auditEvents', {
        namespace: allNamespaces ? '' : namespace,
        actor,
        method: method === '' || method.startsWith('sched.') ? method : `sched.v1.${method}`,
        resource,
      }),
  }),
]

/** The event types that this version emits. */
export const eventTypes: readonly string[] = [
  ...['created', 'updated', 'claimed', 'started', 'retrying', 'completed', 'failed', 'cancelled'],
  ...['expired', 'skipped', 'redriven', 'overdue'],
]
  .map((name) => `task_${name}`)
  .concat(['lease_lost'])
  .concat(
    ['created', 'updated', 'paused', 'resumed', 'completed', 'deleted'].map(
      (name) => `schedule_${name}`,
    ),
  )
  .concat([
    'queue_paused',
    'queue_resumed',
    'dead_letters_full',
    'target_disabled',
    'forecast_late',
  ])
  .concat(['leader_changed', 'node_up', 'node_down', 'clock_skew'])
  .concat(['cluster_paused', 'cluster_resumed', 'backup_completed', 'backup_failed'])

function parseEventTypes({ type = '' }: EventOptions): string[] {
  const names = type
    .split(',')
    .map((one) => one.trim().toLowerCase().replace('event_type_', ''))
    .filter(Boolean)
  for (const name of names) {
    if (eventTypes.includes(name)) continue
    throw new UsageError(
      `--type: "${name}" is not an event`,
      `the events are ${eventTypes.join(', ')}`,
      'name some of them, separated by commas',
    )
  }
  return names.map((name) => name.toUpperCase())
}

async function watch(session: Session, options: EventOptions): Promise<void> {
  try {
    await printStream(session, options)
  } catch (error) {
    // Ctrl-C is the normal end of a watch.
    if (!session.signal.aborted) throw error
  }
}

async function printStream(session: Session, options: EventOptions): Promise<void> {
  const isLimited = session.parsed.getOptionValueSource('limit') !== 'default'
  const max =
    (isLimited && parseOptionalInteger(options.limit, '--limit')) || Number.POSITIVE_INFINITY
  const watched = (await session.connect()).watchEvents({
    namespace: options.allNamespaces ? '-' : session.namespace,
    types: parseEventTypes(options),
    signal: session.signal,
    ...withoutUndefined({ resumeToken: options.resume }),
  })
  let count = 0
  let widths: number[] = []
  for await (const { events, resumeToken } of watched) {
    const wanted = events
      .filter(({ taskId }) => options.task === undefined || taskId === options.task)
      .filter(({ scheduleId }) => options.schedule === undefined || scheduleId === options.schedule)
      .slice(0, max - count)
    const items = wanted.map(
      ({ at, type, taskState, task: _task, attempt, ...event }): Json => ({
        ...Object.fromEntries(Object.entries(event).filter(([, value]) => value !== '')),
        type: `EVENT_TYPE_${type}`,
        time: at?.toISOString(),
        ...(taskState === undefined ? {} : { taskState: `TASK_STATE_${taskState}` }),
        ...(attempt === undefined ? {} : { attempt: { attemptNumber: attempt.attemptNumber } }),
        resumeToken,
      }),
    )
    widths = await session.out.printStreamPart(eventKind, items, widths)
    count += items.length
    if (count >= max) return
  }
}
