// A background job on the metadata leader that deletes a user's acknowledgement once it has
// expired, or its problem has ended or become worse. Otherwise it would silence the problem's next
// occurrence (PROBLEM-3). The job runs even if nobody views the problem list, but only while there
// are acknowledgements.

import { buildRemovals, resourceLimits } from '#engine/catalog/resource-table'
import type { BackgroundJob } from '#engine/kernel/background/scheduler'
import { createLeaderJob, type LeaderJobContext, tryChange } from '#engine/api/service/leader-job'
import { decodeAcknowledgement } from '#engine/api/problems/acknowledgements'
import {
  problemLimits,
  ProblemReader,
  type ReaderContext,
} from '#engine/api/problems/problem-reader'

const intervalMs = 5_000
const failure = 'acknowledgements could not be checked; the next round tries again'
/**
 * Matches the keys of the only problems that depend on the forecast, which is costly to compute.
 */
const forecastProblemKey = /^[^/]*\/(?:forecast-late|queue-paused)/

export class AcknowledgementPruner {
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
    // List the acknowledgements before reading the problems. An acknowledgement that is added in
    // between may refer to a problem that the read did not see yet, and must not be deleted.
    const records = this.options.store.table.list('acknowledgement')
    const needsForecast = records.some(({ key }) => forecastProblemKey.test(key))
    const { list, completeAtMs } = await this.reader.read({ needsForecast })
    const lapsed = records.filter((record) => {
      const { atMs, untilMs } = decodeAcknowledgement(record)
      const isUncovered = atMs <= completeAtMs && list.acknowledgementOf(record.key) === undefined
      return isUncovered || untilMs <= list.scene.nowMs
    })
    if (lapsed.length === 0 || !this.options.leads()) return
    // The write fails if an acknowledgement was renewed meanwhile. The next round checks again.
    const changes = buildRemovals(lapsed.slice(0, resourceLimits.changesMax))
    await tryChange(this.options, changes, problemLimits.timeoutMs)
  }
}
