// Lets a method serve as an array's callback, as in `ids.map(client.getTask.bind(client))`. The array
// then passes the item's index where the method takes its options.
//
// `checkOptions` cannot simply ignore a number, because `createTask(input, 60_000)` would then run at
// once. Only the arguments as a whole tell the two apart, so they are inspected before the method.

type Method = (this: unknown, ...given: unknown[]) => unknown

/** Makes every method of a class ignore the index and the array that `map` and `forEach` append. */
export function ignoreArrayIndexes({ prototype }: { readonly prototype: object }): void {
  for (const [name, { value }] of Object.entries(Object.getOwnPropertyDescriptors(prototype))) {
    if (name === 'constructor' || typeof value !== 'function') continue
    const method = value as Method
    const wrapper: Method = function (...given) {
      return method.apply(this, endsWithIndex(given) ? given.slice(0, -2) : given)
    }
    Object.defineProperties(wrapper, { name: { value: name }, length: { value: method.length } })
    Object.defineProperty(prototype, name, { value: wrapper })
  }
}

function endsWithIndex(given: readonly unknown[]): boolean {
  if (given.length < 3) return false
  const [array, index] = [given.at(-1), given.at(-2)]
  return Array.isArray(array) && typeof index === 'number' && array[index] === given.at(-3)
}
