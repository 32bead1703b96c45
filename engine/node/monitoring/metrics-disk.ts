// The metrics of disk space. Measuring reads the size of every file, so the result is cached. A
// scrape does not wait for a disk that hangs, because that is when the other metrics are needed
// most.

import type { DiskReport } from '#engine/cluster/metadata/node-status'
import { computeWantedFreeBytes } from '#storage'
import type { MetricsPage } from './metrics-page.ts'
import type { NodeContext } from '../replicas/node-context.ts'

/** Disk space is measured for scrapes at most this often. */
const measureEveryMs = 5_000
/** A scrape waits this long for a measurement, then reports the previous one. */
const waitMsMax = 1_000

type Source = Pick<NodeContext, 'clock' | 'diskSpace' | 'environment' | 'files'>

export class DiskMetrics {
  readonly #node: Source
  #last: DiskReport | undefined
  #nextAtMs = Number.NEGATIVE_INFINITY

  constructor(node: Source) {
    this.#node = node
  }

  async refresh(): Promise<void> {
    const { clock } = this.#node
    if (clock.monotonicMs() < this.#nextAtMs) return
    const { promise: isLate, resolve } = Promise.withResolvers<void>()
    const timer = clock.after(waitMsMax, resolve)
    await Promise.race([this.#measure(), isLate])
    timer.cancel()
  }

  addTo(page: MetricsPage): void {
    const last = this.#last
    page.gauge(
      'schedd_disk_free_bytes',
      'Free space on the file system of the data directory',
      last?.diskFreeBytes ?? [],
    )
    page.gauge(
      'schedd_disk_used_bytes',
      'Size of the data directory: log and state',
      last?.diskUsedBytes ?? [],
    )
    page.gauge(
      'schedd_disk_wanted_free_bytes',
      'Free space below which the disk is reported as a problem',
      last === undefined ? [] : computeWantedFreeBytes(last.diskUsedBytes),
    )
    page.gauge(
      'schedd_disk_full',
      '1 while the disk is so full that the cluster refuses new work',
      Number(this.#node.diskSpace.isFull),
    )
    page.gauge(
      'schedd_disk_quarantined',
      'Damaged log files and states that were set aside and not yet deleted',
      last?.quarantinedCount ?? [],
    )
  }

  async #measure(): Promise<void> {
    const { clock, environment, files } = this.#node
    this.#nextAtMs = Number.POSITIVE_INFINITY
    // A directory may be deleted during the measurement. The previous result is kept in that case.
    this.#last = await environment.measure(files).catch(() => this.#last)
    this.#nextAtMs = clock.monotonicMs() + measureEveryMs
  }
}
