// Computes deterministic jitter, which only ever delays an occurrence. Never change the hash,
// because it must give the same result on every node and in every version.

/** An offset in [0, maxMs) that is different for each occurrence of a schedule. */
export function jitterMs(seed: string, nominalMs: number, maxMs: number): number {
  return scaleHash(hashText(`${seed}@${nominalMs}`), maxMs)
}

/** An offset in [0, maxMs) shared by all occurrences of a schedule, which keeps their spacing. */
export function stableJitterMs(seed: string, maxMs: number): number {
  return scaleHash(hashText(seed), maxMs)
}

function scaleHash(hash: number, maxMs: number): number {
  return maxMs <= 0 ? 0 : Math.floor((hash / 2 ** 32) * maxMs)
}

/**
 * Applies FNV-1a to the code units, and then the finalizer of MurmurHash3, so that ids which differ
 * in one digit do not get similar offsets.
 */
function hashText(text: string): number {
  let hash = 0x811c9dc5
  for (let at = 0; at < text.length; at += 1) {
    hash = Math.imul(hash ^ text.charCodeAt(at), 0x01000193)
  }
  hash = Math.imul(hash ^ (hash >>> 16), 0x85ebca6b)
  hash = Math.imul(hash ^ (hash >>> 13), 0xc2b2ae35)
  return (hash ^ (hash >>> 16)) >>> 0
}
