// Uses the features of the last release at each stage of an upgrade from it. A new node must refuse
// none of them, and after a rollback the release must read what the new nodes have stored.

import { level12Namespace } from '../fill/level-12.ts'
import { level13Namespace } from '../fill/level-13.ts'
import { level14Namespace } from '../fill/level-14.ts'
import { level15Namespace } from '../fill/level-15.ts'
import { level16Namespace } from '../fill/level-16.ts'
import { ask } from '../rest.ts'
import { useLevel12 } from './level-12.ts'
import { useLevel13 } from './level-13.ts'
import { useLevel14 } from './level-14.ts'
import { useLevel15 } from './level-15.ts'
import { useLevel16 } from './level-16.ts'

const levels = [
  { namespace: level12Namespace, use: useLevel12 },
  { namespace: level13Namespace, use: useLevel13 },
  { namespace: level14Namespace, use: useLevel14 },
  { namespace: level15Namespace, use: useLevel15 },
  { namespace: level16Namespace, use: useLevel16 },
]

export async function prepareFeatures(address: string): Promise<void> {
  for (const { namespace } of levels) await ask(address, namespace.call, namespace.body)
}

/** The stage's name becomes part of the ids, so no stage may begin with the name of another. */
export async function useFeatures(address: string, stage: string): Promise<void> {
  await Promise.all(levels.map(({ use }) => use(address, stage)))
}
