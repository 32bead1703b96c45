// A backup location in memory, with one backup of two shards, to which tests add segments.

import { hash } from 'node:crypto'
import { logIndex, type Term } from '#base/brand'
import { buildSegmentPath, encodeSegment, type Run, type SegmentKey } from '../archive-segment.ts'
import { completeBackup, formatBackupId, type Manifest } from '../backup-folder.ts'
import { type BackupStore, type Chunks, MissingFileError } from '../backup-store.ts'
import { partName } from '../part-file.ts'

const scheduleId = '1a2b3c4d'
export const hourMs = 3_600_000
export const backupMs: number = 100 * hourMs

export class MemoryArchive implements BackupStore {
  readonly location = '/memory'
  /** The files by `folder/name`. */
  readonly stored: Map<string, Buffer> = new Map()
  readCount = 0
  /** The feature level of the segments that are added next. */
  level = 1
  /** Runs before each read, write and deletion, and can throw to make it fail. */
  onRequest: (kind: 'read' | 'write' | 'remove', path: string) => void = () => {}

  /** Its parts count as encrypted, so a check compares only their hashes. */
  async addBackup(recipients?: readonly string[]): Promise<Manifest> {
    const backupId = formatBackupId(backupMs, scheduleId)
    const content = Buffer.from('a snapshot')
    const encrypted = { bytes: content.length, sha256: hash('sha256', content) }
    const sizes = { index: 0, term: 0, rows: 0, checksum: 0, bytes: 0, encrypted }
    const parts = [0, 1, 2].map((group) => ({ ...sizes, group }))
    for (const { group } of parts) await this.write(backupId, partName(group), [content])
    const times = { createdMs: backupMs, completedMs: backupMs }
    const names = { backupId, scheduleId, clusterName: 'c', version: 't' }
    const manifest = { ...names, ...times, shards: 2, parts, recipients }
    await completeBackup(this, manifest)
    return manifest
  }

  /** Adds a segment that is complete until `atMs`, and returns its path. */
  addSegment(atMs: number, spans: readonly Run[], key?: SegmentKey, payloadBytes = 4): string {
    const runs = spans.map((run) => {
      const entries = Array.from({ length: run.last - run.after }, (_, at) => {
        const index = logIndex(run.after + at + 1)
        const payload = Buffer.alloc(payloadBytes, index)
        return { index, term: 1 as Term, kind: 'command', payload } as const
      })
      return { ...run, completeMs: atMs, entries }
    })
    const { folder, name } = buildSegmentPath(scheduleId, atMs, 'node-1-00000000')
    const bytes = Buffer.concat(encodeSegment({ level: this.level, cutMs: atMs, runs }, key))
    this.stored.set(`${folder}/${name}`, bytes)
    return `${folder}/${name}`
  }

  /** Adds the segment with entry `index` of every Raft group. */
  addEntry(atMs: number, index: number, key?: SegmentKey): string {
    const spans = [0, 1, 2].map((group) => ({ group, after: index - 1, last: index }))
    return this.addSegment(atMs, spans, key)
  }

  /** Flips one bit near the end of a file. */
  damage(path: string): void {
    const bytes = Buffer.from(this.stored.get(path) ?? '')
    bytes.writeUInt8(bytes.readUInt8(bytes.length - 5) ^ 1, bytes.length - 5)
    this.stored.set(path, bytes)
  }

  async prepare(): Promise<void> {}

  async write(folder: string, name: string, chunks: Chunks): Promise<void> {
    this.onRequest('write', `${folder}/${name}`)
    const pieces: Uint8Array[] = []
    for await (const chunk of chunks) pieces.push(chunk)
    this.stored.set(`${folder}/${name}`, Buffer.concat(pieces))
  }

  async *read(folder: string, name: string): AsyncGenerator<Uint8Array> {
    this.readCount += 1
    this.onRequest('read', `${folder}/${name}`)
    const bytes = this.stored.get(`${folder}/${name}`)
    if (bytes === undefined) throw new MissingFileError(`${folder}/${name} is not there`)
    yield bytes
  }

  async folders(): Promise<string[]> {
    return [...new Set([...this.stored.keys()].map((path) => path.slice(0, path.indexOf('/'))))]
  }

  async files(folder: string): Promise<{ name: string; bytes: number }[]> {
    return [...this.stored]
      .filter(([path]) => path.startsWith(`${folder}/`))
      .map(([path, { length }]) => ({ name: path.slice(folder.length + 1), bytes: length }))
  }

  async remove(folder: string, name: string): Promise<void> {
    this.onRequest('remove', `${folder}/${name}`)
    this.stored.delete(`${folder}/${name}`)
  }

  async discardUnfinished(): Promise<void> {}
}
