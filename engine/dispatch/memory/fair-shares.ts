// Divides an amount among claims by hierarchical max-min fairness. At each level of their paths,
// whoever wants less than an equal part gets it all, and the others divide the rest equally. A
// namespace thus gains nothing by having many queues, nor a queue by having many fairness keys.

export interface Claim {
  /** Names the claim's owner at each level, beginning with the widest. */
  readonly path: readonly unknown[]
  /** This may be infinite. */
  readonly wantedCount: number
}

/** Returns the shares of the claims that get less than they want. All are whole numbers. */
export function divideFairly<C extends Claim>(
  claims: readonly C[],
  amount: number,
): Map<C, number> {
  const shares = new Map<C, number>()
  const divide = (members: readonly C[], level: number, available: number): void => {
    const [first] = members
    if (first !== undefined && members.length === 1) return void shares.set(first, available)
    // Claims with the same path, which are those of several shards, form the last level.
    const byOwner = Map.groupBy(members, (one) => (level < one.path.length ? one.path[level] : one))
    const owners = Array.from(byOwner.values(), (own) => ({ own, wanted: sumWanted(own) }))
    owners.sort((a, b) => Math.min(a.wanted, available) - Math.min(b.wanted, available))
    let left = available
    for (const [at, { own, wanted }] of owners.entries()) {
      const share = Math.min(wanted, Math.ceil(left / (owners.length - at)))
      if (share < wanted) divide(own, level + 1, share)
      left -= share
    }
  }
  if (sumWanted(claims) > amount) divide(claims, 0, Math.floor(amount))
  return shares
}

function sumWanted(claims: readonly Claim[]): number {
  return claims.reduce((sum, { wantedCount }) => sum + wantedCount, 0)
}
