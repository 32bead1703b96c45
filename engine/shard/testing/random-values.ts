// fast-check arbitraries for basic values, from which random-records.ts builds records and
// commands.

import * as fc from '#fast-check'

/** Generates any count, time or hash below 2^53, with a bias towards small and boundary values. */
export const natural: fc.Arbitrary<number> = fc.oneof(
  fc.nat(200),
  fc.nat(),
  fc.constantFrom(0, 2 ** 31, 2 ** 32 - 1, 2 ** 32, Number.MAX_SAFE_INTEGER),
  fc.maxSafeNat(),
)

/** Generates an object with the normal prototype, like those that the codecs decode. */
export function record<T>(fields: { [K in keyof T]: fc.Arbitrary<T[K]> }): fc.Arbitrary<T> {
  return fc.record<T>(fields, { noNullPrototype: true })
}

type Maybe<T> = { readonly maybe: fc.Arbitrary<T> }

/** An optional property, which is absent in half of the cases. */
export const maybe = <T>(of: fc.Arbitrary<T>): Maybe<T> => ({ maybe: of })

type Arbitraries<T> = {
  readonly [K in keyof T]-?: object extends Pick<T, K>
    ? Maybe<NonNullable<T[K]>>
    : fc.Arbitrary<T[K]>
}

/** A record of the expected type. The compiler asks for every property, also for optional ones. */
export function complete<T>(fields: NoInfer<Arbitraries<T>>): fc.Arbitrary<T> {
  const all = Object.entries<fc.Arbitrary<unknown> | Maybe<unknown>>(fields)
  const parts = all.map(([name, of]) => {
    const present = ('maybe' in of ? of.maybe : of).map((value) => [[name, value] as const])
    return 'maybe' in of ? fc.oneof(fc.constant([]), present) : present
  })
  return fc.tuple(...parts).map((drawn) => Object.fromEntries(drawn.flat()) as T)
}

/** A required property whose value may be undefined. */
export const orUndefined = <T>(of: fc.Arbitrary<T>): fc.Arbitrary<T | undefined> =>
  fc.option(of, { nil: undefined })

/**
 * The next three arbitraries avoid 0, '' and false, which some optional fields store for "absent".
 */
export const positive: fc.Arbitrary<number> = natural.filter((drawn) => drawn > 0)
export const someText: fc.Arbitrary<string> = fc.string({ minLength: 1, maxLength: 9 })
export const yes: fc.Arbitrary<true> = fc.constant(true)

export const text: fc.Arbitrary<string> = fc.oneof(
  fc.string({ maxLength: 20 }),
  fc.constantFrom('', 'orders/ü', 'a/b@c'),
)
export const bytes: fc.Arbitrary<Uint8Array> = fc
  .uint8Array({ maxLength: 40 })
  .map((drawn) => Buffer.from(drawn))
export function list<T>(of: fc.Arbitrary<T>): fc.Arbitrary<T[]> {
  return fc.array(of, { maxLength: 4 })
}

export function typed<const T extends string>(type: T): fc.Arbitrary<T> {
  return fc.constant(type)
}
