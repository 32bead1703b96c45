// A ResourceStore for tests. It applies changes directly to a real table, without Raft.

import type { ResourceStore } from '../resource-store.ts'
import { type ChangeResources, type ResourceOutcome, ResourceTable } from '../resource-table.ts'

export class SoloTable implements ResourceStore {
  readonly table: ResourceTable = new ResourceTable()
  /** Runs once, just before the next change. A test sets it to simulate a concurrent writer. */
  before: () => void = () => {}

  async refresh(): Promise<void> {}

  async change(set: ChangeResources): Promise<ResourceOutcome> {
    const { before } = this
    this.before = () => {}
    before()
    return this.table.apply(set)
  }
}
