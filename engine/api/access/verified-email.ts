// Whether an email address in a token may name a subject. At some providers anybody can enter
// anybody's address, and would get its roles.

interface EmailRules {
  readonly subjectClaim: string
  readonly requireVerifiedEmail?: boolean
}

/** Why the address is not to be trusted; undefined if it is, or if it is not the subject. */
export function doubtAboutEmail(
  claims: Readonly<Record<string, unknown>>,
  { subjectClaim, requireVerifiedEmail = false }: EmailRules,
): string | undefined {
  if (subjectClaim !== 'email') return undefined
  const [address, proof] = [String(claims['email']), claims['email_verified'] ?? undefined]
  // Some providers send the flag as text.
  if (proof === true || (typeof proof === 'string' && proof.toLowerCase() === 'true'))
    return undefined
  if (proof !== undefined) return `the provider has not verified ${address}`
  if (!requireVerifiedEmail) return undefined
  return (
    `the provider does not say that it has verified ${address}; ` +
    'have it send the claim "email_verified", or turn requireVerifiedEmail off'
  )
}
