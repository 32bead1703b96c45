// `schedctl worker …`: list and exec.

import { command, repeatable } from '../session/command.ts'
import { list, map, text } from '../views/task-kinds.ts'
import type { MessageKind } from '../output/output.ts'
import { parseOptionalDuration } from '../input/times.ts'
import { parseOptionalInteger } from '../input/values.ts'
import { UsageError } from '../process/failure.ts'

export const workerCommands = [
  command({
    usage: 'list',
    summary: 'list connected workers and their attempts in flight',
    options: {
      '--queue <queue>': repeatable('only workers that pull from this queue'),
      '--selector <selector>': 'filter by labels, as in "task list"',
    },
    examples: ['worker list --queue mail -o wide'],
    run: ({ list, namespace }, { queue: queues = [], selector: labelSelector = '' }) =>
      list(workerKind, 'ListWorkers', 'workers', { namespace, queues, labelSelector }),
  }),
  command({
    usage: 'exec',
    summary: 'run commands on this machine for tasks, until stopped',
    options: {
      '--queue <queue>': repeatable(
        'queue to pull from (default: crontab with --crontab, else default)',
      ),
      '--crontab <file>': 'allow the lines of this crontab, as "import crontab" names them',
      '--system': 'crontab lines have a user field (default for /etc/crontab and /etc/cron.d)',
      '--no-system': 'crontab lines have no user field, even if they seem to',
      '--container': 'take "%" literally, and inherit the environment and working directory',
      '--command <name=command>': repeatable('allow this command; the payload is its input'),
      '--concurrency <count>': 'commands at the same time (default: 100)',
      '--stop-timeout <duration>': 'how long commands may still run after SIGTERM (default: 30s)',
      '--idle-timeout <duration>': 'exit with 0 after this long without a task (default: never)',
    },
    examples: [
      'worker exec --crontab jobs.cron',
      "worker exec --command 'backup=/opt/backup --all'",
    ],
    notes:
      'A task only names one of these commands. Whoever may create tasks in the queue can start\n' +
      'them at any time and read their output, but cannot run anything else.',
    async run(session, options) {
      const { runExecWorker } = await import('../exec/exec-worker.ts')
      const stopTimeoutMs = parseOptionalDuration(options.stopTimeout, '--stop-timeout') ?? 30_000
      const idleTimeoutMs = parseOptionalDuration(options.idleTimeout, '--idle-timeout')
      if (idleTimeoutMs !== undefined && (idleTimeoutMs < 1_000 || idleTimeoutMs > 86_400_000))
        throw new UsageError('--idle-timeout', 'is out of range', 'give 1s to 24h')
      await runExecWorker(session, {
        ...options,
        idleTimeoutMs,
        queues: options.queue ?? [options.crontab === undefined ? 'default' : 'crontab'],
        concurrency:
          parseOptionalInteger(options.concurrency, '--concurrency', { min: 1, max: 10_000 }) ??
          100,
        // Cap the timeout at a day. No attempt lasts longer, and a timer of many days would
        // overflow and fire at once.
        stopTimeoutMs: Math.min(stopTimeoutMs, 86_400_000),
      })
    },
  }),
]

const joinWithCommas = (value: unknown): string => list(value).map(text).join(',')

const workerKind: MessageKind = {
  message: 'Worker',
  name: 'worker',
  plural: 'workers',
  idField: 'workerId',
  columns: [
    { header: 'ID', cell: (worker) => text(worker['workerId']) },
    { header: 'QUEUES', cell: (worker) => joinWithCommas(worker['queues']) },
    { header: 'HANDLERS', cell: (worker) => joinWithCommas(worker['handlers']) || 'all' },
    { header: 'IN FLIGHT', cell: (worker) => text(worker['inFlightCount'] ?? 0) },
    {
      header: 'CAPACITY',
      cell: (worker) => (worker['polls'] === true ? 'polls' : text(worker['capacity'] ?? 0)),
    },
    { header: 'STUCK', cell: (worker) => text(worker['overdueCount'] ?? '') },
    { header: 'DRAINING', cell: (worker) => (worker['draining'] === true ? 'yes' : '') },
    { header: 'SEEN', cell: (worker, show) => show.time(worker['lastSeenTime']) },
    { header: 'NODE', wide: true, cell: (worker) => text(worker['nodeId']) },
    { header: 'ADDRESS', wide: true, cell: (worker) => text(worker['address']) },
    { header: 'VERSION', wide: true, cell: (worker) => text(worker['clientVersion']) },
    { header: 'LABELS', wide: true, cell: (worker) => map(worker['labels']) },
  ],
}
