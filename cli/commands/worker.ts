// `schedctl worker …`: list.

import { command, repeatable } from '../command.ts'
import { list, map, text } from '../kinds.ts'
import type { MessageKind } from '../output.ts'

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
]

const words = (value: unknown): string => list(value).map(text).join(',')

const workerKind: MessageKind = {
  message: 'Worker',
  name: 'worker',
  plural: 'workers',
  idField: 'workerId',
  columns: [
    { header: 'ID', cell: (worker) => text(worker['workerId']) },
    { header: 'QUEUES', cell: (worker) => words(worker['queues']) },
    { header: 'HANDLERS', cell: (worker) => words(worker['handlers']) || 'all' },
    { header: 'IN FLIGHT', cell: (worker) => text(worker['inFlightCount'] ?? 0) },
    { header: 'CAPACITY', cell: (worker) => text(worker['capacity'] ?? 0) },
    { header: 'DRAINING', cell: (worker) => (worker['draining'] === true ? 'yes' : '') },
    { header: 'SEEN', cell: (worker, show) => show.time(worker['lastSeenTime']) },
    { header: 'NODE', wide: true, cell: (worker) => text(worker['nodeId']) },
    { header: 'ADDRESS', wide: true, cell: (worker) => text(worker['address']) },
    { header: 'VERSION', wide: true, cell: (worker) => text(worker['clientVersion']) },
    { header: 'LABELS', wide: true, cell: (worker) => map(worker['labels']) },
  ],
}
