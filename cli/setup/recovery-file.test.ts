// Tests the recovery file and the choices of `schedd restore` that need no cluster. A failure means
// that the file lacks a setting or a key when it is needed (SETUP-3).

import assert from 'node:assert/strict'
import * as fs from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test, type TestContext } from 'node:test'
import { parseEnv } from 'node:util'
import { parseConfig } from '#engine'
import { allSettings } from '#engine/kernel/config-settings'
import type { Output } from '../output/output.ts'
import { planBackups } from './backup-location.ts'
import { MachineFiles } from './machine-files.ts'
import { attachFiles, fileSettings } from './named-files.ts'
import { explainExcessLoss, explainIfOutdated } from './outdated-recovery.ts'
import {
  buildRecovery,
  readBackupIdentities,
  readRecoveryFile,
  writeRecoveryFile,
} from './recovery-file.ts'
import { chooseName } from './restore.ts'
import { restoreEnvironment } from './service-environment.ts'

const out = { note: () => {} } as unknown as Output
const variables = {
  AWS_ENDPOINT_URL: 'https://s3.example.com',
  AWS_ACCESS_KEY_ID: 'id',
  AWS_SECRET_ACCESS_KEY: 'secret',
}

function setUp(t: TestContext) {
  const machine = new MachineFiles(fs.mkdtempSync(join(tmpdir(), 'schedd-recovery-')))
  t.after(() => fs.rmSync(machine.directory, { recursive: true }))
  const store = (name: string): string => {
    fs.writeFileSync(machine.pathOf(name), `text of ${name}\n`)
    return machine.pathOf(name)
  }
  const written = {
    node: { id: 2, dataDirectory: '/data' },
    cluster: {
      name: 'prod',
      shards: 4,
      nodes: [{ id: 2, client: 'a:1', peer: 'a:2', admin: 'a:3' }],
    },
    tls: { authorityFile: store('ca'), authorityKeyFile: store('ca-key'), names: ['lb'] },
    access: { rootKeyFile: store('root') },
    secrets: { keyFile: store('new'), oldKeyFiles: [store('old')] },
    backup: { location: 's3://bucket' },
  }
  const build = (...identities: string[]) =>
    buildRecovery(machine, { written, config: parseConfig(written, 'test') }, identities)
  return { machine, written, build, path: machine.pathOf('recovery.yaml') }
}

test('every setting that names a file travels with that file', () => {
  const named = allSettings().flatMap(({ path }) => (/Files?$/.test(path) ? [path] : []))
  // The first two exclude tls.authorityKeyFile, which a cluster with a recovery file has.
  const others = ['tls.certificateFile', 'tls.keyFile', 'secrets.oldKeyFiles']
  // The recovery file holds the settings of this one instead.
  others.push('node.sharedFile')
  assert.deepEqual(named.sort(), [...Object.values(fileSettings), ...others].sort())
})

test("the file has the shared settings, the keys and the service's S3 variables", (t) => {
  const { machine, build, path } = setUp(t)
  const lines = Object.entries(variables).map((pair) => `${pair.join('=')}\n`)
  fs.writeFileSync(machine.pathOf('environment'), lines.join(''))
  writeRecoveryFile(out, path, build())
  const { settings, files } = readRecoveryFile(path)
  assert.equal(files['secrets-old-1.key'], 'text of old\n')
  assert.equal(files['s3.secret'], 'secret\n')
  const s3 = { endpoint: 'https://s3.example.com', accessKeyId: 'id' }
  assert.deepEqual(attachFiles(new MachineFiles('/e'), settings, files), {
    cluster: { name: 'prod', shards: 4 },
    tls: { names: ['lb'], authorityFile: '/e/authority.pem', authorityKeyFile: '/e/authority.key' },
    access: { rootKeyFile: '/e/root.key' },
    secrets: { keyFile: '/e/secrets.key', oldKeyFiles: ['/e/secrets-old-1.key'] },
    backup: { location: 's3://bucket', s3: { ...s3, secretAccessKeyFile: '/e/s3.secret' } },
  })
})

test("a new machine gets the environment and its CAs, but not the old node's identity", (t) => {
  const [old, { machine }] = [setUp(t), setUp(t)]
  const lost = old.machine.pathOf('private.pem')
  fs.writeFileSync(lost, 'a private CA')
  const lines = ['SCHEDD_NODE_ID=2', `OTHER=${lost}`, `NODE_EXTRA_CA_CERTS="${lost}"`]
  old.machine.write('environment', lines.join('\n'))
  const { files } = old.build()
  fs.rmSync(lost)
  const notes: string[] = []
  restoreEnvironment({ note: (text: string) => void notes.push(text) } as Output, machine, files)
  const { NODE_EXTRA_CA_CERTS: path = '', ...others } = parseEnv(machine.read('environment'))
  assert.deepEqual([fs.readFileSync(path, 'utf8'), others], ['a private CA', { OTHER: lost }])
  assert.match(notes.join(), /warning: OTHER/)

  machine.write('environment', 'OWN=1')
  restoreEnvironment(out, machine, files)
  assert.equal(machine.read('environment'), 'OWN=1')
})

test('a file whose time a YAML tool has spelled in its own way is still whole', (t) => {
  const { build, path } = setUp(t)
  const writtenTime = '2027-01-09T10:00:00.000Z'
  writeRecoveryFile(out, path, { ...build(), writtenTime })
  const text = fs.readFileSync(path, 'utf8')
  fs.writeFileSync(path, text.replace(writtenTime, '2027-01-09 11:00:00+01:00'))
  assert.equal(readRecoveryFile(path).writtenTime, writtenTime)
})

test('--identity takes a recovery file as well as a file of age-keygen', (t) => {
  const { build, path } = setUp(t)
  const keys = ['AGE-SECRET-KEY-1A', 'AGE-SECRET-KEY-1B']
  writeRecoveryFile(out, path, build(...keys))
  assert.deepEqual(readBackupIdentities(path), keys)
  fs.writeFileSync(path, `# AGE-SECRET-KEY-1OLD\r\n${keys.join('\r\n')}\r\n`)
  assert.deepEqual(readBackupIdentities(path), keys)
})

test('a file that Windows has saved again still restores', (t) => {
  const { build, path } = setUp(t)
  const recovery = build('AGE-SECRET-KEY-1A')
  writeRecoveryFile(out, path, recovery)
  const text = fs.readFileSync(path, 'utf8').replaceAll('\n', '\r\n')
  for (const encoding of ['utf8', 'utf16le'] as const) {
    fs.writeFileSync(path, `\uFEFF${text}`, encoding)
    assert.deepEqual(readRecoveryFile(path).files, recovery.files)
    assert.deepEqual(readBackupIdentities(path), ['AGE-SECRET-KEY-1A'])
  }
})

test('a truncated file is refused, and is not overwritten', (t) => {
  const { build, path } = setUp(t)
  writeRecoveryFile(out, path, build())
  const text = fs.readFileSync(path, 'utf8')
  for (const { index } of text.trimEnd().matchAll(/\n/g)) {
    fs.writeFileSync(path, text.slice(0, index))
    assert.throws(() => readRecoveryFile(path), /is not a whole recovery file/)
  }
  assert.throws(() => writeRecoveryFile(out, path, build()), /is not a whole recovery file/)
})

test('an earlier file is kept only if it has a key that the new one lacks', (t) => {
  const { machine, build, path } = setUp(t)
  const listKept = () =>
    fs.readdirSync(machine.directory).filter((name) => name.startsWith('recovery.yaml.'))
  writeRecoveryFile(out, path, build('one'))
  writeRecoveryFile(out, path, build('one', 'two'))
  assert.deepEqual(listKept(), [])
  writeRecoveryFile(out, path, build('two'))
  const kept = listKept().map((name) => readRecoveryFile(machine.pathOf(name)).backupIdentities)
  assert.deepEqual(kept, [['one', 'two']])
})

test('init refuses backup options that the service could not use', () => {
  const [directory, backup] = ['/e', 's3://bucket']
  assert.deepEqual(planBackups({ directory, backup }, variables)?.files, {
    's3.secret': 'secret\n',
  })
  const temporary = { ...variables, AWS_SESSION_TOKEN: 't' }
  assert.throws(() => planBackups({ directory, backup }, temporary), /needs a server and an access/)
  assert.throws(() => planBackups({ directory, backup: '/mnt', s3Region: 'r' }, {}), /no effect/)
  assert.throws(() => planBackups({ directory, encryptBackups: true }, {}), /no effect/)
})

test('a restored cluster gets a name that none before it had', () => {
  assert.equal(chooseName(['prod'], undefined), 'prod2')
  assert.equal(chooseName(['prod', 'prod2'], undefined), 'prod3')
  assert.equal(chooseName(['eu-9'], undefined), 'eu-10')
  assert.equal(chooseName(['x'.repeat(63)], undefined), `${'x'.repeat(62)}2`)
  assert.throws(() => chooseName(['prod2', 'prod'], 'prod'), /--name: prod is taken/)
})

test('a location that gets no more backups makes the file outdated', async (t) => {
  const { machine, written } = setUp(t)
  const config = parseConfig(
    { ...written, backup: { location: machine.directory, every: '1h' } },
    'test',
  )
  const newest = { backupId: 'b', clusterName: 'prod', completedMs: 0 }
  const explainAfter = (hours: number) => explainIfOutdated(config, newest, hours * 3_600_000)
  assert.equal(await explainAfter(3), undefined)
  assert.match((await explainAfter(4)) ?? '', /a backup is due every 1h/)
})

test('the drill notices a restore that would lose more than continuous backup promises', (t) => {
  const { machine, written } = setUp(t)
  const explain = (continuous: boolean, minutes: number, isPostdated = false) => {
    const backup = { location: machine.directory, every: '6h', continuous }
    const config = parseConfig({ ...written, backup }, 'test')
    return explainExcessLoss(config, { completeMs: 0, isPostdated }, minutes * 60_000) ?? ''
  }
  assert.deepEqual([explain(true, 4), explain(false, 60)], ['', ''])
  assert.match(explain(true, 6), /would lose changes from 1970/)
  assert.match(explain(false, 0, true), /end in the future/)
})

test("with the node's role, init does not store the key of the shell", () => {
  const options = { directory: '', backup: 's3://bucket', s3NodeRole: true } as const
  const plan = planBackups(options, variables)
  assert.deepEqual(plan?.backup['s3'], { endpoint: variables.AWS_ENDPOINT_URL, nodeRole: true })
  assert.deepEqual(plan?.files, {})
})
