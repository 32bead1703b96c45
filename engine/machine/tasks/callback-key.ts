// Builds and recognizes the keys of the tasks that deliver callbacks.

/** Builds a callback's key in a form that hashes to the same shard as its task's key. */
export function callbackKey(key: string, number: number): string {
  return `${key}${key.includes('@') ? '~' : '@'}callback-${number}`
}

export function hasCallbackForm(key: string): boolean {
  return /[~@]callback-\d+$/.test(key)
}
