// Decides whether the email address in a token can be trusted to identify a user. Some identity
// providers let users enter any address, and a user would then get the roles of the address's real
// owner.

interface EmailRules {
  readonly subjectClaim: string
  readonly requireVerifiedEmail?: boolean
}

/**
 * Returns the reason why the address cannot be trusted. Returns undefined if it can be trusted, or
 * if users are not identified by email.
 */
export function explainUntrustedEmail(
  claims: Readonly<Record<string, unknown>>,
  { subjectClaim, requireVerifiedEmail = false }: EmailRules,
): string | undefined {
  if (subjectClaim !== 'email') return undefined
  const [address, verdicts] = [String(claims['email']), readEmailVerifiedFlags(claims)]
  if (verdicts.includes(false)) return `the provider has not verified ${address}`
  if (verdicts.length > 0 || !requireVerifiedEmail) return undefined
  return (
    `the provider does not say that it has verified ${address}; ` +
    'have it send the claim "email_verified" or "xms_edov", or turn requireVerifiedEmail off'
  )
}

/** The claims that say whether the address is verified. Entra ID has only the second. */
const verificationClaims: Readonly<Record<string, RegExp>> = {
  email_verified: /^true$/i,
  xms_edov: /^(true|1)$/i,
}

/**
 * Returns the value of each verification claim that the token contains. Some providers send the
 * flag as a string.
 */
export function readEmailVerifiedFlags(claims: Readonly<Record<string, unknown>>): boolean[] {
  return Object.entries(verificationClaims).flatMap(([name, yes]) => {
    const proof = claims[name] ?? undefined
    if (proof === undefined) return []
    return proof === true || (typeof proof === 'string' && yes.test(proof))
  })
}
