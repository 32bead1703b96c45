// Lists the schedulers in a comparison. The first is the reference with which the others are
// compared.

import { unpackReleased } from '../test-cluster/released/released-program.ts'
import type { BenchArguments } from './arguments.ts'
import type { Contestant } from './comparison.ts'
import { Lab } from './lab.ts'
import { PeerLab } from './peers/peer-lab.ts'
import { installPeerPackages } from './peers/peer-packages.ts'
import { peers } from './peers/peers.ts'

export function contestants(directory: string): [Contestant, ...Contestant[]] {
  const schedd = (nodes: 1 | 3): Contestant => ({
    id: nodes === 1 ? 'schedd-1' : 'schedd',
    name: nodes === 1 ? 'schedd, 1 node' : 'schedd, 3 nodes',
    durability: nodes === 1 ? 'D2' : 'D3',
    open: (batch) => Lab.open({ nodes, directory, batch }),
  })
  return [
    schedd(3),
    schedd(1),
    ...peers.map((peer) => ({
      ...peer,
      open: async () => {
        await installPeerPackages()
        return await PeerLab.open(peer)
      },
    })),
  ]
}

export async function findProgram(
  version: NonNullable<BenchArguments['against']>,
): Promise<string> {
  return 'folder' in version ? version.folder : await unpackReleased(version)
}

/** Returns three nodes of an earlier version, whose code is in the folder `program`. */
export function describeEarlier(version: string, program: string, directory: string): Contestant {
  return {
    id: version,
    name: `schedd ${version}, 3 nodes`,
    durability: 'D3',
    open: (batch) => Lab.open({ nodes: 3, directory, batch, program }),
  }
}
