// Tests the overlay, the cache in front of the state store. A failure means that memory grows with
// every written payload, or that every task is reread from disk when it is due.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { Overlay } from './overlay.ts'

interface Note {
  readonly key: string
  bytes: number
  isSoon: boolean
}

class Notes {
  readonly #records = new Map<string, Note>()
  readonly overlay = new Overlay<Note, undefined, undefined, 'note'>(
    {
      type: 'note',
      timerOf: () => undefined,
      partOf: () => undefined,
      bytesOf: ({ bytes }) => bytes,
      readStored: (key) => this.#records.get(key),
      keep: ({ isSoon }) => isSoon,
    },
    { recordsMax: 100, bytesMax: 1_000 },
  )

  add(key: string, bytes: number, isSoon = true): void {
    this.overlay.insert({ key, bytes, isSoon })
  }

  flush(): void {
    for (const { key, record } of this.overlay.freeze()) {
      if (record !== undefined) this.#records.set(key, { ...record })
    }
    this.overlay.confirmFlush()
    this.overlay.checkInvariants()
  }

  kept(): string[] {
    return this.overlay.inMemory().map(({ key }) => key)
  }
}

test('what was written stays in memory while there is room; what is read displaces the oldest', () => {
  const notes = new Notes()
  for (let i = 0; i < 30; i += 1) notes.add(`n${i}`, 300)
  notes.flush()
  assert.deepEqual(notes.kept(), ['n0', 'n1', 'n2'])
  notes.add('large', 5_000)
  notes.flush()
  notes.overlay.read('n29')
  assert.deepEqual(notes.kept(), ['n1', 'n2', 'n29'])
  notes.overlay.read('large')
  assert.deepEqual(notes.kept(), ['large'])
  notes.overlay.read('n0')
  assert.deepEqual(notes.kept(), ['n0'])
})

test('OVERLAY-4: a record that the cache forgot, or read again, can still be changed', () => {
  for (const readsAgain of [false, true]) {
    const notes = new Notes()
    notes.add('a', 600)
    notes.add('b', 600)
    notes.flush()
    const note = notes.overlay.read('a')
    assert.ok(note !== undefined)
    notes.overlay.read('b')
    if (readsAgain) assert.notEqual(notes.overlay.read('a'), note)
    notes.overlay.beforeChange(note)
    note.bytes = 7
    notes.overlay.afterChange(note)
    notes.flush()
    assert.equal(notes.overlay.read('a')?.bytes, 7)
  }
})

test('what changes leaves its room to others', () => {
  const notes = new Notes()
  notes.add('a', 400)
  notes.add('b', 10)
  notes.flush()
  for (let i = 0; i < 20; i += 1) {
    const note = notes.overlay.read('a')
    assert.ok(note !== undefined)
    notes.overlay.beforeChange(note)
    note.bytes = 400 - i
    notes.overlay.afterChange(note)
    notes.flush()
  }
  assert.deepEqual(notes.kept().sort(), ['a', 'b'])
})

test('what is not needed soon is read from disk again', () => {
  const notes = new Notes()
  notes.add('far', 10, false)
  notes.add('near', 10)
  notes.flush()
  assert.deepEqual(notes.kept(), ['near'])
  assert.equal(notes.overlay.read('far')?.bytes, 10)
})
