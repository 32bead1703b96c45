// Warns if the data directory's device reads far ahead although the store does not fit into memory.
// LevelDB maps its first 1,000 open tables, and Linux answers each page fault in such a table by
// reading the whole read-ahead. Our binding can change neither, so the operator has to.

import { readFile, realpath, stat } from 'node:fs/promises'
import { join } from 'node:path'

/** This is the default of Linux. Some cloud images and RAID drivers set several megabytes. */
const usualKib = 128
/** With this much, 3,000 reads a second fit into the 125 MB/s of a basic cloud disk. */
const advisedKib = 32

/** Returns the advice for the device that holds `path`, if it needs any and Linux describes it. */
export async function adviseOnReadAhead(path: string, root = '/'): Promise<string | undefined> {
  try {
    const { dev } = await stat(path)
    const [major, minor] = [(dev >>> 8) & 0xfff, (dev & 0xff) | ((dev >>> 12) & 0xfff00)]
    const device = await realpath(join(root, `sys/dev/block/${major}:${minor}`))
    // A partition has the setting of its disk, which is the folder above it.
    const file = await realpath(join(device, 'queue/read_ahead_kb')).catch(() =>
      join(device, '../queue/read_ahead_kb'),
    )
    const kib = Number(await readFile(file, 'utf8'))
    if (kib <= usualKib) return undefined
    return (
      `the store has outgrown the memory, and its disk reads up to ${kib} KiB for each task that ` +
      `is not cached: write ${advisedKib} to ${file}, and restart the node`
    )
  } catch {
    return undefined
  }
}
