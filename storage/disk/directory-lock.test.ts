// Tests who may open a data directory (STORAGE-41). A failure means that two nodes append to one
// log, that one deletes the other's files, or that a crashed node needs a human to start.

import assert from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import * as fs from 'node:fs'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { test, type TestContext } from 'node:test'
import { temporaryDirectory } from '../testing/state-fixture.ts'
import { type DataDirectoryRequest, openDataDirectory } from './data-directory.ts'

const requestFor = (path: string, more = {}): DataDirectoryRequest => ({
  path,
  clusterId: 'blue',
  nodeId: 3,
  nowMs: 0,
  ...more,
})

const openAndRelease = async (path: string, more = {}) =>
  await (await openDataDirectory(requestFor(path, more))).release()

/** Starts a process that runs the code and then stays alive. */
async function startHolder(t: TestContext, code: string) {
  const source = `${code}; console.log('ready'); process.stdin.resume()`
  const child = spawn(process.execPath, ['--input-type=module', '-e', source], {
    stdio: ['pipe', 'pipe', 'inherit'],
  })
  const closed = once(child, 'close')
  const kill = async () => void (child.kill('SIGKILL') && (await closed))
  t.after(kill)
  await once(createInterface(child.stdout), 'line')
  return { pid: child.pid, kill }
}

const holdDirectory = (t: TestContext, request: DataDirectoryRequest) =>
  startHolder(
    t,
    `const { openDataDirectory } = await import('${import.meta.resolve('./data-directory.ts')}')
    globalThis.held = await openDataDirectory(${JSON.stringify(request)})`,
  )

/** Holds only the lock of a state, as a version before 0.12.0 does. */
const holdState = (t: TestContext, folder: string) =>
  startHolder(
    t,
    `const { Level } = await import('${import.meta.resolve('level')}')
    await (globalThis.held = new Level(${JSON.stringify(folder)})).open()`,
  )

test('a second process is refused while the first lives, not after it was killed', async (t) => {
  const path = temporaryDirectory(t)
  const holder = await holdDirectory(t, requestFor(path))
  const who = process.platform === 'linux' ? `process ${holder.pid}` : 'another process'
  await assert.rejects(openAndRelease(path), { code: 'DATA_DIR_LOCKED', message: new RegExp(who) })
  await holder.kill()
  const mine = await openDataDirectory(requestFor(path))
  await assert.rejects(openAndRelease(path), { code: 'DATA_DIR_LOCKED' })
  await mine.release()
})

test('a pid file does not keep a node out unless its process is seen to run', async (t) => {
  const path = temporaryDirectory(t)
  const file = join(path, 'schedd.pid')
  await openAndRelease(path)
  // The parent lives, but it has another start time, or the writer had no /proc to record one.
  for (const text of [`${process.ppid} 1\n`, `${process.ppid} -\n`, '', '\0\0\0\0']) {
    fs.writeFileSync(file, text)
    await openAndRelease(path)
  }
  if (process.platform !== 'linux') return
  const start = fs.readFileSync(`/proc/${process.pid}/stat`, 'utf8').split(') ')[1]?.split(' ')[19]
  fs.writeFileSync(file, `${process.pid} ${start}\n`)
  await assert.rejects(openAndRelease(path), { code: 'DATA_DIR_LOCKED' })
  // An earlier boot may have started a process with the same pid at the same tick.
  fs.utimesSync(file, 0, 0)
  await openAndRelease(path)
})

test('a lock that a power cut has damaged is taken all the same', async (t) => {
  const path = temporaryDirectory(t)
  for (const damage of ['', 'garbage\n']) {
    await openAndRelease(path)
    for (const name of fs.readdirSync(join(path, 'lock')))
      fs.writeFileSync(join(path, 'lock', name), damage)
  }
  await openAndRelease(path)
})

const holders = {
  'a node in another container': (t, path) => holdDirectory(t, requestFor(path)),
  'a restore in another container': (t, path) =>
    holdDirectory(t, requestFor(path, { isForRestore: true })),
  'an older node': (t, path) => holdState(t, join(path, 'state')),
  'an older node that salvages': (t, path) => holdState(t, join(path, 'state.salvaging')),
  'an older restore': (t, path) => holdState(t, join(path, 'state')),
} satisfies Record<string, (t: TestContext, path: string) => unknown>

for (const [name, hold] of Object.entries(holders)) {
  test(`${name} keeps others out, and none of its files is deleted`, async (t) => {
    const path = temporaryDirectory(t)
    const isForRestore = name.includes('restore')
    await openAndRelease(path, { isForRestore })
    const holder = await hold(t, path)
    // Its pid cannot be verified from here.
    fs.writeFileSync(join(path, 'schedd.pid'), '1 -\n')
    fs.mkdirSync(join(path, 'state.salvaging'), { recursive: true })
    const files = ['reserve', 'wal/1.seg', 'state.salvaging/9.ldb', 'node.json.7.tmp']
    for (const file of files) fs.writeFileSync(join(path, file), 'x')
    const releaseReserve = async () => fs.rmSync(join(path, 'reserve'))
    const more = { isForRestore, releaseReserve }

    await assert.rejects(openAndRelease(path, more), { code: 'DATA_DIR_LOCKED' })
    const listKept = () => files.filter((file) => fs.existsSync(join(path, file)))
    assert.deepEqual(listKept(), files)
    assert.equal(fs.readFileSync(join(path, 'schedd.pid'), 'utf8'), '1 -\n')

    await holder.kill()
    await openAndRelease(path, more)
    assert.deepEqual(listKept(), isForRestore ? [] : ['wal/1.seg'])
  })
}
