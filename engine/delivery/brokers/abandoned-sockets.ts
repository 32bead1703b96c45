// Closes the sockets that a client library leaves open when it fails to connect. The NATS library
// does that if a server accepts the connection but never greets, and it does not expose the socket.
// Each try would then cost a file descriptor, for as long as the server hangs.

import { AsyncLocalStorage } from 'node:async_hooks'
import { subscribe, unsubscribe } from 'node:diagnostics_channel'
import type { Socket } from 'node:net'

/** Tells the sockets of concurrent calls apart. */
const currentCall = new AsyncLocalStorage<Socket[]>()

/** Runs `connect`. If it rejects, every socket that it has opened is destroyed. */
export async function closeSocketsOnFailure<T>(connect: () => Promise<T>): Promise<T> {
  const sockets: Socket[] = []
  const collect = (event: unknown): void => {
    if (currentCall.getStore() === sockets) sockets.push((event as { socket: Socket }).socket)
  }
  subscribe('net.client.socket', collect)
  try {
    return await currentCall.run(sockets, connect)
  } catch (error) {
    for (const socket of sockets) socket.destroy()
    throw error
  } finally {
    unsubscribe('net.client.socket', collect)
  }
}
