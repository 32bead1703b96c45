// Tests preload this module into a node. It delays disk writes for as long as a file named
// "slow-disk" exists in the node's working directory.

import fs, { existsSync } from 'node:fs'
import { syncBuiltinESMExports } from 'node:module'

/** The delay must be longer than half an election timeout. */
const slowMs = Number(process.env['SLOW_DISK_MS'] ?? 400)

type Act = (...args: readonly unknown[]) => void

/** Wraps `act` so that it is delayed while the file exists. */
function wrapWithDelay(act: Act): Act {
  return (...args) => {
    if (existsSync('slow-disk')) setTimeout(() => act(...args), slowMs)
    else act(...args)
  }
}

// These are all the functions with which the write-ahead log writes.
const { write, writev, fdatasync } = fs as unknown as Record<string, Act>
const hooked = Object.entries({ write, writev, fdatasync }).map(([name, act]) => [
  name,
  wrapWithDelay(act as Act),
])
Object.assign(fs, Object.fromEntries(hooked))
syncBuiltinESMExports()
