// The protocol that carries frames (batches of Raft messages) over a dedicated TCP connection.
// peer-link.ts reopens a lost one.
//
// The sender writes `preamble`, a hello, and then the frames. The hello and each frame are one
// "piece":
//
//   length u32 | CRC-32 of the bytes u32 | bytes            (big-endian)
//
// The receiver answers the hello with one byte, `welcome`, or closes the connection. It then sends
// an empty piece to say that it accepts calls on this connection (stream-calls.ts), and later their
// responses. It also sends a `receipt` for the hello, and for whatever arrives later (NODE-10).
//
// Other peer traffic uses gRPC, where a frame would take two or three turns of each event loop
// instead of one (docs/internals/design/replication.md).

import type { Socket } from 'node:net'
import { crc32 } from 'node:zlib'
import { receiptDelayMs, StreamProgress } from './stream-progress.ts'

/** Distinguishes these connections from gRPC's, which begin with `PRI * HTTP/2.0`. */
export const preamble: Buffer = Buffer.from('sched frames 1\r\n')
const welcome = 1
/** It has the form of a response to a call that was never made. */
const receipt = Buffer.alloc(6)
const headBytes = 8
/** The maximum size of a piece. Senders split frames at 8 MiB, unless one entry is larger. */
export const pieceBytesMax: number = 64 << 20
/** Up to this size, copying a piece behind its header costs less than a vectored write. */
const copiedBytesMax = 16 << 10
/** The time allowed to establish a connection. */
const connectTimeoutMs = 2_000

/** Identifies the sender. */
export interface Hello {
  readonly clusterId: string
  readonly node: number
  readonly incarnation: number
}

export interface FrameWriter {
  /** True once the receiver has announced that it accepts calls on this connection. */
  readonly takesCalls: boolean
  /** Sends a frame, and calls `taken` when it has been handed to the network. */
  write(frame: Buffer, taken: () => void): void
  close(): void
}

/**
 * Starts the sending side of a stream. `socket` may still be connecting; writes are buffered until
 * then. `onEnd` is called once, with `isRefused` set if nothing listens at the address.
 */
export function openFrames(
  socket: Socket,
  hello: Hello,
  onEnd: (isRefused: boolean) => void,
  link: { readonly onAnswer?: (piece: Buffer) => void; readonly progress?: StreamProgress } = {},
): FrameWriter {
  const { onAnswer, progress = new StreamProgress() } = link
  let getsReceipts = false
  let isRefused = false
  let isWelcome = false
  let takesCalls = false
  const answers = new PieceReader((piece) => {
    if (piece.equals(receipt)) getsReceipts = true
    else if (takesCalls) onAnswer?.(piece)
    takesCalls = true
  })
  socket.setTimeout(connectTimeoutMs, () => socket.destroy())
  socket.on('connect', () => socket.setTimeout(0))
  socket.on('data', (chunk: Buffer) => {
    const bytes = isWelcome ? chunk : chunk.subarray(1)
    isWelcome = true
    progress.recordReceipt()
    try {
      answers.push(bytes)
    } catch {
      socket.destroy()
    }
  })
  socket.on('error', ({ code }: NodeJS.ErrnoException) => {
    isRefused = code === 'ECONNREFUSED'
  })
  socket.on('end', () => socket.destroy())
  socket.on('close', () => onEnd(isRefused))
  progress.recordWrite()
  socket.write(preamble)
  writePiece(socket, Buffer.from(JSON.stringify(hello)))
  return {
    get takesCalls() {
      return takesCalls
    },
    write(frame, taken) {
      if (getsReceipts) progress.recordWrite()
      writePiece(socket, frame, taken)
    },
    close: () => socket.destroy(),
  }
}

export function writePiece(socket: Socket, bytes: Buffer, taken?: () => void): void {
  const isCopied = bytes.length <= copiedBytesMax
  const first = Buffer.allocUnsafe(headBytes + (isCopied ? bytes.length : 0))
  first.writeUInt32BE(bytes.length, 0)
  first.writeUInt32BE(crc32(bytes), 4)
  if (isCopied) {
    first.set(bytes, headBytes)
    socket.write(first, taken)
    return
  }
  socket.cork()
  socket.write(first)
  socket.write(bytes, taken)
  socket.uncork()
}

/** Routes a connection by its first bytes. */
export function acceptByKind(
  socket: Socket,
  kinds: { readonly frames: () => void; readonly others: () => void },
): void {
  socket.on('error', () => socket.destroy())
  socket.setTimeout(connectTimeoutMs, () => socket.destroy())
  const readPreamble = (): void => {
    const bytes = socket.read(preamble.length) as Buffer | null
    // Too few bytes have arrived so far. If no more come, the timeout closes the socket.
    if (bytes === null) return
    socket.off('readable', readPreamble)
    socket.setTimeout(0)
    if (bytes.equals(preamble)) kinds.frames()
    else {
      socket.unshift(bytes)
      kinds.others()
    }
  }
  socket.on('readable', readPreamble)
}

/** Reads a stream after its preamble. Any exception, also from a callback, ends it. */
export function readFrames(
  socket: Socket,
  on: {
    /** Returns the handler for the sender's frames, or undefined to refuse the sender. */
    readonly hello: (hello: Hello) => ((frame: Buffer) => void) | undefined
    readonly broken: (error: unknown) => void
  },
): void {
  let take: ((frame: Buffer) => void) | undefined
  const pieces = new PieceReader((piece) => {
    if (take !== undefined) return take(piece)
    const taken = on.hello(JSON.parse(piece.toString()) as Hello)
    // Frames that arrived together with a refused hello are ignored.
    take = taken ?? (() => {})
    if (taken === undefined) return void socket.destroy()
    socket.write(Buffer.of(welcome))
    writePiece(socket, Buffer.alloc(0))
    writePiece(socket, receipt)
  })
  let receiptTimer: NodeJS.Timeout | undefined
  const confirm = (): void => {
    receiptTimer = undefined
    if (take !== undefined && socket.writable) writePiece(socket, receipt)
  }
  socket.on('data', (chunk: Buffer) => {
    // Part of a frame counts too, since a large one may take long on a slow link.
    receiptTimer ??= setTimeout(confirm, receiptDelayMs).unref()
    try {
      if (!socket.destroyed) pieces.push(chunk)
    } catch (error) {
      socket.destroy()
      on.broken(error)
    }
  })
}

/** Reassembles pieces from arbitrary network chunks. */
export class PieceReader {
  readonly #take: (piece: Buffer) => void
  #chunks: Buffer[] = []
  #held = 0
  /** Bytes needed before the next piece can be complete. */
  #needed = headBytes

  constructor(take: (piece: Buffer) => void) {
    this.#take = take
  }

  /** Adds received bytes. Throws on a damaged piece, since nothing after it can be trusted. */
  push(chunk: Buffer): void {
    this.#chunks.push(chunk)
    this.#held += chunk.length
    if (this.#held < this.#needed) return
    const bytes = this.#chunks.length === 1 ? chunk : Buffer.concat(this.#chunks, this.#held)
    let from = 0
    this.#needed = headBytes
    while (bytes.length - from >= headBytes) {
      const length = bytes.readUInt32BE(from)
      if (length > pieceBytesMax) throw new Error(`a frame of ${length} bytes is too large`)
      const until = from + headBytes + length
      if (until > bytes.length) {
        this.#needed = until - from
        break
      }
      const piece = bytes.subarray(from + headBytes, until)
      if (crc32(piece) !== bytes.readUInt32BE(from + 4)) throw new Error('a frame is damaged')
      from = until
      this.#take(piece)
    }
    this.#chunks = from < bytes.length ? [bytes.subarray(from)] : []
    this.#held = bytes.length - from
  }
}
