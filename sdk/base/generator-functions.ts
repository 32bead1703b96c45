// Recognizes handlers that are generator functions. Calling one runs none of its code, so its task
// would complete although nothing was done.

const generatorTags: readonly unknown[] = ['GeneratorFunction', 'AsyncGeneratorFunction']

/**
 * Throws a `Refusal` if `handler` is a generator function. An ordinary function that returns a
 * generator has run, and passes.
 */
export function refuseGenerator(
  handler: object,
  Refusal: new (message: string) => Error,
  what = 'the handler',
): void {
  // Unlike `util.types.isGeneratorFunction`, the tag also shows through `bind`.
  if (!generatorTags.includes(Reflect.get(handler, Symbol.toStringTag))) return
  throw new Refusal(
    `${what} is a generator function, so calling it would run none of its code: ` +
      'use an ordinary function, which may loop over the generator',
  )
}
