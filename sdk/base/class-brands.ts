// A process can hold several copies of this package, as when a bundler builds each route or library
// on its own. Each copy has its own classes, so `instanceof` would not recognize the values of the
// others. A worker would then retry a NonRetryableError, or refuse to call a shared package's job.
//
// The copies may be of different versions, and read each other's private fields. A marked class
// must therefore keep its fields and their meaning, and cannot use `#` for those that others read.

/** Makes `instanceof` accept the instances of the class with this name in any copy. */
export function shareAcrossCopies(
  type: abstract new (...args: never) => object,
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

/** Returns the value that all copies share under this name. The first copy to ask creates it. */
export function getSharedValue<T>(name: string, create: () => T): T {
  const shared = globalThis as Record<symbol, T | undefined>
  return (shared[Symbol.for(`schedd.${name}`)] ??= create())
}
