// Stores the addresses of peers that joined after this node's configuration was written. The
// metadata group has them too, but a node that has lost its replica of that group must still know
// whom to ask for a new one.

import type { StateStore } from '#storage'
import type { PeerAddress } from '../transport/peer-network.ts'
import { readValue, writeValues } from './node-identity.ts'

export function readUnlistedPeers(store: StateStore): PeerAddress[] {
  return JSON.parse(readValue(store, 'unlistedPeers') ?? '[]') as PeerAddress[]
}

export async function rememberUnlistedPeers(
  store: StateStore,
  { all, listed }: Readonly<Record<'all' | 'listed', readonly PeerAddress[]>>,
): Promise<void> {
  const others = all.filter((peer) => !listed.some(({ node }) => node === peer.node))
  const text = JSON.stringify(others)
  if (text === JSON.stringify(readUnlistedPeers(store))) return
  await writeValues(store, { unlistedPeers: text })
}
