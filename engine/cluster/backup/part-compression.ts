// Compresses the chunks of a backup part, each by itself, so that several can be under way at once.
//
//   packed chunk = crc u32 (of the frame), one Zstandard frame
//
// The chunk inside has a checksum too. The outer one also covers the bits that Zstandard ignores,
// and keeps damaged input away from the decompressor.

import {
  constants,
  crc32,
  createZstdCompress,
  type ZstdCompress,
  zstdDecompressSync,
} from 'node:zlib'
import { chunkBytesMax, RangeStreamError } from '#storage'

const crcBytes = 4
/** Random bytes grow a little when they are compressed. */
export const packedBytesMax: number = chunkBytesMax + 4_096
/** So many chunks make one page of the state store. Each takes a thread for a millisecond. */
const compressionsMax = 4

/** Turns a chunk into a Zstandard frame. */
export type Compress = (chunk: Uint8Array) => Promise<Uint8Array>

/** Compressors are used again, because each allocates several times the size of a chunk. */
const idleCompressors: ZstdCompress[] = []

export function compressOffThread(chunk: Uint8Array): Promise<Uint8Array> {
  const compressor = idleCompressors.pop() ?? createCompressor()
  return new Promise((resolve, reject) => {
    compressor.once('error', reject)
    compressor.write(chunk, (error) => {
      if (error) return reject(error)
      // A frame may lie in two buffers, and without a length Node 26 returns only the first.
      resolve(compressor.read(compressor.readableLength) as Buffer)
      idleCompressors.push(compressor.off('error', reject))
    })
  })
}

/** Creates a stream that makes a frame of each write, and holds all of it until it is read. */
function createCompressor(): ZstdCompress {
  const options = {
    flush: constants.ZSTD_e_end,
    chunkSize: 2 * packedBytesMax,
    readableHighWaterMark: 2 * packedBytesMax,
    params: { [constants.ZSTD_c_compressionLevel]: 1 },
  }
  return createZstdCompress(options)
}

export async function* packChunks(
  chunks: AsyncIterable<Uint8Array>,
  compress: Compress,
): AsyncGenerator<Uint8Array> {
  const underWay: Promise<Uint8Array>[] = []
  for await (const chunk of chunks) {
    const packed = compress(chunk).then(prependChecksum)
    // A failure is thrown when its turn comes, and must not count as unhandled until then.
    packed.catch(() => {})
    underWay.push(packed)
    if (underWay.length > compressionsMax) yield* underWay.splice(0, 1)
  }
  yield* underWay
}

function prependChecksum(frame: Uint8Array): Uint8Array {
  const crc = Buffer.alloc(crcBytes)
  crc.writeUInt32BE(crc32(frame))
  return Buffer.concat([crc, frame])
}

/** Restores a chunk on the calling thread, which takes about as long as verifying it. */
export function unpackChunk(packed: Buffer): Buffer {
  const frame = packed.subarray(crcBytes)
  if (frame.length === 0 || packed.readUInt32BE() !== crc32(frame)) {
    throw new RangeStreamError('a chunk fails its checksum')
  }
  try {
    return zstdDecompressSync(frame, { chunkSize: packedBytesMax, maxOutputLength: chunkBytesMax })
  } catch (error) {
    throw new RangeStreamError('a chunk cannot be decompressed', { cause: error })
  }
}
