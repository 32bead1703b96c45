// Derives the id of a child task from its parent's id and its own name, so that a retried request
// or a restored cluster produces the same id.

import { idOf, siblingKey, type Stage } from '#machine'
import { sha256Hex } from '../input/task-extras.ts'

/**
 * Returns the id prefix of all descendants of a root task. The part of an id before the `@` selects
 * the shard, so reusing the root's keeps the whole family on one shard.
 */
export function familyPrefix(memberId: string): string {
  return `${memberId.split('@')[0]}@c-`
}

export function keyOfChild(parentKey: string, stage: Stage, name: string): string {
  const parentId = idOf(parentKey)
  const digest = sha256Hex(`${parentId}\n${stage}\n${name}`).slice(0, 24)
  return siblingKey(parentKey, familyPrefix(parentId) + digest)
}
