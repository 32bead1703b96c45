// Gives long-lived bytes a buffer of their own. Node cuts small Buffers from pools of 64 KiB, even
// in `Buffer.from`, and a pool lives as long as any piece of it. On a quiet node, a log entry of
// 200 bytes would thus keep a whole pool alive, while every budget counts 200 bytes.

/** A view of this size wastes little of a pool or of a socket's chunk, and costs more to copy. */
const copiedBytesMax = 32 << 10
/** A separate buffer has an overhead of about this size. */
const slackBytesMax = 256

/** Returns a copy that shares its memory with nothing. */
export function copyToOwnBuffer(bytes: Uint8Array): Buffer {
  const copy = Buffer.allocUnsafeSlow(bytes.length) // every byte is written below
  copy.set(bytes)
  return copy
}

/** Returns `bytes`, or a copy if they are a small view of a larger buffer. */
export function detachIfSmall(bytes: Uint8Array): Uint8Array {
  const isWasteful = bytes.buffer.byteLength - bytes.length > slackBytesMax
  return isWasteful && bytes.length < copiedBytesMax ? copyToOwnBuffer(bytes) : bytes
}
