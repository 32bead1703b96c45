// Charts of the last hour's activity in one namespace or in the whole cluster. The API returns the
// counts in short intervals, called steps.

import { type ComponentChildren, h, type RenderableProps } from 'preact'
import { useRef } from 'preact/hooks'
import { mergeSteps, type Step } from '#web/charts/activity-steps'
import { get, path } from '#web/api/api'
import { Chart } from '#web/charts/chart'
import { callout, errorAlert } from '#web/controls/controls'
import { durationMs } from '#web/text/format'
import { historyLink } from '../history/history-data.ts'
import { useLive } from '#web/api/live'
import { plural } from '#web/text/wording'

interface History {
  readonly steps: readonly Step[]
  readonly stepMs: number
  readonly missingShardCount: number
}

const noHistory: History = { steps: [], stepMs: 10_000, missingShardCount: 0 }

/**
 * Shows the charts of `namespace`, or of the whole cluster if it is omitted. The component
 * accumulates history, so give it a different `key` for each namespace.
 */
export function ActivityCharts(
  props: RenderableProps<{ readonly namespace?: string }>,
): ComponentChildren {
  const { namespace } = props
  const at =
    namespace === undefined ? '/v1/cluster/activity' : path`/v1/namespaces/${namespace}/activity`
  const known = useRef(noHistory)
  const { value = noHistory, error } = useLive(at, 5_000, async (signal) => {
    known.current = await fetchNewSteps(known.current, at, signal)
    return known.current
  })
  const { missingShardCount } = value
  const warning =
    `The charts leave out ${plural(missingShardCount, 'shard')}, ` + 'whose nodes do not answer.'
  return h(
    'div',
    { class: 'stack activity' },
    errorAlert(error),
    missingShardCount > 0 && callout('warn', warning),
    renderCharts(value, namespace === undefined ? ', all namespaces' : ` in ${namespace}`),
    namespace !== undefined && h('a', { href: historyLink(namespace) }, 'The last day and week'),
  )
}

/**
 * Fetches the newest steps and merges them into `known`. If shards were missing from `known`, it
 * fetches all steps again.
 */
async function fetchNewSteps(known: History, at: string, signal: AbortSignal): Promise<History> {
  // Fetch the last two steps again, because their counts may have grown.
  const since = known.missingShardCount > 0 ? '' : (known.steps.at(-2)?.startTime ?? '')
  const fresh = await get<'GetNamespaceActivityResponse'>(at, { since }, signal)
  const { steps = [], missingShardCount = 0 } = fresh
  const merged = since === '' ? steps : mergeSteps(known.steps, steps)
  return { steps: merged, stepMs: durationMs(fresh.step), missingShardCount }
}

function renderCharts({ steps, stepMs }: History, scope: string): ComponentChildren {
  // The last step is incomplete, and would look like a drop.
  const whole = steps.slice(0, -1)
  const times = whole.map(({ startTime = '' }) => Date.parse(startTime) / 1_000)
  const rates = (field: keyof Step): number[] =>
    whole.map((step) => (Number(step[field] ?? 0) * 1_000) / stepMs)
  const delays = (field: 'latencyP50' | 'latencyP99'): (number | null)[] =>
    whole.map((step) => (step[field] === undefined ? null : Math.max(1, durationMs(step[field]))))
  return h(
    'div',
    { class: 'charts' },
    h(Chart, {
      title: `Attempts per second${scope}`,
      times,
      unit: 'rate',
      lines: [
        { name: 'started', tone: 'accent', values: rates('startedCount') },
        { name: 'succeeded', tone: 'good', values: rates('completedCount') },
        { name: 'failed', tone: 'bad', values: rates('failedCount') },
      ],
    }),
    // Creations have their own chart. On a shared axis, one large batch of new tasks would flatten
    // the lines of the attempts for an hour.
    h(Chart, {
      title: `Tasks created per second${scope}`,
      times,
      unit: 'rate',
      lines: [{ name: 'created', tone: 'muted', values: rates('createdCount') }],
    }),
    h(Chart, {
      title: `Dispatch delay${scope}`,
      times,
      unit: 'duration',
      lines: [
        { name: 'median', tone: 'accent', values: delays('latencyP50') },
        { name: 'p99', tone: 'warn', values: delays('latencyP99') },
      ],
    }),
  )
}
