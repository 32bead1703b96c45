// The backup copy of the node metadata: a small file beside the state store, which has the
// original.
//   STORAGE-21. A metadata write reaches both copies before it returns, so the node's knowledge of
//       itself and its peers survives a lost or salvaged state.
// The file is replaced atomically: temporary file, fsync, rename, directory fsync.

import { readFile, rename, writeFile } from 'node:fs/promises'
import { dirname } from 'node:path'
import { crc32 } from 'node:zlib'
import { nodeFiles, fallBackIfLost } from '../disk/files.ts'

/** The metadata entries by name, with a generation number that grows with each change. */
export interface MetadataCopy {
  readonly generation: number
  readonly metadata: ReadonlyMap<string, Uint8Array>
}

/** Reads the copy. Returns undefined if it is missing or damaged. */
export async function readMetadataCopy(file: string): Promise<MetadataCopy | undefined> {
  const text = await readFile(file, 'utf8').catch(fallBackIfLost(undefined))
  if (text === undefined) return undefined
  try {
    const { crc, ...backup } = JSON.parse(text) as StoredCopy
    if (crc !== crc32(JSON.stringify(backup))) return undefined
    const metadata = new Map<string, Uint8Array>()
    const stored = backup.facts // released name
    for (const [name, value] of Object.entries(stored)) {
      metadata.set(name, Buffer.from(value, 'base64'))
    }
    return { generation: backup.generation, metadata }
  } catch {
    // The file cannot be parsed. The caller falls back on the state store and rewrites it.
    return undefined
  }
}

interface StoredCopy {
  readonly format: 1
  readonly generation: number
  readonly facts: Readonly<Record<string, string>> // released name
  readonly crc: number
}

/** Replaces the copy, and resolves once it is durable. */
export async function writeMetadataCopy(file: string, backup: MetadataCopy): Promise<void> {
  const names = [...backup.metadata.keys()].sort()
  const metadata = Object.fromEntries(
    names.map((name) => [name, Buffer.from(backup.metadata.get(name) ?? []).toString('base64')]),
  )
  const stored = { format: 1, generation: backup.generation, facts: metadata } // released name
  const text = JSON.stringify({ ...stored, crc: crc32(JSON.stringify(stored)) })
  const temporary = `${file}.new`
  await writeFile(temporary, `${text}\n`, { mode: 0o600, flush: true })
  await rename(temporary, file)
  await nodeFiles.syncDirectory(dirname(file))
}
