// A process can hold several copies of this package, as when a bundler builds each route or library
// on its own. Each copy has its own classes, so `instanceof` would not recognize the errors of the
// others, and a worker would retry a NonRetryableError.

/** Makes `instanceof` accept the instances of the class with this name in any copy. */
export function shareAcrossCopies(
  type: abstract new (...args: never) => Error,
  name: string,
): void {
  const mark = Symbol.for(`schedd.${name}`)
  Object.defineProperty(type.prototype, mark, { value: true })
  Object.defineProperty(type, Symbol.hasInstance, {
    value(this: unknown, value: unknown): boolean {
      // Subclasses inherit this method, and must not accept all instances of their base.
      if (this !== type) return Function.prototype[Symbol.hasInstance].call(this, value)
      return typeof value === 'object' && value !== null && mark in value
    },
  })
}
