// Chooses the Kafka partition of a message. The scheduler needs it too, in order to hold back only
// the messages for a failing partition, and cannot afford to load the Kafka library for its hash.

/** The `host:port` of each partition's leader, or undefined if the partition has none. */
export type PartitionLeaders = readonly (string | undefined)[]

const seed = 0x9747_b28c
const multiplier = 0x5bd1_e995

/** Computes the key's MurmurHash2 with Kafka's seed, and maps it as the Java client does. */
export function choosePartition(key: Buffer, partitionCount: number): number {
  const tailBytes = key.length % 4
  const tailFrom = key.length - tailBytes
  let hash = seed ^ key.length
  for (let at = 0; at < tailFrom; at += 4) {
    const word = Math.imul(key.readInt32LE(at), multiplier)
    hash = Math.imul(hash, multiplier) ^ Math.imul(word ^ (word >>> 24), multiplier)
  }
  if (tailBytes > 0) hash = Math.imul(hash ^ key.readUIntLE(tailFrom, tailBytes), multiplier)
  hash = Math.imul(hash ^ (hash >>> 13), multiplier)
  return ((hash ^ (hash >>> 15)) & 0x7fff_ffff) % partitionCount
}
