// Reads and checks `node.memory`, the amount of memory that a node may take.

const mebibyte = 2 ** 20
/** With less, the program itself would leave too little of the heap for tasks. */
export const memoryBytesMin: number = 384 * mebibyte
const amountForm = /^(\d+(?:\.\d+)?) *(?:([kmgt])i?)?b?$/i

/**
 * Returns the bytes of an amount such as `512MiB`, `512m`, `512Mi` or `1.5 GB`, or NaN. All units
 * are powers of 1,024, as in systemd and Docker. A number without a unit counts bytes.
 */
export function parseMemory(amount: string | number): number {
  const [, count, unit = ' '] = amountForm.exec(String(amount).trim()) ?? []
  return Math.floor(Number(count) * 1024 ** ' kmgt'.indexOf(unit.toLowerCase()))
}

/** Returns what is wrong with an amount and how to correct it, or undefined if it is valid. */
export function findMemoryFault(amount: unknown): { cause: string; fix: string } | undefined {
  const bytes = typeof amount === 'string' || typeof amount === 'number' ? parseMemory(amount) : NaN
  const shown = JSON.stringify(amount)
  if (!Number.isSafeInteger(bytes)) {
    const fix = 'give a number and a unit, such as 512MiB or 2GiB'
    return { cause: `${shown} is not an amount of memory`, fix }
  }
  if (bytes >= memoryBytesMin) return undefined
  const fix = `give at least ${memoryBytesMin / mebibyte}MiB`
  return /\d\s*$/.test(String(amount))
    ? { cause: `${shown} has no unit, so it counts bytes`, fix: `${fix}, with its unit` }
    : { cause: `${shown} is too little for a node`, fix }
}
