// One shard after its archive has been replayed to the end. It reads the records that the shard has
// now together with the removed ones that were kept, as if those had never been removed.

import type { RaftGroupId } from '#base/brand'
import { familyPrefix } from '#engine/api/tasks/groups/child-id'
import { recordReader } from '#engine/shard/state-rows'
import { decodeTask } from '#engine/shard/codec/record-codec'
import type { RecordReader, ScheduleRecord, TaskRecord } from '#machine'
import { keys, type StateStore } from '#storage'
import type { RemovalLog } from './removal-log.ts'

export interface ScratchStores {
  readonly state: StateStore
  readonly removed: StateStore
}

export class ReplayedShard {
  readonly id: RaftGroupId
  readonly log: RemovalLog
  /** False if the archive has a gap or does not reach the present. Anything may have run then. */
  readonly isComplete: boolean
  readonly present: RecordReader
  private readonly removed: RecordReader
  private readonly stores: ScratchStores

  constructor(id: RaftGroupId, stores: ScratchStores, log: RemovalLog, isComplete: boolean) {
    this.id = id
    this.stores = stores
    this.log = log
    this.isComplete = isComplete
    this.present = recordReader(stores.state, id)
    this.removed = recordReader(stores.removed, id)
  }

  /** Returns whether a kept record is still missing. A new task may have taken its id. */
  isRemoved(key: string): boolean {
    const removal = this.log.tasks.get(key)
    return removal !== undefined && this.present.readTask(key)?.number !== removal.number
  }

  read(key: string): TaskRecord | undefined {
    return (this.isRemoved(key) ? this.removed : this.present).readTask(key)
  }

  readSchedule(key: string): ScheduleRecord | undefined {
    return this.removed.readSchedule(key) ?? this.present.readSchedule(key)
  }

  /** Yields all children with the task's id prefix. Those of other families may be among them. */
  async *scanFamily(key: string): AsyncGenerator<TaskRecord> {
    const { state, removed } = this.stores
    const range = keys.taskRange(this.id, { prefix: familyPrefix(key) })
    for (const store of [state, removed]) {
      for await (const page of store.scan(range)) {
        const tasks = page.map(({ value }) => decodeTask(value))
        yield* tasks.filter((task) => this.isRemoved(task.key) === (store === removed))
      }
    }
  }
}
