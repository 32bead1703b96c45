// `schedctl history`: what happened in the last hours and days, by queue and by receiver.

import { command, type Options } from '../session/command.ts'
import { formatHistory } from '../views/history-text.ts'
import { toProtoJson } from '../output/output.ts'
import type { Session } from '../session/session.ts'
import { parseOptionalSpan, parseOptionalTimestamp, resolveTimeZone } from '../input/times.ts'

/** The width of the chart when the output is not a terminal. */
const columnsDefault = 100

const historyOptions = {
  '--from <time>': 'start of the period, at most 8 days ago (default: 24h before its end)',
  '--until <time>': 'end of the period (default: now)',
  '--step <duration>': 'length of a step (default: 1m, 10m or 1h, by the age of --from)',
  '--queue <queue>': 'chart only this queue',
  '--receiver <url>': 'chart only the attempts to this host, or to "connection ID"',
  '--tz, --time-zone <name>': 'zone of the times shown and given (default: the local one)',
} as const

export const historyCommand = command({
  usage: 'history',
  summary: 'show what happened in the last hours and days, by queue and by receiver',
  options: historyOptions,
  examples: [
    'history',
    "history --from '7d ago' --queue mail",
    "history --from '1h ago' --receiver https://example.com",
  ],
  notes: 'A "?" marks a period with missing or incomplete counts. -o json has every step.',
  run: history,
})

async function history({ call, out, namespace }: Session, options: Options<typeof historyOptions>) {
  const timeZone = resolveTimeZone(options.timeZone)
  const { queue = '', receiver = '' } = options
  const found = await call('GetHistory', {
    namespace,
    startTime: parseOptionalTimestamp(options.from, '--from'),
    endTime: parseOptionalTimestamp(options.until, '--until'),
    step: parseOptionalSpan(options.step, '--step'),
    queue,
    receiver,
  })
  if (await out.printDocument(await toProtoJson('GetHistoryResponse', found))) return
  const columns = process.stdout.isTTY ? process.stdout.columns : columnsDefault
  for (const line of formatHistory(found, { columns, timeZone, queue, receiver })) out.line(line)
}
