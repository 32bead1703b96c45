// Overlaps the requests for many small files at a backup location, each of which costs a round
// trip.

const concurrentRequestsMax = 8

/** Calls `request` for the items in concurrent batches, and yields the results in their order. */
export async function* mapAhead<Item, Result>(
  items: readonly Item[],
  request: (item: Item) => Promise<Result>,
): AsyncGenerator<Result> {
  for (let at = 0; at < items.length; at += concurrentRequestsMax) {
    yield* await Promise.all(items.slice(at, at + concurrentRequestsMax).map(request))
  }
}

/** Calls `request` for all items, in concurrent batches. */
export async function requestAll<Item>(
  items: readonly Item[],
  request: (item: Item) => Promise<void>,
): Promise<void> {
  for (let at = 0; at < items.length; at += concurrentRequestsMax) {
    await Promise.all(items.slice(at, at + concurrentRequestsMax).map(request))
  }
}
