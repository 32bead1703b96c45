// Damages write-ahead logs in many ways ("rot"). A seed determines one log and the cases of damage
// to it. log-rot.ts checks the result.

import { createPrng } from '#base/prng'
import { logShapes, recordHistory } from './log-histories.ts'
import { drawRot, judgeRot, type RotKind, rotKinds, type RotOutcome } from './log-rot.ts'

const casesPerSeed = 140

/** Reports the outcome of each case, and throws at the first case that fails. */
export async function runRotCases(
  seeds: readonly number[],
  onCase: (outcome: RotOutcome) => void,
): Promise<void> {
  const kinds = Object.keys(rotKinds) as RotKind[]
  for (const seed of seeds) {
    const shape = logShapes[seed % logShapes.length] as (typeof logShapes)[number]
    const history = await recordHistory(shape, seed)
    const prng = createPrng(seed)
    for (let at = 0; at < casesPerSeed; at += 1) {
      const kind = kinds[at % kinds.length] as RotKind
      try {
        onCase(await judgeRot(history, drawRot(prng, history, kind)))
      } catch (cause) {
        throw new Error(`seed ${seed}: ${kind} in a log of the shape "${shape.name}"`, { cause })
      }
    }
  }
}
