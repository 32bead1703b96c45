// Tests the SDK's generated files. A failure means that the SDK lacks a field of the API, or has
// one that the API lacks.

import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import protobuf from 'protobufjs'
import { formatFiles, generatedFiles } from './files.ts'
import { projectRoot, readSchema } from './model.ts'

const root = readSchema()

test('sdk/generated is up to date', () => {
  for (const [path, text] of formatFiles(generatedFiles(root))) {
    const isCurrent = readFileSync(join(projectRoot, path), 'utf8') === text
    assert.ok(isCurrent, `${path} is stale: run "npm run generate"`)
  }
})

test('a new field reaches the types, the check, the mask and both conversions', () => {
  protobuf.parse('syntax = "proto3"; package sched.v1; message Novelty { int64 size = 1; }', root)
  const part = new protobuf.Field('newPart', 900, 'Novelty')
  root.lookupType('sched.v1.Task').add(part)
  const waits = new protobuf.Field('newWaits', 900, 'google.protobuf.Duration', 'repeated')
  root.lookupType('sched.v1.ScheduleSpec').add(waits)
  for (const field of [part, waits]) field.resolve()
  const all = [...generatedFiles(root).values()].join('')
  for (const expected of [
    'readonly newPart?: NoveltyInput',
    // A released type gains only optional fields, while a new type has required ones.
    'readonly newPart?: Novelty | undefined',
    'readonly size: number',
    'newPart: checkNoveltyInput',
    "newPart: 'new_part'",
    'noveltyToWire(input.newPart)',
    'size: Number(wire.size)',
    "newWaitsMs: 'spec.new_waits'",
    "newWaits: wireDurations(input.newWaitsMs, 'newWaitsMs')",
    'newWaitsMs: durationsOf(wire.newWaits)',
    'newWaitsMs: spec.newWaitsMs',
  ]) {
    assert.ok(all.includes(expected), expected)
  }
})
