// Loads the Raft core with its private fields made public, so that the model checker can read a
// replica's whole state. The only change is that `#name` becomes `private_name`.
//   EXPLORE-1. Every field is read, so a new field automatically becomes part of a state's
//       fingerprint. A hand-written list could miss a field. The explorer would then treat two
//       states as one and skip the successors of the second.

import { registerHooks } from 'node:module'
import { assert } from '#base/assert'

const coreFolder = '/raft/core/'
/**
 * Matches private names, but not imports such as `'#base/assert'` or text such as `etcd #14370`.
 */
const privateName = /(?<!['"\w])#([a-zA-Z]\w*)/g

export interface Core {
  readonly replica: typeof import('../../../raft/core/testing/simulated-replica.ts')
  readonly core: typeof import('../../../raft/core/index.ts')
  readonly player: typeof import('../../../raft/core/testing/scenario-player.ts')
  readonly lines: typeof import('../../../raft/core/testing/message-line.ts')
}

let loading: Promise<Core> | undefined

/** Loads the core. No part of it may have been imported in this process before. */
export function openCore(): Promise<Core> {
  loading ??= load()
  return loading
}

/** Converts the source that a load hook receives, which still has its types, to a string. */
export function sourceText(source: unknown): string {
  if (typeof source === 'string') return source
  assert(source instanceof Uint8Array, 'a module of ours is text')
  return Buffer.from(source).toString()
}

async function load(): Promise<Core> {
  const hooks = registerHooks({
    load(url, context, nextLoad) {
      const loaded = nextLoad(url, context)
      if (!url.includes(coreFolder) || loaded.source === undefined) return loaded
      const text = sourceText(loaded.source)
      return { ...loaded, source: text.replaceAll(privateName, 'private_$1') }
    },
  })
  try {
    const core = await import('../../../raft/core/index.ts')
    const replica = await import('../../../raft/core/testing/simulated-replica.ts')
    const player = await import('../../../raft/core/testing/scenario-player.ts')
    const lines = await import('../../../raft/core/testing/message-line.ts')
    const { PendingReads } = await import('../../../raft/core/read-index.ts')
    assert('private_registered' in new PendingReads(1), 'private names are open (EXPLORE-1)')
    return { core, replica, player, lines }
  } finally {
    hooks.deregister()
  }
}
