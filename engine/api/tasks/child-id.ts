// The ids of children. They follow from names, so they are the same in a retry and after a restore.

import { idOf, siblingKey, type Stage } from '#machine'
import { digestOf } from './task-extras.ts'

/** The part before the `@` is the root's, which keeps a family on one shard. */
export function familyPrefix(memberId: string): string {
  return `${memberId.split('@')[0]}@c-`
}

export function keyOfChild(parentKey: string, stage: Stage, name: string): string {
  const parentId = idOf(parentKey)
  const digest = digestOf(`${parentId}\n${stage}\n${name}`).slice(0, 24)
  return siblingKey(parentKey, familyPrefix(parentId) + digest)
}
