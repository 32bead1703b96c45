// Builds a covering array of strength two: a small set of test cases that contains every pair of
// values of two different options. The greedy algorithm follows Cohen et al., "The AETG System"
// (1997), with fewer candidates.

import type { Prng } from '#base/prng'

type Options = Readonly<Record<string, readonly unknown[]>>
type Choice = readonly [name: string, at: number]

/** Each case is the best of this many random candidates. */
const candidateCount = 4

const pairKey = (a: Choice, b: Choice): string => [a.join(), b.join()].sort().join()

/**
 * An option that can cover no new pair gets its first value, so that options rarely mask each
 * other.
 */
export function coveringArray<Case>(options: Options, prng: Prng): Case[] {
  const choices = Object.entries(options).flatMap(([name, values]) =>
    values.map((_, at): Choice => [name, at]),
  )
  const open = new Map<string, readonly Choice[]>()
  for (const a of choices) {
    for (const b of choices.filter(([name]) => name > a[0])) open.set(pairKey(a, b), [a, b])
  }
  const cases: Case[] = []
  while (open.size > 0) {
    const pairs = [...open.values()]
    const candidates = Array.from({ length: candidateCount }, () =>
      completeRow(prng.pick(pairs), { options, prng, isOpen: (key) => open.has(key) }),
    )
    const { row } = candidates.reduce((best, one) => (one.gain > best.gain ? one : best))
    for (const a of row) for (const b of row) open.delete(pairKey(a, b))
    const chosen = new Map(row)
    const values = Object.entries(options).map(([name, all]) => [name, all[chosen.get(name) ?? 0]])
    cases.push(Object.fromEntries(values) as Case)
  }
  return cases
}

interface Search {
  readonly options: Options
  readonly prng: Prng
  readonly isOpen: (key: string) => boolean
}

/** Adds the other options in random order, each with the value that covers the most new pairs. */
function completeRow(pair: readonly Choice[], { options, prng, isOpen }: Search) {
  const row = [...pair]
  const left = Object.entries(options).filter(([name]) => !pair.some(([taken]) => taken === name))
  let gain = 0
  while (left.length > 0) {
    const [[name, values] = ['', []]] = left.splice(prng.range(0, left.length), 1)
    const gains = values.map(
      (_, at) => row.filter((one) => isOpen(pairKey(one, [name, at]))).length,
    )
    const most = Math.max(...gains)
    row.push([name, gains.indexOf(most)])
    gain += most
  }
  return { row, gain }
}
