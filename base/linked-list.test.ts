// Tests the linked list. A failure means that a cache evicts the wrong record, or never evicts one.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import * as fc from '#fast-check'
import { type Linked, LinkedList } from './linked-list.ts'

interface Member extends Linked<Member> {
  readonly id: number
}

test('members are in the order in which they came, whichever have left', async () => {
  await fc.assert(
    fc.property(fc.array(fc.nat(4), { maxLength: 40, size: 'max' }), (toggled) => {
      const unlinked = { previous: undefined, next: undefined }
      const members = [0, 1, 2, 3, 4].map((id): Member => ({ id, ...unlinked }))
      const list = new LinkedList<Member>()
      const model = new Set<number>()
      for (const id of toggled) {
        const member = members[id] as Member
        assert.equal(list.has(member), model.has(id))
        if (model.delete(id)) list.remove(member)
        else {
          model.add(id)
          list.push(member)
        }
        const found = []
        for (let one = list.first; one !== undefined; one = one.next) found.push(one.id)
        assert.deepEqual([found, list.size], [[...model], model.size])
      }
    }),
  )
})
