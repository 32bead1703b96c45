// Lets the producer and the consumer of an asynchronous sequence work at the same time.

/** Yields the same items, but requests each one while the caller is still busy with the last. */
export async function* readOneAhead<Item>(items: AsyncIterable<Item>): AsyncGenerator<Item> {
  const iterator = items[Symbol.asyncIterator]()
  let next = iterator.next()
  try {
    for (let result = await next; result.done !== true; result = await next) {
      next = iterator.next()
      // A failure is thrown when its turn comes, and must not count as unhandled until then.
      next.catch(() => {})
      yield result.value
    }
  } finally {
    // The caller may close the source next, so no request may be left under way.
    await next.catch(() => {})
    await iterator.return?.()
  }
}
