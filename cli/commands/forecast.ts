// `schedctl forecast`: what is due in the next hours and days, and where it will be late.

import { command, type Options, repeatable } from '../session/command.ts'
import { UsageError } from '../process/failure.ts'
import { formatComparison, formatForecast, suggestWhatIf } from '../views/forecast-text.ts'
import { toProtoJson } from '../output/output.ts'
import type { Session } from '../session/session.ts'
import { parseOptionalSpan, parseOptionalTimestamp, resolveTimeZone } from '../input/times.ts'

/** The width of the chart when the output is not a terminal. */
const columnsDefault = 100
/**
 * The maximum number of calls for one forecast. While the cluster is still counting tasks, it
 * answers each call after two seconds with a partial result.
 */
const callsMax = 15

const forecastOptions = {
  '--horizon <duration>': 'how far ahead, at most 7d (default: 24h)',
  '--step <duration>': 'length of a step, in whole minutes (default: 1m)',
  '--queue <queue>': 'only this queue',
  '-A, --all-namespaces': 'all namespaces together',
  '--late-after <duration>':
    "delay that counts as late (default: the queue's overdue-after, or 1m)",
  '--at <time>': 'show what is due in this step in place of the peak',
  '--tz, --time-zone <name>': 'zone of the times shown, and of --at (default: the local one)',
  '--jitter <duration>': 'simulate this jitter on the schedules',
  '--cron <expression>': 'simulate this cron expression on the schedules',
  '--schedule <id>': repeatable('simulate the change only for this schedule'),
  '--times <times>': 'simulate it only for schedules with these times, as listed for the peak',
} as const

type ForecastOptions = Options<typeof forecastOptions>

export const forecastCommand = command({
  usage: 'forecast',
  summary: 'show what is due in the next hours and days, and where it will be late',
  options: forecastOptions,
  examples: [
    'forecast',
    'forecast --horizon 7d --queue mail',
    "forecast --times '0 3 * * *' --jitter 15m",
    "forecast --schedule report --cron '20 3 * * *'",
  ],
  notes: '--jitter and --cron only simulate a change. Apply it with "schedctl schedule update".',
  run: forecast,
})

async function forecast({ call, out, namespace }: Session, options: ForecastOptions) {
  const timeZone = resolveTimeZone(options.timeZone)
  const whatIf = parseWhatIf(options)
  const request = {
    namespace: options.allNamespaces === true ? '-' : namespace,
    queue: options.queue ?? '',
    horizon: parseOptionalSpan(options.horizon, '--horizon'),
    step: parseOptionalSpan(options.step, '--step'),
    lateAfter: parseOptionalSpan(options.lateAfter, '--late-after'),
    peakTime: parseOptionalTimestamp(options.at, '--at'),
  }
  const ask = async (tried: typeof whatIf) => {
    for (let count = 1; ; count += 1) {
      const { forecast: found } = await call('GetForecast', { ...request, whatIf: tried })
      if (found?.lowerBound !== true || count === callsMax) return found
      if (count === 1) out.note('the cluster is still counting; waiting for it')
    }
  }
  const shown = await ask(whatIf)
  if (shown === null || (await out.printDocument(await toProtoJson('Forecast', shown)))) return
  if (whatIf !== null) {
    const unchanged = await ask(null)
    for (const line of [...formatComparison(unchanged ?? shown, shown), '']) out.line(line)
    if (shown.changedScheduleCount === '0') out.note('no schedule matches the what-if')
  }
  const columns = process.stdout.isTTY ? process.stdout.columns : columnsDefault
  const isAllNamespaces = options.allNamespaces === true
  const colour: typeof out.show.colour = (style, text) => out.show.colour(style, text)
  const screen = { columns, timeZone, isAllNamespaces, colour }
  for (const line of formatForecast(shown, screen)) out.line(line)
  const suggestion = whatIf === null && !isAllNamespaces ? suggestWhatIf(shown) : undefined
  if (suggestion === undefined) return
  const scope = namespace === 'default' ? '' : ` --namespace ${namespace}`
  const ahead = options.horizon === undefined ? '' : ` --horizon ${options.horizon}`
  out.line(`\nTry: schedctl forecast${scope}${ahead} ${suggestion}`)
}

function parseWhatIf({ jitter, cron, schedule = [], times, queue }: ForecastOptions) {
  if (jitter === undefined && cron === undefined) {
    if (schedule.length === 0 && times === undefined) return null
    throw new UsageError(
      '--schedule and --times choose the schedules of a what-if',
      'no change to try was given',
      'add --jitter or --cron',
    )
  }
  const max = parseOptionalSpan(jitter, '--jitter')
  const chosen = { scheduleIds: schedule, times: times ?? '', queue: queue ?? '' }
  return { ...chosen, cron: cron ?? '', jitter: max && { max } }
}
