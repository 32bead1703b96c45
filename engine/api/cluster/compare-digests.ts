// Checks a shard's consistency by comparing its replicas' state hashes (`digest` in the API) at a
// log index that all have applied. A replica whose hash differs is damaged, and
// docs/operate/recovery.md describes the repair.

import type { DigestAnswer } from '#engine/cluster/node-calls'
import type { Output } from '#engine/kernel/wire-types'
import { type ApiNode, unfit } from './api-node.ts'
import { digestText, type ReplicaView } from './cluster-view.ts'

export async function compareDigests(
  node: Pick<ApiNode, 'cluster'>,
  group: number,
  replicas: readonly ReplicaView[],
): Promise<Output<'CompareShardDigestsResponse'>> {
  const answers = await Promise.all(
    replicas.map(({ nodeId }) => node.cluster.tryCall(nodeId, 'digests', { group, from: 1 })),
  )
  const answered = answers.flatMap((answer) => (answer?.digests.length ? [answer] : []))
  const index = commonIndex(answered)
  if (answered.length < 2 || index === 0) {
    throw unfit(
      `shard ${group}: fewer than two replicas have a recent entry in common; those that were ` +
        'away for long, or that have just started, can be compared after the next entries',
    )
  }
  const compared = replicas.map((replica, at) => {
    const found = answers[at]?.digests.find((each) => each.index === index)
    return {
      ...replica,
      digest: found ? digestText(found) : '',
      digestIndex: `${found?.index ?? 0}`,
    }
  })
  const digests = new Set(compared.map(({ digest }) => digest).filter((digest) => digest !== ''))
  return { equal: digests.size === 1, index: String(index), replicas: compared }
}

/**
 * Returns the highest log index for which every replica still has a state hash, or 0 if there is
 * none.
 */
export function commonIndex(all: readonly DigestAnswer[]): number {
  const [first, ...others] = all
  if (first === undefined) return 0
  const remembered = others.map(({ digests }) => new Set(digests.map(({ index }) => index)))
  const common = first.digests.findLast(({ index }) => remembered.every((set) => set.has(index)))
  return common?.index ?? 0
}
