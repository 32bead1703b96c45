// Stores the catalog as one row for each resource and each remembered request, so that a flush
// writes only what has changed. Rows are numbered in the order in which they were written, and a
// changed resource gets a new row. A scan therefore finds the requests in log order (RESOURCE-3).
//
// Versions before 0.8.0 keep the whole catalog in the meta row, and so does this one until the
// upgrade is finalized. The rows are written in the same batch as the meta row, so a crash, a
// snapshot or a backup never sees half of a migration.

import { pack, unpack } from 'msgpackr'
import { assert } from '#base/assert'
import {
  noResources,
  type ResourceRecord,
  type StoredResources,
} from '#engine/catalog/resource-table'
import { keys, type StateBatch, type StateStore } from '#storage'
import { metadataGroupId } from './topology.ts'

/**
 * What the meta row holds of the catalog. Without `records`, the catalog is in rows. An older
 * version fails on that form, instead of running with no queues, pauses or API keys.
 */
export type CatalogHead = StoredResources | Pick<StoredResources, 'lastVersion'>

type Request = StoredResources['requests'][number]
type Row = ResourceRecord | Request

export class CatalogRows {
  /** The number of each stored row, by `identityOf`. */
  private numbers = new Map<object, number>()
  private lastNumber = 0

  /** Reads a catalog in either form. */
  static async load(
    store: StateStore,
    head: CatalogHead = noResources,
  ): Promise<{ readonly rows: CatalogRows; readonly resources: StoredResources }> {
    const rows = new CatalogRows()
    if ('records' in head) return { rows, resources: head }
    const records: ResourceRecord[] = []
    const requests: Request[] = []
    for await (const page of store.scan(keys.catalogRange(metadataGroupId))) {
      for (const { key, value } of page) {
        const parsed = keys.parseKey(key)
        assert(parsed?.type === 'catalog', 'the range holds only rows of the catalog')
        const row = unpack(value) as Row
        if ('kind' in row) records.push(row)
        else requests.push(row)
        rows.numbers.set(identityOf(row), parsed.number)
        rows.lastNumber = parsed.number
      }
    }
    return { rows, resources: { ...head, records, requests } }
  }

  get isEmpty(): boolean {
    return this.numbers.size === 0
  }

  /** Adds the writes that bring the rows up to date, and returns the meta row's part. */
  flushInto(batch: StateBatch, { lastVersion, records, requests }: StoredResources): CatalogHead {
    const outdated = this.numbers
    this.numbers = new Map()
    for (const row of [...records, ...requests]) {
      const identity = identityOf(row)
      const number = outdated.get(identity) ?? ++this.lastNumber
      const isStored = outdated.delete(identity)
      if (!isStored) batch.put(keys.catalogKey(metadataGroupId, number), pack(row))
      this.numbers.set(identity, number)
    }
    for (const number of outdated.values()) batch.del(keys.catalogKey(metadataGroupId, number))
    return { lastVersion }
  }
}

/** The table never changes a record, or a request's list of versions: it replaces the object. */
function identityOf(row: Row): object {
  return 'kind' in row ? row : row[1]
}
