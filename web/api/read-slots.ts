// Limits the number of concurrent API reads. A browser opens at most six connections to a node, and
// a read of a shard without a leader occupies one for seconds. Reads may therefore use only four,
// which leaves two for the outage banner and the user's actions.

const slotCount = 4

let usedCount = 0
const waiting: (() => void)[] = []

export async function withReadSlot<T>(read: () => Promise<T>): Promise<T> {
  if (usedCount < slotCount) usedCount += 1
  else await new Promise<void>((resolve) => waiting.push(resolve))
  try {
    return await read()
  } finally {
    // Hand the slot directly to the next waiting read, if there is one.
    const next = waiting.shift()
    if (next === undefined) usedCount -= 1
    else next()
  }
}
