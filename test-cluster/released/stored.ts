// Reads and writes the fixture of a release: the data directory of a killed node, and that node's
// last API responses. Each fixture is in a folder named after its version, and record.ts creates
// it.

import { execFileSync } from 'node:child_process'
import { copyFileSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import type { TestContext } from 'node:test'
import { gunzipSync, gzipSync } from 'node:zlib'
import { keepLogFilesOnFailure } from '../rig/node-logs.ts'
import { installed } from '../rig/servers/installed.ts'
import type { Answers } from './questions.ts'
import type { Release } from './released-program.ts'

const fileOf = ({ version }: Release, name: string): string =>
  join(import.meta.dirname, version, name)
const dataFile = (release: Release): string => fileOf(release, 'data.tar.gz')
const answersFile = (release: Release): string => fileOf(release, 'answers.json.gz')

/** The release's `proto/baseline.binpb`. */
export const schemaFile = (release: Release): string => fileOf(release, 'schema.binpb')

/** The folder beside the node's data that holds its base backup and its log archive. */
export const backupFolder = 'backups'
/** The folder that holds the recovery file and the encrypted backups of a second cluster. */
export const recoveryFolder = 'recovery'

export interface Recording {
  /** The time on the node's clock when the responses were recorded. */
  readonly atMs: number
  /** An API key with the editor role in `default`. The cluster stores only its hash. */
  readonly editorKey: string
  /** The token with which the receiver of `running-reports-later` can report the outcome. */
  readonly reportToken: string
  readonly answers: Answers
}

export function readRecording(release: Release): Recording {
  return JSON.parse(gunzipSync(readFileSync(answersFile(release))).toString()) as Recording
}

/** Unpacks the data into a temporary folder. Rejects with `MissingTool` without tar or gzip. */
export async function unpackData(t: TestContext, release: Release): Promise<string> {
  for (const tool of ['tar', 'gzip']) await installed(tool)
  const directory = mkdtempSync(join(tmpdir(), 'schedd-stored-'))
  keepLogFilesOnFailure(t, directory)
  t.after(() => rmSync(directory, { recursive: true, force: true }))
  execFileSync('tar', ['-xzf', dataFile(release), '-C', directory])
  return directory
}

export function writeRecording(release: Release, directory: string, recording: Recording): void {
  mkdirSync(dirname(dataFile(release)), { recursive: true })
  copyFileSync(join(import.meta.dirname, '../../proto/baseline.binpb'), schemaFile(release))
  // The log's preallocated space is all zeros, so it compresses to almost nothing.
  const parts = ['secrets.key', 'node-1/data', backupFolder, recoveryFolder]
  const names = ['--sort=name', '--owner=0', '--group=0', '--exclude=schedd.pid']
  execFileSync('tar', ['-C', directory, ...names, '-czf', dataFile(release), ...parts])
  writeFileSync(answersFile(release), gzipSync(JSON.stringify(recording, null, 2)))
}
