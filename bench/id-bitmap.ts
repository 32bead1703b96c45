// Tracks which of a benchmark run's numbered task ids have been seen, with one bit for each, in
// order to count lost and duplicated tasks.

export interface Exactness {
  readonly expected: number
  readonly lost: number
  /** The number of times that an id was seen after its first time. */
  readonly duplicates: number
  /** The number of ids that do not belong to this run. */
  readonly strangers: number
  readonly firstLost: readonly string[]
}

export class IdBitmap {
  private readonly prefix: string
  private readonly count: number
  private readonly suffixes: readonly string[]
  private readonly expected: number
  private readonly bits: Uint32Array
  private distinct = 0
  private duplicates = 0
  private strangers = 0

  /** Expects every id that consists of `prefix`, a number in [0, count) and one of the suffixes. */
  constructor(prefix: string, count: number, suffixes: readonly string[] = ['']) {
    this.prefix = prefix
    this.count = count
    this.suffixes = suffixes
    this.expected = count * suffixes.length
    this.bits = new Uint32Array((this.expected + 31) >>> 5)
  }

  mark(id: string): void {
    const number = this.findBitIndex(id)
    if (number === undefined) {
      this.strangers += 1
      return
    }
    const word = number >>> 5
    const bit = 1 << (number & 31)
    const before = this.bits[word] ?? 0
    if ((before & bit) !== 0) {
      this.duplicates += 1
      return
    }
    this.bits[word] = before | bit
    this.distinct += 1
  }

  /** Returns the counts, and lists up to `namedMax` of the lost ids. */
  exactness(namedMax = 5): Exactness {
    const firstLost: string[] = []
    for (let n = 0; n < this.expected && firstLost.length < namedMax; n += 1) {
      const isMarked = ((this.bits[n >>> 5] ?? 0) & (1 << (n & 31))) !== 0
      const suffix = this.suffixes[Math.floor(n / this.count)]
      if (!isMarked) firstLost.push(`${this.prefix}${n % this.count}${suffix}`)
    }
    return {
      expected: this.expected,
      lost: this.expected - this.distinct,
      duplicates: this.duplicates,
      strangers: this.strangers,
      firstLost,
    }
  }

  private findBitIndex(id: string): number | undefined {
    const { prefix, count, suffixes } = this
    const turn = suffixes.findIndex((suffix) => id.endsWith(suffix))
    if (turn < 0 || !id.startsWith(prefix)) return undefined
    const digits = id.slice(prefix.length, id.length - (suffixes[turn]?.length ?? 0))
    const number = Number(digits)
    const isOurs = Number.isInteger(number) && number >= 0 && number < count
    return isOurs ? turn * count + number : undefined
  }
}

export function sumExactness(all: readonly Exactness[]): Exactness {
  const total = (of: (each: Exactness) => number): number =>
    all.reduce((sum, each) => sum + of(each), 0)
  return {
    expected: total(({ expected }) => expected),
    lost: total(({ lost }) => lost),
    duplicates: total(({ duplicates }) => duplicates),
    strangers: total(({ strangers }) => strangers),
    firstLost: all.flatMap(({ firstLost }) => firstLost),
  }
}
