// Recognizes handlers that are generator functions. Calling one runs none of its code, so its task
// would complete although nothing was done.

const generatorTags: readonly unknown[] = ['GeneratorFunction', 'AsyncGeneratorFunction']

/** This completes a sentence whose subject is the function. */
export const generatorText =
  'is a generator function, so calling it would run none of its code: ' +
  'use an ordinary function, which may loop over the generator'

/** An ordinary function that returns a generator has run, and does not count. */
export function isGeneratorFunction(handler: unknown): boolean {
  // Unlike `util.types.isGeneratorFunction`, the tag also shows through `bind`.
  return generatorTags.includes(Reflect.get(Object(handler), Symbol.toStringTag))
}

export function refuseGenerator(
  handler: object,
  Refusal: new (message: string) => Error,
  what = 'the handler',
): void {
  if (isGeneratorFunction(handler)) throw new Refusal(`${what} ${generatorText}`)
}
