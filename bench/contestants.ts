// Lists the schedulers in a comparison. The first is the reference with which the others are
// compared.

import { unpackReleased } from '../test-cluster/released/released-program.ts'
import { redisProgram } from '../test-cluster/rig/servers/redis.ts'
import type { BenchArguments } from './arguments.ts'
import type { Contestant } from './comparison.ts'
import { Lab } from './lab.ts'
import { PeerLab } from './peers/peer-lab.ts'
import { installPeerPackages } from './peers/peer-packages.ts'
import { peers } from './peers/peers.ts'

export function contestants(options: BenchArguments): [Contestant, ...Contestant[]] {
  return [
    describeSchedd(options),
    { ...describeSchedd({ ...options, nodes: 1 }), id: 'schedd-1' },
    ...peers.map((peer) => ({
      ...peer,
      open: async () => {
        await installPeerPackages()
        return await PeerLab.open(peer, options.customers)
      },
    })),
  ]
}

export async function findProgram(
  version: NonNullable<BenchArguments['against']>,
): Promise<string> {
  return 'folder' in version ? version.folder : await unpackReleased(version)
}

/** Describes a cluster of this version, or of an earlier one whose code is in `program`. */
export function describeSchedd(
  { nodes, nodeMemory, directory, customers, smoke }: BenchArguments,
  earlier?: { readonly version: string; readonly program: string },
): Contestant {
  const size = nodes === 1 ? '1 node' : `${nodes} nodes`
  return {
    id: earlier?.version ?? 'schedd',
    name: earlier ? `schedd ${earlier.version}, ${size}` : `schedd, ${size}`,
    durability: nodes === 1 ? 'D2' : 'D3',
    open: () => Lab.open({ ...earlier, nodes, nodeMemory, directory, customers, smoke }),
  }
}

/** Downloads what the other sides of a realistic run need, since that run has no network. */
export async function fetchContestants(options: BenchArguments): Promise<void> {
  if (options.against !== undefined) await findProgram(options.against)
  if (options.peers.length > 0) await Promise.all([installPeerPackages(), redisProgram()])
}
