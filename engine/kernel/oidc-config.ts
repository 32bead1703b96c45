// The section `access.oidc` of the configuration: sign-in to the dashboard by OpenID Connect.

import { z } from 'zod'
import { isLoopback } from './addresses.ts'

const text = z.string().min(1)

/** This is off by default, because some providers verify every address but never send the claim. */
export const requireVerifiedEmail = z
  .boolean()
  .default(false)
  .describe(
    'If this is true and `subjectClaim` is `email`, a token that has neither ' +
      '`email_verified` nor `xms_edov` is also refused.',
  )

/** Parameters that cannot be configured: the node sets them, or they would change the flow. */
const ownParameters: readonly string[] = [
  'client_id',
  'code_challenge',
  'code_challenge_method',
  'nonce',
  'redirect_uri',
  'request',
  'request_uri',
  'response_mode',
  'response_type',
  'scope',
  'state',
]

export const oidcSchema = z.strictObject({
  issuer: z
    .url({ protocol: /^https?$/, abort: true })
    .refine(isConfidential, 'must begin with https://, unless the provider is on this machine')
    .describe("The provider's issuer URL, without `/.well-known/openid-configuration`."),
  clientId: text.describe('The id under which the dashboard is registered with the provider.'),
  clientSecretFile: text
    .optional()
    .describe('The file with the client secret. Leave it out for a public client.'),
  clientAuthentication: z
    .enum(['client_secret_basic', 'client_secret_post'])
    .optional()
    .describe(
      'How the client secret is sent. The default is `client_secret_basic`, unless the ' +
        'provider offers only `client_secret_post`.',
    ),
  name: text
    .max(40)
    .default('single sign-on')
    .describe('The provider\'s name on the "Sign in with …" button.'),
  scopes: z
    .array(text)
    .max(16)
    .default(['email', 'profile'])
    .describe(
      'The scopes to request in addition to `openid`. Some providers renew a sign-in only if ' +
        'you include `offline_access`.',
    ),
  authorizationParameters: z
    .record(z.string(), text)
    .refine(
      (given) => !ownParameters.some((name) => name in given),
      `must not have what the node sets itself: ${ownParameters.join(', ')}`,
    )
    .default({})
    .describe(
      "Parameters to add to the provider's sign-in URL, such as Google's `access_type: " +
        'offline`.',
    ),
  tenants: z
    .array(z.guid('must be the id of a tenant, which is a GUID').toLowerCase())
    .max(64)
    .default([])
    .describe(
      'The Entra ID tenants whose users may sign in. They are compared with the `tid` claim.',
    ),
  subjectClaim: text
    .default('sub')
    .describe('The claim that names the subject, to which `schedctl subject set` grants roles.'),
  requireVerifiedEmail,
})

const anyTenant = /^https:\/\/login\.microsoftonline\.com\/(common|organizations)\b/i

/**
 * Returns why sign-in must be refused with this configuration, or undefined if it is safe. Entra
 * ID's shared issuers accept every organisation, and each organisation chooses its own users' names
 * and addresses. So any of them could impersonate a user who is identified by such a claim.
 */
export function tenantProblem(rules: z.infer<typeof oidcSchema>): string | undefined {
  const { issuer, tenants, subjectClaim } = rules
  if (!anyTenant.test(new URL(issuer).href) || tenants.length > 0) return undefined
  if (subjectClaim === 'sub' || subjectClaim === 'oid') return undefined
  return (
    `access.oidc.issuer admits every organisation, and any of them can claim anybody's ` +
    `${subjectClaim}; list yours in access.oidc.tenants, or use the issuer of your tenant`
  )
}

/** Requires HTTPS or loopback, since the client secret and users' tokens use this connection. */
function isConfidential(issuer: string): boolean {
  const { protocol, hostname } = new URL(issuer)
  return protocol === 'https:' || isLoopback(`${hostname}:1`)
}
