// Runs schedctl from its sources, and prints what it has loaded as its last line.

import { registerHooks } from 'node:module'

const loaded = new Set<string>()
registerHooks({
  resolve(specifier, context, resolveNext) {
    const resolved = resolveNext(specifier, context)
    loaded.add(resolved.url)
    return resolved
  },
})
await import('../main.ts')
const urls = [...loaded]
const { messageType } = await import('#proto')
const typeCount = messageType('Task').parent?.nestedArray.length
console.log(JSON.stringify({ urls, typeCount }))
