// Raft frames on a connection of their own, one way.
// Owns: its bytes.  Does not: know what a frame says, or open the next stream when one is lost.
//   A stream begins with `preamble` and a hello; each piece after that, the hello too, is
//     length u32 | CRC-32 of the bytes u32 | bytes            (big-endian)
//   The receiver answers the hello with one byte, `welcome`, or closes the connection.
// Not gRPC, over which nodes ask each other everything else: a frame passes one turn of either
// event loop instead of two or three (docs/decisions/0024-raft-frames-have-connections.md).

import type { Socket } from 'node:net'
import { crc32 } from 'node:zlib'

/** Tells these connections from those of gRPC, which begin with `PRI * HTTP/2.0`. */
export const preamble: Buffer = Buffer.from('sched frames 1\r\n')
const welcome = 1
const headBytes = 8
/** A piece that claims to be longer is none: frames are cut at 8 MiB, or hold a single entry. */
export const pieceBytesMax: number = 64 << 20
/** A connection that is not there after this is given up. */
const connectTimeoutMs = 2_000

/** Who opens a stream. */
export interface Hello {
  readonly clusterId: string
  readonly node: number
  readonly incarnation: number
}

export interface FrameWriter {
  /** `taken`: the network has it. */
  write(frame: Buffer, taken: () => void): void
  close(): void
}

export interface StreamEnd {
  /** Nobody listens at that address. */
  readonly isRefused: boolean
  /** There was a connection, and whoever accepted it does not know this kind of stream. */
  readonly isUnknown: boolean
}

/**
 * Over a connection that is being opened. `onEnd` is called once. What is written before the stream
 * stands leaves when it does.
 */
export function openFrames(
  socket: Socket,
  hello: Hello,
  onEnd: (end: StreamEnd) => void,
): FrameWriter {
  let isRefused = false
  let isConnected = false
  let isWelcome = false
  socket.setTimeout(connectTimeoutMs, () => socket.destroy())
  socket.on('connect', () => {
    isConnected = true
    socket.setTimeout(0)
  })
  socket.on('data', ([first]) => {
    isWelcome ||= first === welcome
  })
  socket.on('error', ({ code }: NodeJS.ErrnoException) => {
    isRefused = code === 'ECONNREFUSED'
  })
  socket.on('end', () => socket.destroy())
  socket.on('close', () => onEnd({ isRefused, isUnknown: isConnected && !isWelcome }))
  socket.write(preamble)
  writePiece(socket, Buffer.from(JSON.stringify(hello)))
  return {
    write: (frame, taken) => writePiece(socket, frame, taken),
    close: () => socket.destroy(),
  }
}

function writePiece(socket: Socket, bytes: Buffer, taken?: () => void): void {
  const head = Buffer.allocUnsafe(headBytes)
  head.writeUInt32BE(bytes.length, 0)
  head.writeUInt32BE(crc32(bytes), 4)
  socket.cork()
  socket.write(head)
  socket.write(bytes, taken)
  socket.uncork()
}

/** Looks at the first bytes of a connection. */
export function acceptByKind(
  socket: Socket,
  kinds: { readonly frames: () => void; readonly others: () => void },
): void {
  socket.on('error', () => socket.destroy())
  socket.setTimeout(connectTimeoutMs, () => socket.destroy())
  const look = (): void => {
    const bytes = socket.read(preamble.length) as Buffer | null
    // Fewer are there yet; at the end there are no more, and the socket closes.
    if (bytes === null) return
    socket.off('readable', look)
    socket.setTimeout(0)
    if (bytes.equals(preamble)) kinds.frames()
    else {
      socket.unshift(bytes)
      kinds.others()
    }
  }
  socket.on('readable', look)
}

/** Reads a stream behind its preamble. What is thrown, in here or by these, ends it. */
export function readFrames(
  socket: Socket,
  on: {
    /** Undefined: it may not speak to us. */
    readonly hello: (hello: Hello) => ((frame: Buffer) => void) | undefined
    readonly broken: (error: unknown) => void
  },
): void {
  let take: ((frame: Buffer) => void) | undefined
  const pieces = new PieceReader((piece) => {
    if (take !== undefined) {
      take(piece)
      return
    }
    const taken = on.hello(JSON.parse(piece.toString()) as Hello)
    // What came with a hello that was refused is not looked at.
    take = taken ?? (() => {})
    if (taken === undefined) socket.destroy()
    else socket.write(Buffer.of(welcome))
  })
  socket.on('data', (chunk: Buffer) => {
    try {
      if (!socket.destroyed) pieces.push(chunk)
    } catch (error) {
      socket.destroy()
      on.broken(error)
    }
  })
}

/** Puts pieces together again, however the network cut them. */
export class PieceReader {
  readonly #take: (piece: Buffer) => void
  #chunks: Buffer[] = []
  #held = 0
  /** Less than this has no whole piece. */
  #needed = headBytes

  constructor(take: (piece: Buffer) => void) {
    this.#take = take
  }

  /** Throws when a piece is damaged: nothing behind it can be trusted. */
  push(chunk: Buffer): void {
    this.#chunks.push(chunk)
    this.#held += chunk.length
    if (this.#held < this.#needed) return
    const bytes = this.#chunks.length === 1 ? chunk : Buffer.concat(this.#chunks, this.#held)
    let from = 0
    this.#needed = headBytes
    while (bytes.length - from >= headBytes) {
      const length = bytes.readUInt32BE(from)
      if (length > pieceBytesMax) throw new Error(`a piece of ${length} bytes is none`)
      const until = from + headBytes + length
      if (until > bytes.length) {
        this.#needed = until - from
        break
      }
      const piece = bytes.subarray(from + headBytes, until)
      if (crc32(piece) !== bytes.readUInt32BE(from + 4)) throw new Error('a piece is damaged')
      from = until
      this.#take(piece)
    }
    this.#chunks = from < bytes.length ? [bytes.subarray(from)] : []
    this.#held = bytes.length - from
  }
}
