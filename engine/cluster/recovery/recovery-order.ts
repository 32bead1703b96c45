// What a node that is left has to do at its next start, and what it has to tell the directory
// afterwards; both as facts of the node, so that a crash in between loses neither.
// Owns: these facts.  Does not: act on them (force-recovery.ts, recovery-reporter.ts).

import type { GroupId } from '#base/brand'
import { keys, type StateStore } from '#storage'
import type { GivenUp, RecoverGroup } from '../metadata/recovery.ts'

export interface RecoveryOrder {
  /** Groups that go on here, each as another member. */
  readonly keep: readonly {
    readonly group: GroupId
    readonly number: number
    /** Set: nobody has anything of it, and it begins empty, above this index. */
    readonly emptyAfter?: number
  }[]
  /** Groups that go on elsewhere: what is here of them is made anew. */
  readonly leave: readonly GroupId[]
  readonly lost: readonly GivenUp[]
}

const orderKey = keys.nodeMetadataKey('recovery')
const newsKey = keys.nodeMetadataKey('recovered')

export function storedOrder(store: Pick<StateStore, 'get'>): RecoveryOrder | undefined {
  const bytes = store.get(orderKey)
  return bytes === undefined ? undefined : JSON.parse(Buffer.from(bytes).toString())
}

/** Undefined: the one that is there is taken back. */
export async function noteOrder(
  store: Pick<StateStore, 'batch' | 'write'>,
  order: RecoveryOrder | undefined,
): Promise<void> {
  const batch = store.batch()
  if (order === undefined) batch.del(orderKey)
  else batch.put(orderKey, Buffer.from(JSON.stringify(order)))
  await store.write(batch)
}

export function storedNews(store: Pick<StateStore, 'get'>): readonly RecoverGroup[] {
  const bytes = store.get(newsKey)
  return bytes === undefined ? [] : JSON.parse(Buffer.from(bytes).toString())
}

/** What is left to be told. With the first of it the order is done. */
export async function noteNews(
  store: Pick<StateStore, 'batch' | 'write'>,
  news: readonly RecoverGroup[],
): Promise<void> {
  const batch = store.batch()
  batch.del(orderKey)
  if (news.length === 0) batch.del(newsKey)
  else batch.put(newsKey, Buffer.from(JSON.stringify(news)))
  await store.write(batch)
}
