// Recovers the write-ahead log: reads all of it, and finds its end and which Raft groups are intact
// or damaged.
//
// The durable-end marker is a file that records, with a delay, how far the log reaches. Damage to
// later writes, with no valid write following, looks like a write that a crash tore. So at startup
// the node also compares the log with the state's applied index.

import type { FilePort } from '../disk/files.ts'
import { type EndMarker, readEndMarker } from './wal-end-marker.ts'
import { segmentSequence } from './wal-format.ts'
import { scanLog, type ScanResult } from './wal-scan.ts'
import { LogVerifier, type Verdict } from './wal-trust.ts'

export interface Recovery extends ScanResult, Verdict {
  readonly endMarker: EndMarker | undefined
}

export async function recover(files: FilePort, directory: string): Promise<Recovery> {
  const sequences = await listSegmentNumbers(files, directory, '')
  const endMarker = (await readEndMarker(files, directory))?.latest
  const reading = new LogVerifier(endMarker)
  const scan = await scanLog({ files, directory }, sequences, reading)
  return { ...scan, ...reading.finish(scan), endMarker }
}

/** The sorted numbers of the segments whose file names have this suffix. */
export async function listSegmentNumbers(
  files: FilePort,
  directory: string,
  suffix: string,
): Promise<readonly number[]> {
  const names = (await files.list(directory)).filter((name) => name.endsWith(suffix))
  return names
    .map((name) => segmentSequence(name.slice(0, name.length - suffix.length)))
    .filter((sequence) => sequence !== undefined)
    .sort((a, b) => a - b)
}
