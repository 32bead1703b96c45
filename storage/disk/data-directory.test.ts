// Tests the identity of a data directory. A failure means that a node opens a
// directory that is not its own, or refuses its own.

import assert from 'node:assert/strict'
import { existsSync, mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { crc32 } from 'node:zlib'
import {
  type DataDirectoryCode,
  DataDirectoryError,
  type DataDirectoryRequest,
  openDataDirectory,
  readDataIdentity,
} from './data-directory.ts'
import { temporaryDirectory } from '../testing/state-fixture.ts'

function requestFor(path: string): DataDirectoryRequest {
  return { path, clusterId: 'blue', nodeId: 3, nowMs: 1_700_000_000_000 }
}

async function openAndRelease(path: string): Promise<void> {
  await (await openDataDirectory(requestFor(path))).release()
}

async function refuses(request: DataDirectoryRequest, code: DataDirectoryCode, says: RegExp) {
  const isIt = (error: unknown): boolean =>
    error instanceof DataDirectoryError && error.code === code && says.test(error.message)
  await assert.rejects(openDataDirectory(request), isIt)
}

test('created once, then opened by the same node', async (t) => {
  // If this breaks, a node forgets who it is over a restart and votes twice.
  const path = join(temporaryDirectory(t), 'deep', 'data')
  const first = await openDataDirectory(requestFor(path))
  assert.equal(first.isNew, true)
  assert.deepEqual(readdirSync(path).sort(), ['lock', 'node.json', 'schedd.pid', 'state', 'wal'])
  await first.release()
  const again = await openDataDirectory({ ...requestFor(path), nowMs: 9 })
  assert.equal(again.isNew, false)
  assert.equal(again.createdMs, 1_700_000_000_000)
  assert.equal(again.state, join(path, 'state'))
  await again.release()
  assert.equal(existsSync(join(path, 'schedd.pid')), false)
  const identity = { clusterId: 'blue', nodeId: 3, createdMs: 1_700_000_000_000 }
  assert.deepEqual(readDataIdentity(path), identity)
  assert.equal(readDataIdentity(temporaryDirectory(t)), undefined)
})

test('another node, another cluster, a newer format: refused, nothing changed (STORAGE-16)', async (t) => {
  // If this breaks, a mistyped path merges two nodes' votes.
  const path = temporaryDirectory(t)
  await openAndRelease(path)
  const before = readFileSync(join(path, 'node.json'), 'utf8')
  await refuses(
    { ...requestFor(path), nodeId: 4 },
    'DATA_DIR_IDENTITY',
    /node 3 of cluster "blue".*node 4/,
  )
  await refuses({ ...requestFor(path), clusterId: 'red' }, 'DATA_DIR_IDENTITY', /cluster "red"/)
  assert.equal(readFileSync(join(path, 'node.json'), 'utf8'), before)
  writeFileSync(join(path, 'node.json'), '{"format":2,"anything":"else"}\n')
  await refuses(
    requestFor(path),
    'DATA_DIR_FORMAT',
    /newer schedd \(format 2; this build reads 1\)/,
  )
  assert.deepEqual(readdirSync(path).sort(), ['lock', 'node.json', 'state', 'wal'])
})

test('every flipped bit of node.json is refused, or changes nothing (STORAGE-17)', async (t) => {
  // If this breaks, a node comes back under another id.
  const path = temporaryDirectory(t)
  await openAndRelease(path)
  const file = join(path, 'node.json')
  const whole = readFileSync(file)
  let accepted = 0
  for (let bit = 0; bit < whole.length * 8; bit += 1) {
    const bytes = Buffer.from(whole)
    bytes.writeUInt8(bytes.readUInt8(bit >> 3) ^ (1 << (bit & 7)), bit >> 3)
    writeFileSync(file, bytes)
    try {
      const { clusterId, nodeId, createdMs } = readDataIdentity(path) ?? {}
      assert.deepEqual([clusterId, nodeId, createdMs], ['blue', 3, 1_700_000_000_000])
      accepted += 1
    } catch (error) {
      assert.ok(error instanceof DataDirectoryError, String(error))
    }
  }
  // Some bit flips harmlessly turn the final line feed into other whitespace.
  assert.ok(accepted <= 8, `${accepted} bits accepted`)
  writeFileSync(file, '')
  await refuses(requestFor(path), 'DATA_DIR_DAMAGED', /Move the directory aside/)
})

test('a file with a CRC of its own making is still checked for its fields', async (t) => {
  // If this breaks, a hand-edited file gives a node the id "undefined".
  const path = temporaryDirectory(t)
  const fields = { format: 1, clusterId: 'blue' }
  const text = JSON.stringify({ ...fields, crc: crc32(JSON.stringify(fields)) })
  writeFileSync(join(path, 'node.json'), text)
  await refuses(requestFor(path), 'DATA_DIR_DAMAGED', /node\.json/)
})

test('a directory with something else in it is refused (STORAGE-16)', async (t) => {
  // If this breaks, schedd writes into a home directory, or over the data of a lost node.json.
  const path = temporaryDirectory(t)
  writeFileSync(join(path, 'holiday.jpg'), 'x')
  await refuses(requestFor(path), 'DATA_DIR_UNKNOWN', /holiday\.jpg/)
  rmSync(join(path, 'holiday.jpg'))
  mkdirSync(join(path, 'wal'))
  writeFileSync(join(path, 'wal', '1.seg'), 'x')
  await refuses(requestFor(path), 'DATA_DIR_UNKNOWN', /data in wal\/ but no node\.json/)
  assert.deepEqual(readdirSync(path), ['wal'])
})

test('a path that can not be written to: the setting, the path and what to do', async (t) => {
  // If this breaks, an operator who chose another directory reads EACCES and nothing else.
  const path = temporaryDirectory(t)
  writeFileSync(join(path, 'file'), 'x')
  for (const place of [join(path, 'file'), join(path, 'file', 'data')]) {
    const says = /^node\.dataDirectory: .*file.*Give it to the user .* name another one/
    await refuses(requestFor(place), 'DATA_DIR_REFUSED', says)
  }
})

test('only errors that an operator has to fix are final', () => {
  // If this breaks, a data disk that is mounted late leaves the node down for good.
  const isFinal = (code: DataDirectoryCode): boolean => new DataDirectoryError(code, '').isFinal
  assert.deepEqual((['DATA_DIR_REFUSED', 'DATA_DIR_LOCKED'] as const).map(isFinal), [false, false])
  assert.deepEqual((['DATA_DIR_IDENTITY', 'DATA_DIR_DAMAGED'] as const).map(isFinal), [true, true])
})

test('the temporary files of ended processes are removed, whoever has their pid now', async (t) => {
  // If this breaks, each start on a full disk leaves a file more.
  const path = temporaryDirectory(t)
  await openAndRelease(path)
  for (const pid of [999_999_999, process.ppid])
    writeFileSync(join(path, `schedd.pid.${pid}.tmp`), '')
  await openAndRelease(path)
  assert.deepEqual(readdirSync(path).sort(), ['lock', 'node.json', 'state', 'wal'])
})

test('a fresh state that nobody will finish goes before room is looked for', async (t) => {
  // If this breaks, a node waits forever for room that its own leftovers take.
  const path = temporaryDirectory(t)
  await openAndRelease(path)
  const unfinished = join(path, 'state.salvaging')
  mkdirSync(unfinished)
  writeFileSync(join(unfinished, '000005.ldb'), 'x')
  const mine = await openDataDirectory(requestFor(path))
  assert.deepEqual(readdirSync(path).sort(), ['lock', 'node.json', 'schedd.pid', 'state', 'wal'])
  mkdirSync(unfinished)
  await refuses(requestFor(path), 'DATA_DIR_LOCKED', /in use/)
  assert.ok(existsSync(unfinished), 'whoever has the directory is writing it')
  await mine.release()
})

test('a creation that died half-way is repeated', async (t) => {
  // If this breaks, a node that was killed at its first start never starts again.
  const path = temporaryDirectory(t)
  mkdirSync(join(path, 'wal'))
  mkdirSync(join(path, 'state'))
  writeFileSync(join(path, 'node.json.77.tmp'), '{"for')
  writeFileSync(join(path, 'restoring.77.tmp'), '')
  writeFileSync(join(path, 'schedd.pid'), '999999999 1\n')
  const directory = await openDataDirectory(requestFor(path))
  assert.equal(directory.isNew, true)
  await directory.release()
})
