// Chooses the folder for compiled code. That code is executed, so it is stored in the user's own
// directory, never in the shared temporary one.

// An `import` of these would evaluate all their lazy exports, which loads further modules.
const fs = process.getBuiltinModule('node:fs')
const path = process.getBuiltinModule('node:path')

/**
 * Returns undefined if another user could replace the cache. `sudo -E` keeps HOME, for example, and
 * root must neither run that user's code nor leave its own files there.
 */
export function findCacheFolder(env: NodeJS.ProcessEnv): string | undefined {
  const { XDG_CACHE_HOME: cacheHome, HOME: home } = env
  const userCache = cacheHome || (home && path.join(home, '.cache'))
  if (!userCache) return undefined
  const folder = path.join(userCache, 'schedctl')
  return [path.dirname(userCache), userCache, folder].every(isTrusted) ? folder : undefined
}

/** A folder that is missing will be created by this user. */
function isTrusted(folder: string): boolean {
  try {
    const owner = fs.statSync(folder, { throwIfNoEntry: false })?.uid
    return owner === undefined || owner === 0 || owner === process.geteuid?.()
  } catch {
    return false
  }
}
