// Checks that the rules of tidy.test.ts can fail. Each rule must report a bad snippet and accept a
// similar good one.

import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { findDownloadAddresses } from './addresses.ts'
import { findCycles, findFolderCycles, findLayerCycles } from './cycle-rules.ts'
import { checkNamedFiles } from './document-rules.ts'
import { checkImports } from './import-rules.ts'
import * as shape from './shape-rules.ts'
import { type Finding, type Manifest, sourceFile, type Tree } from './tree.ts'
import { checkJoinedNames, checkWords } from './word-rules.ts'

const manifest: Manifest = {
  imports: {
    '#base/*': './base/*.ts',
    '#raft/core': './raft/core/index.ts',
    '#raft/host': './raft/host/index.ts',
    '#raft/host/ports': './raft/host/ports.ts',
    '#engine/*': './engine/*.ts',
    '#machine': './engine/machine/index.ts',
    '#engine': './engine/index.ts',
    '#proto': './proto/index.ts',
    '#sdk': './sdk/index.ts',
    '#storage': './storage/index.ts',
    '#cli/local-cluster': './cli/local-cluster/index.ts',
  },
  dependencies: { pino: '1.0.0' },
}

const treeOf = (texts: Readonly<Record<string, string>>): Tree => ({
  manifest,
  files: Object.entries(texts).map(([path, text]) => sourceFile(path, text)),
})
const importFindings = (path: string, text: string): Finding[] =>
  checkImports(sourceFile(path, text), manifest)
const wordFindings = (path: string, text: string): Finding[] => checkWords(sourceFile(path, text))

describe('the import table', () => {
  const bad: readonly (readonly [string, string])[] = [
    ['base/a.ts', "import { x } from '#raft/core'"],
    ['base/a.ts', "import fs from 'node:fs'"],
    ['raft/core/a.ts', "import { x } from '#machine'"],
    ['raft/core/a.ts', "import { x } from '#proto'"],
    ['raft/core/a.ts', "import pino from 'pino'"],
    ['raft/core/a.ts', "import type { Buffer } from 'node:buffer'"],
    ['engine/machine/a.ts', "export * from '#raft/core'"],
    ['engine/machine/a.ts', "import { x } from '../errors.ts'"],
    ['raft/host/a.ts', "import { x } from '#storage'"],
    ['raft/host/a.ts', "import { x } from '../core/raft.ts'"],
    ['storage/a.ts', "import { x } from '#raft/core'"],
    ['storage/a.ts', "import type { x } from '#raft/host'"],
    ['storage/a.ts', "const m = await import('#engine')"],
    ['engine/a.ts', "import { x } from './machine/apply.ts'"],
    ['engine/a.ts', "import { x } from '#sdk'"],
    ['cli/a.ts', "const rig = await import('../test-cluster/rig/load.ts')"],
    ['engine/a.ts', "import { x } from '#cli/local-cluster'"],
    ['engine/services/a.ts', "import { x } from '../../engine/b.ts'"],
    ['engine/shard/a.ts', "import type { x } from '#engine/leader/b'"],
    ['engine/api/tasks/a.ts', "import { x } from '#engine/node/node'"],
    ['engine/api/tasks/a.ts', "import { x } from '#engine/api/request/b'"],
    ['engine/api/a.ts', "import { x } from '#engine/machine/apply'"],
    ['engine/api/a.ts', "import { x } from './testing/fixture.ts'"],
    ['sdk/a.ts', "import { x } from '../engine/index.ts'"],
    ['sdk/a.ts', "import { x } from '#base/assert'"],
    ['proto/a.ts', "import { x } from '#base/assert'"],
    ['cli/a.ts', "import { x } from '#machine'"],
    ['cli/a.ts', "import { x } from '#raft/core'"],
    ['cli/a.ts', "import { x } from '../bench/main.ts'"],
    ['test-cluster/a.ts', "import { x } from '../bench/main.ts'"],
    ['engine/a.ts', "import { x } from 'left-out'"],
    ['engine/a.ts', "import { x } from 'fs'"],
    ['engine/machine/a.test.ts', "import { x } from '../errors.ts'"],
  ]
  for (const [path, text] of bad) {
    test(`refuses ${text} in ${path}`, () => assert.equal(importFindings(path, text).length, 1))
  }
  const good: readonly (readonly [string, string])[] = [
    ['raft/core/a.ts', "import { assert } from '#base/assert'"],
    ['raft/core/a.ts', "import { x } from './b.ts'"],
    ['raft/host/a.ts', "import { x } from '#raft/core'"],
    [
      'storage/a.ts',
      "import type { x } from '#raft/core'\nimport type { y } from '#raft/host/ports'",
    ],
    ['engine/shard/codec/a.ts', "import { x } from '../errors.ts'\nimport { y } from '#machine'"],
    ['engine/a.ts', "import pino from 'pino'\nimport fs from 'node:fs'"],
    ['engine/operations/tasks/a.ts', "import { x } from '#engine/api/request/b'"],
    ['engine/leader/a.ts', "import { x } from '#engine/shard/b'"],
    ['engine/shard/testing/a.ts', "import { x } from '#engine/api/b'"],
    ['sdk/a.ts', "import { x } from '../proto/index.ts'"],
    ['cli/a.ts', "import { x } from '#sdk'\nimport { d } from '#engine'"],
    ['test-cluster/sim/a.ts', "import { x } from '#engine'"],
    ['bench/a.ts', "import { x } from '../engine/machine/wheel.ts'"],
    ['raft/core/a.test.ts', "import test from 'node:test'\nimport { s } from '#cli/local-cluster'"],
    [
      'base/a.ts',
      "// import { x } from '#raft/core'\nconst text = \"import { x } from '#raft/core'\"",
    ],
  ]
  for (const [path, text] of good) {
    test(`allows ${text} in ${path}`, () => assert.deepEqual(importFindings(path, text), []))
  }
})

describe('the graph', () => {
  test('cycles are found, also over subpath imports; types count in product code', () => {
    const cyclic = treeOf({
      'base/a.ts': "import { b } from './b.ts'",
      'base/b.ts': "export { c } from '#base/c'",
      'base/c.ts': "import { a } from './a.ts'",
    })
    assert.equal(findCycles(cyclic).length, 1)
    assert.match(
      findCycles(cyclic)[0]?.message ?? '',
      /a\.ts → base\/b\.ts → base\/c\.ts → base\/a/,
    )
    const ofTypes = treeOf({
      'base/a.ts': "import { b } from './b.ts'",
      'base/b.ts': "import type { A } from './a.ts'",
    })
    assert.equal(findCycles(ofTypes).length, 1)
  })
  test('folders can form a cycle although no files do', () => {
    const files = { 'cli/a.ts': '', 'cli/commands/b.ts': "import { a } from '../a.ts'" }
    const importer = "import { b } from './commands/b.ts'"
    const cyclic = treeOf({ ...files, 'cli/c.ts': importer })
    assert.deepEqual(findCycles(cyclic), [])
    assert.equal(findFolderCycles(cyclic).length, 1)
    assert.deepEqual(findFolderCycles(treeOf({ ...files, 'cli/main.ts': importer })), [])
  })
  test('two folders that may import everything must not import each other', () => {
    const oneWay = { 'bench/a.ts': "import { b } from '../test-cluster/rig/b.ts'" }
    const back = { 'test-cluster/rig/c.ts': "import { d } from '../../bench/d.ts'" }
    assert.deepEqual(findLayerCycles(treeOf(oneWay)), [])
    assert.equal(findLayerCycles(treeOf({ ...oneWay, ...back })).length, 1)
  })
  test('a dynamic import and a type import can form a cycle', () => {
    const tree = treeOf({
      'cli/commands/a.ts': "await import('../setup/b.ts')",
      'cli/setup/b.ts': "import type { A } from '../commands/a.ts'",
    })
    assert.equal(findCycles(tree).length, 1)
    assert.equal(findFolderCycles(tree).length, 1)
  })
})

describe('words', () => {
  const pure = [
    'function f(): Promise<void> {}',
    'async function f() {}',
    'await f()',
    'a.localeCompare(b)',
    'const x = 2 ** n',
    'Math.log2(n)',
    'const text = `${await f()}`',
  ]
  for (const text of pure) {
    test(`refuses ${text} in a pure folder`, () => {
      assert.notEqual(wordFindings('raft/core/a.ts', text).length, 0)
      assert.notEqual(wordFindings('engine/machine/a.ts', text).length, 0)
    })
  }
  const innocent = [
    '// Date, Promise and process are banned here',
    "const text = 'await the Date'",
    'const text = `process ${x} Date`',
    'const pattern = /Date|await/',
    'Math.floor(x / 2)',
    'const max = 2 ** 48',
  ]
  for (const text of innocent) {
    test(`allows ${text} in a pure folder`, () => {
      assert.deepEqual(wordFindings('raft/core/a.ts', text), [])
    })
  }
  const anywhere = [
    'const t = new Date()',
    'const id = randomUUID()',
    'randomBytes(16)',
    'f({ a, ...{ b, c } })',
    'class A { #a = 1; private b = 2 }',
  ]
  for (const text of anywhere) {
    test(`refuses ${text} in a shell`, () => {
      assert.equal(wordFindings('engine/a.ts', text).length, 1)
    })
  }
  const allowed: readonly (readonly [string, string])[] = [
    ['bench/a.ts', 'const t = new Date()'],
    ['engine/node/process/environment.ts', 'const random = randomInt'],
    ['sdk/a.ts', 'randomUUID()'],
    ['engine/a.ts', 'const t = new Date(atMs)'],
    ['engine/a.ts', 'f({ ...a, ...(b ? { c } : {}) }, [...set])'],
    ['engine/a.ts', 'class A { #a = 1; private constructor() {} }'],
    ['engine/a.ts', 'class A { private a = 1 }'],
    ['raft/core/a.test.ts', 'test("x", async () => { await f() })'],
  ]
  for (const [path, text] of allowed) {
    test(`allows ${text} in ${path}`, () => assert.deepEqual(wordFindings(path, text), []))
  }
  test('only one file of the engine joins a namespace and an id', () => {
    const count = (path: string): number =>
      checkJoinedNames(sourceFile(path, 'f(`${task.namespace}/${id}`)')).length
    assert.equal(count('engine/api/a.ts'), 1)
    assert.equal(count('engine/machine/qualified-name.ts'), 0)
  })
})

describe('shape', () => {
  test('names say what a file owns', () => {
    const names = ['engine/utils/a.ts', 'engine/string-utils.ts', 'base/helpers.ts']
    for (const name of names) assert.equal(shape.checkName(sourceFile(name, '')).length, 1, name)
    for (const name of ['engine/task-table.ts', 'base/utility-ratio.ts', 'engine/a.test.ts']) {
      assert.deepEqual(shape.checkName(sourceFile(name, '')), [])
    }
  })
  test('a file begins with a comment', () => {
    const opening = (path: string, text: string): number =>
      shape.checkOpening(sourceFile(path, text)).length
    assert.equal(opening('engine/a.ts', 'const x = 1'), 1)
    assert.equal(opening('engine/a.ts', '// Owns x.\nconst x = 1'), 0)
    assert.equal(opening('engine/a.test.ts', '// Run: slow\nconst x = 1'), 1)
    assert.equal(opening('bin/a.mjs', '#!/usr/bin/env node\n// Starts.\n'), 0)
  })
})

describe('repository', () => {
  const host = (first: string): string => [first, 'example', 'org'].join('.')
  const bad: readonly (readonly [string, string])[] = [
    ['package-lock.json', '"resolved": "x"'],
    ['.npmrc', 'registry=x'],
    ['sdk/.npmrc', '@scope:registry = x'],
    ['README.md', `see ${host('registry')}`],
    ['deploy/install.sh', `curl https://${host('dl')}/x`],
    ['engine/a.ts', `const a = 'https://${host('downloads')}/x'`],
    ['deploy/Dockerfile', 'FROM some.host/node:24'],
  ]
  for (const [path, text] of bad) {
    test(`refuses ${text} in ${path}`, () => {
      assert.equal(findDownloadAddresses({ path, text }).length, 1)
    })
  }
  test('allows what only looks like an address', () => {
    const texts: readonly (readonly [string, string])[] = [
      ['engine/node/monitoring/metrics.ts', 'registry.counter.inc()'],
      ['README.md', 'https://example.org/docs and registry.json'],
      ['deploy/Dockerfile', 'FROM node:24'],
    ]
    for (const [path, text] of texts) assert.deepEqual(findDownloadAddresses({ path, text }), [])
  })
  test('documents that name missing files are found', () => {
    const text = 'R1: `raft/core/raft.ts`\nW1: `engine/machine/wheel.ts`, see https://a.b/docs/x.md'
    const exists = (path: string): boolean => path === 'raft/core/raft.ts'
    const findings = checkNamedFiles({ path: 'ARCHITECTURE.md', text }, exists)
    assert.deepEqual(
      findings.map((finding) => finding.line),
      [2],
    )
  })
})
