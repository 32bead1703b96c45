// Decides which scenes play, and when. A scene starts from the snapshots of the scenes that it
// needs, so it waits for those, and is skipped if one of them fails.

interface Dependent<T> {
  readonly needs: readonly T[]
}

export type Verdict = 'passed' | 'failed' | 'skipped'

/** Adds the scenes whose snapshots are needed but missing. */
export function withPrerequisites<T extends Dependent<T>>(
  chosen: readonly T[],
  hasSnapshot: (scene: T) => boolean,
): T[] {
  const expand = (scene: T): T[] => [
    ...scene.needs.filter((need) => !hasSnapshot(need)).flatMap(expand),
    scene,
  ]
  return [...new Set(chosen.flatMap(expand))]
}

/** Plays up to `jobs` scenes at once, the earlier ones first. `play` says whether one passed. */
export async function playInOrder<T extends Dependent<T>>(
  planned: readonly T[],
  jobs: number,
  play: (scene: T) => Promise<boolean>,
): Promise<Map<T, Verdict>> {
  const verdicts = new Map<T, Verdict>(planned.map((scene) => [scene, 'skipped']))
  const waiting = new Set(planned)
  const playing = new Set<Promise<void>>()
  const isReady = ({ needs }: T): boolean =>
    needs.every((need) => !verdicts.has(need) || verdicts.get(need) === 'passed')
  for (;;) {
    for (const scene of [...waiting].filter(isReady).slice(0, jobs - playing.size)) {
      waiting.delete(scene)
      const played = play(scene).then((hasPassed) => {
        verdicts.set(scene, hasPassed ? 'passed' : 'failed')
        playing.delete(played)
      })
      playing.add(played)
    }
    if (playing.size === 0) return verdicts
    await Promise.race(playing)
  }
}
