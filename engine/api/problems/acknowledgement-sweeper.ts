// Removes, on the metadata leader, the acknowledgements that no longer cover a problem (PROBLEM-3).
// It runs whether or not anybody looks at the list, and costs nothing while there are none.

import { removalsOf, resourceLimits } from '#engine/catalog/resource-table'
import type { BackgroundJob } from '#engine/kernel/background/scheduler'
import { createLeaderJob, type LeaderJobContext, tryChange } from '../service/leader-job.ts'
import { acknowledgementOf } from './acknowledgements.ts'
import { problemLimits, ProblemReader, type ReaderContext } from './problem-reader.ts'

const intervalMs = 5_000
const failure = 'acknowledgements could not be checked; the next round tries again'
/** Only these can depend on the forecast, which is the most costly part. */
const ofForecast = /^[^/]*\/(?:forecast-late|queue-paused)/

export class AcknowledgementSweeper {
  private readonly options: ReaderContext & LeaderJobContext
  private readonly reader: ProblemReader

  constructor(context: ReaderContext & LeaderJobContext) {
    this.options = context
    this.reader = new ProblemReader(context)
  }

  backgroundJobs(): BackgroundJob[] {
    return [
      createLeaderJob(this.options, {
        name: 'remove lapsed acknowledgements',
        everyMs: intervalMs,
        failure,
        isEnabled: () => this.options.store.table.countOf('acknowledgement') > 0,
        run: () => this.round(),
      }),
    ]
  }

  async round(): Promise<void> {
    // Listed first: one that is given meanwhile may be about a problem that the survey has missed.
    const records = this.options.store.table.list('acknowledgement')
    const needsForecast = records.some(({ key }) => ofForecast.test(key))
    const { list, wholeAtMs } = await this.reader.read({ needsForecast })
    const lapsed = records.filter((record) => {
      const { atMs, untilMs } = acknowledgementOf(record)
      const isUncovered = atMs <= wholeAtMs && list.acknowledgementOf(record.key) === undefined
      return isUncovered || untilMs <= list.scene.nowMs
    })
    if (lapsed.length === 0 || !this.options.leads()) return
    // If one was renewed meanwhile, the next round sees it.
    const changes = removalsOf(lapsed.slice(0, resourceLimits.changesMax))
    await tryChange(this.options, changes, problemLimits.timeoutMs)
  }
}
