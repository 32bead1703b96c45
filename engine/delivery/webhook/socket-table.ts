// Tells whether a peer has acknowledged what was written to a socket (REUSE-5). Node has no call
// for that, so this file reads the kernel's table of TCP sockets, which only Linux offers. A read
// takes milliseconds, and is therefore shared by all sockets that wait.

import { existsSync, fstatSync, readFileSync } from 'node:fs'
import type { Socket } from 'node:net'
import { systemClock } from '#base/clock'

const tablePaths = ['/proc/self/net/tcp', '/proc/self/net/tcp6'].filter((path) => existsSync(path))
/** Matches an established socket with no unacknowledged or unread bytes, and captures its inode. */
const settledRow = / 01 00000000:00000000 \S+ \S+ +\d+ +\d+ (\d+) /g
/** Reading takes about a tenth of the thread's time at most, unless the table is huge. */
const restLimits = { msMin: 20, msMax: 1_000, perReadMs: 9 } as const

export const hasSocketTable: boolean = tablePaths.length > 0

export class SocketTable {
  readonly #waiting: [Socket, (isAcknowledged: boolean) => void][] = []
  #restMs: number = restLimits.msMin

  /** Calls `done` after the next read. In case of doubt the answer is false. */
  check(socket: Socket, done: (isAcknowledged: boolean) => void): void {
    if (this.#waiting.push([socket, done]) === 1) setTimeout(this.#read, this.#restMs).unref()
  }

  readonly #read = (): void => {
    const { msMin, msMax, perReadMs } = restLimits
    const fromMs = systemClock.monotonicMs()
    const settled = new Set(tablePaths.flatMap(listSettledInodes))
    const readMs = systemClock.monotonicMs() - fromMs
    this.#restMs = Math.min(Math.max(readMs * perReadMs, msMin), msMax)
    for (const [socket, done] of this.#waiting.splice(0)) done(settled.has(findInode(socket)))
  }
}

function listSettledInodes(path: string): number[] {
  try {
    return Array.from(readFileSync(path, 'latin1').matchAll(settledRow), (row) => Number(row[1]))
  } catch {
    // The process may have no free file descriptor.
    return []
  }
}

/** Returns -1 for a closed socket. Node reveals the descriptor only on its private handle. */
function findInode(socket: Socket): number {
  const { fd = -1 } = (Reflect.get(socket, '_handle') ?? {}) as { fd?: number }
  return fd < 0 ? -1 : fstatSync(fd).ino
}
