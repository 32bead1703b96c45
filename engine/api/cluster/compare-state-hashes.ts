// Checks a shard's consistency by comparing its replicas' state hashes (`digest` in the API) at a
// log index that all have applied. A replica whose hash differs is damaged, and
// docs/operate/restore.md describes the repair.

import type { StateHashAnswer } from '#engine/cluster/node-calls'
import type { Output } from '#engine/kernel/wire-types'
import { type ApiNode, replicaUnfitError } from './api-node.ts'
import { formatStateHash, type ReplicaView } from './cluster-view.ts'

export async function compareStateHashes(
  node: Pick<ApiNode, 'cluster'>,
  raftGroup: number,
  replicas: readonly ReplicaView[],
): Promise<Output<'CompareShardDigestsResponse'>> {
  const answers = await Promise.all(
    replicas.map(({ nodeId }) =>
      node.cluster.tryCall(nodeId, 'digests', { group: raftGroup, from: 1 }),
    ),
  )
  const answered = answers.flatMap((answer) => (answer?.digests.length ? [answer] : []))
  const index = findCommonIndex(answered)
  if (answered.length < 2 || index === 0) {
    throw replicaUnfitError(
      `shard ${raftGroup}: fewer than two replicas have a recent entry in common; ` +
        'those that were ' +
        'away for long, or that have just started, can be compared after the next entries',
    )
  }
  const compared = replicas.map((replica, at) => {
    const found = answers[at]?.digests.find((each) => each.index === index)
    return {
      ...replica,
      digest: found ? formatStateHash(found) : '',
      digestIndex: `${found?.index ?? 0}`,
    }
  })
  const stateHashes = new Set(
    compared.map(({ digest }) => digest).filter((stateHash) => stateHash !== ''),
  )
  return { equal: stateHashes.size === 1, index: String(index), replicas: compared }
}

/**
 * Returns the highest log index for which every replica still has a state hash, or 0 if there is
 * none.
 */
export function findCommonIndex(all: readonly StateHashAnswer[]): number {
  const [first, ...others] = all
  if (first === undefined) return 0
  const remembered = others.map(({ digests }) => new Set(digests.map(({ index }) => index)))
  const common = first.digests.findLast(({ index }) => remembered.every((set) => set.has(index)))
  return common?.index ?? 0
}
