// Checks the rules of STYLE.md that oxlint cannot check. Each failure names the file and the line.

import assert from 'node:assert/strict'
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { describe, test } from 'node:test'
import { findDownloadAddresses } from './scripts/tidy/addresses.ts'
import { findCycles, findFolderCycles, findLayerCycles } from './scripts/tidy/cycle-rules.ts'
import { checkNamedFiles } from './scripts/tidy/document-rules.ts'
import { checkImports } from './scripts/tidy/import-rules.ts'
import * as shape from './scripts/tidy/shape-rules.ts'
import { type Finding, readTextFiles, readTree, type SourceFile } from './scripts/tidy/tree.ts'
import { checkJoinedNames, checkWords } from './scripts/tidy/word-rules.ts'

const root = import.meta.dirname
const tree = readTree(root)
const texts = readTextFiles(root)

function assertNone(findings: readonly Finding[]): void {
  const lines = findings.map((finding) => `${finding.path}:${finding.line}: ${finding.message}`)
  assert.equal(lines.length, 0, `${lines.length} findings\n${lines.join('\n')}`)
}

function everyFile(rule: (file: SourceFile) => readonly Finding[]): Finding[] {
  return tree.files.flatMap(rule)
}

test('the tree was read', () => {
  // Without this, a wrong path would make every rule below green.
  assert.ok(tree.files.some((file) => file.path === 'base/assert.ts'))
  assert.ok(texts.some((file) => file.path === 'package-lock.json'))
})

describe('imports', () => {
  test('follow the layers of ARCHITECTURE.md', () => {
    assertNone(everyFile((file) => checkImports(file, tree.manifest)))
  })
  test('have no cycles', () => assertNone(findCycles(tree)))
  test('have no cycles among folders', () => assertNone(findFolderCycles(tree)))
  test('have no cycles among layers, rigs and tools', () => assertNone(findLayerCycles(tree)))
})

describe('words', () => {
  test('bans hold', () => assertNone(everyFile(checkWords)))
  test('names are joined in one place', () => assertNone(everyFile(checkJoinedNames)))
})

describe('shape', () => {
  test('files are named for what they own', () => assertNone(everyFile(shape.checkName)))
  test('files begin with a comment', () => assertNone(everyFile(shape.checkOpening)))
})

describe('repository', () => {
  test('no download addresses', () => assertNone(texts.flatMap(findDownloadAddresses)))
  test('documents name files that exist', () => {
    const documents = texts.filter((file) => namesFiles.includes(file.path))
    assertNone(documents.flatMap((file) => checkNamedFiles(file, (p) => existsSync(join(root, p)))))
  })
})

const namesFiles = ['README.md', 'ARCHITECTURE.md', 'CONTRIBUTING.md']
