// A background job of every node, which looks at the backup directory. It finds a share that is
// missing, replaced or back long before the next backup would, and a directory that would be lost
// together with the node's data.

import type { OpenStore } from '#engine/cluster/backup/open-store'
import type { LocationReport } from '#engine/cluster/metadata/node-status'
import type { BackgroundJob } from '#engine/kernel/background/scheduler'
import type { NodeConfig } from '#engine/kernel/config'
import { messageOf } from '#engine/api/service/errors'
import { shortenReason } from './backup-jobs.ts'

const lookEveryMs = 5_000

interface Context {
  readonly openStore: OpenStore
  readonly config: () => NodeConfig
  readonly warn: (message: string, fields: Record<string, unknown>) => void
  /** Is called when a location that had a fault works again. */
  readonly onRecovered: () => void
}

export class LocationWatch {
  readonly #context: Context
  #last: { readonly location: string; readonly report: LocationReport } | undefined

  constructor(context: Context) {
    this.#context = context
  }

  /** The result of the last look, unless a reload has changed the location since then. */
  get report(): LocationReport | undefined {
    return this.#last?.location === this.#findDirectory() ? this.#last?.report : undefined
  }

  backgroundJob(): BackgroundJob {
    return {
      name: 'look at the backup directory',
      everyMs: lookEveryMs,
      isEnabled: () => this.#findDirectory() !== undefined,
      run: () => this.#look(),
    }
  }

  #findDirectory(): string | undefined {
    const { location, every } = this.#context.config().backup
    // A share for manual backups may well be mounted only for them.
    if (every === undefined) return undefined
    return location !== undefined && !location.startsWith('s3:') ? location : undefined
  }

  async #look(): Promise<void> {
    const location = this.#findDirectory()
    if (location === undefined) return
    const report = await this.#inspect(location).catch(
      (error: unknown): LocationReport => ({ fault: shortenReason(messageOf(error)) }),
    )
    const before = this.report?.fault
    this.#last = { location, report }
    if (report.fault === before) return
    if (report.fault === undefined) this.#context.onRecovered()
    else this.#context.warn('the backup location can not be used', { error: report.fault })
  }

  async #inspect(location: string): Promise<LocationReport> {
    const store = this.#context.openStore(location)
    const fault = await store.findFault?.()
    if (fault !== undefined) return { fault: shortenReason(fault.message) }
    const { dataDirectory } = this.#context.config().node
    return { isBesideData: (await store.sharesFileSystemWith?.(dataDirectory)) === true }
  }
}
