// A ResourceStore for tests: a real table without a log, answering as the metadata group would.

import type { ResourceStore } from '../resource-store.ts'
import { type ChangeResources, type ResourceOutcome, ResourceTable } from '../resource-table.ts'

export class SoloTable implements ResourceStore {
  readonly table: ResourceTable = new ResourceTable()
  /** Called before each change: another writer may be faster. */
  before: () => void = () => {}

  async refresh(): Promise<void> {}

  async change(set: ChangeResources): Promise<ResourceOutcome> {
    const { before } = this
    this.before = () => {}
    before()
    return this.table.apply(set)
  }
}
