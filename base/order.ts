// Deterministic sort orders: by code unit or byte. Locale and insertion order differ between nodes.

/** Orders two strings by UTF-16 code units. */
export function compareText(a: string, b: string): number {
  return a < b ? -1 : a > b ? 1 : 0
}

/** Orders two byte strings as unsigned bytes, shorter first on a common prefix. */
export function compareBytes(a: Uint8Array, b: Uint8Array): number {
  const shared = Math.min(a.length, b.length)
  for (let i = 0; i < shared; i += 1) {
    const difference = (a[i] as number) - (b[i] as number)
    if (difference !== 0) return difference
  }
  return a.length - b.length
}

export function compareNumbers(a: number, b: number): number {
  return a - b
}

/**
 * Returns the keys of a map in ascending order. Deterministic code must sort a Map before it
 * produces output from it, because insertion order differs between replicas.
 */
export function sortedNumberKeys(map: ReadonlyMap<number, unknown>): number[] {
  return [...map.keys()].sort(compareNumbers)
}

export function sortedTextKeys(map: ReadonlyMap<string, unknown>): string[] {
  return [...map.keys()].sort(compareText)
}
