// Compares the Python client of the last release with today's, using griffe. A failure means that a
// public name or parameter is gone, has moved or has another default.

import assert from 'node:assert/strict'
import { join } from 'node:path'
import { type TestContext, test } from 'node:test'
import { checkout, run } from '../programs/project.ts'
import { lastRelease, unpackReleased } from '../released-program.ts'
import { orSkip } from '#test-cluster/rig/servers/missing-tool'
import { pypiPackages } from '#test-cluster/rig/servers/pypi-packages'
import { assertOnlyKnownBreaks } from './known-breaks.ts'
import { writeSources } from './planted-sources.ts'

const sources = 'clients/python/src'

/** Skips the test and returns undefined if griffe is not available. */
async function listBreaks(t: TestContext, old: string, now: string): Promise<string[] | undefined> {
  const python = await orSkip(t, pypiPackages('griffe', ['griffelib==2.5.0']))
  if (python === undefined) return undefined
  const project = { cwd: import.meta.dirname, env: python.env, signal: t.signal }
  const output = await run(project, [python.path, 'compare-python.py', old, now])
  return output.split('\n').filter(Boolean)
}

test(`the Python API of ${lastRelease.version} is still there`, async (t) => {
  const folder = await orSkip(t, unpackReleased(lastRelease))
  const breaks = folder && (await listBreaks(t, join(folder, sources), join(checkout, sources)))
  if (breaks) assertOnlyKnownBreaks('python', breaks)
})

test('a moved field is noticed, and so is a lost method of a class that is not exported', async (t) => {
  const writePackage = (fields: readonly string[], method: string): string =>
    writeSources(t, {
      'schedd/__init__.py': 'from schedd._own import Client, Task\n__all__ = ["Client", "Task"]',
      'schedd/_own.py': [
        'from dataclasses import dataclass',
        `@dataclass\nclass Task:${fields.map((name) => `\n  ${name}: int = 0`).join('')}`,
        `class Queues:\n  def ${method}(self): ...`,
        'class Client:\n  def _bind(self):\n    self.queues = Queues()',
      ].join('\n'),
    })
  const breaks = await listBreaks(t, writePackage(['a'], 'pause'), writePackage(['b', 'a'], 'halt'))
  if (breaks === undefined) return
  assert.deepEqual(breaks, [
    'schedd._own.Queues.pause: Public object was removed',
    'schedd._own.Task.__init__(a): Positional parameter was moved',
  ])
})

test('a lost base counts for a TypedDict by its keys, and for other classes itself', async (t) => {
  const writePackage = (keys: string, failure: string): string =>
    writeSources(t, {
      'schedd/__init__.py': [
        'from typing import TypedDict',
        'class _Base(TypedDict):\n  a: int',
        `class Keys(${keys}):\n  b: int`,
        `class Failure(${failure}): ...`,
      ].join('\n'),
    })
  const old = writePackage('_Base', 'ValueError')
  const breaks = await listBreaks(t, old, writePackage('TypedDict', 'Exception'))
  if (breaks === undefined) return
  assert.deepEqual(breaks, [
    'schedd.Failure: Base class was removed',
    'schedd.Keys.a: Public object was removed',
  ])
})
