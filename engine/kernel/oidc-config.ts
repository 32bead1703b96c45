// The section `access.oidc` of the configuration: sign-in to the dashboard by OpenID Connect.

import { z } from 'zod'
import { isLoopback } from './addresses.ts'

const text = z.string().min(1)

/** Off by default: some providers vouch for every address, and never send the claim. */
export const requireVerifiedEmail = z
  .boolean()
  .default(false)
  .describe('With `subjectClaim: email`, also refuses a token without the claim `email_verified`.')

export const oidcSchema = z.strictObject({
  issuer: z
    .url({ protocol: /^https?$/, abort: true })
    .refine(isConfidential, 'must begin with https://, unless the provider is on this machine')
    .describe("The provider's issuer URL, without `/.well-known/openid-configuration`."),
  clientId: text.describe('The id under which the dashboard is registered with the provider.'),
  clientSecretFile: text.optional().describe('Holds the client secret. A public client has none.'),
  name: text.max(40).default('single sign-on').describe('Completes the button "Sign in with …".'),
  scopes: z
    .array(text)
    .max(16)
    .default(['email', 'profile'])
    .describe('Requested besides `openid`. Some providers renew only with `offline_access`.'),
  subjectClaim: text
    .default('sub')
    .describe('The claim that names the subject, to which `schedctl subject set` grants roles.'),
  requireVerifiedEmail,
})

/** The client secret and people's tokens travel over this connection. */
function isConfidential(issuer: string): boolean {
  const { protocol, hostname } = new URL(issuer)
  return protocol === 'https:' || isLoopback(`${hostname}:1`)
}
