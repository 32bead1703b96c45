// The credentials with which a connection logs in. renewed-login.ts exchanges OAuth clients and AWS
// roles for tokens and keys, so a driver sees only secrets that stay the same for its publisher.

import type { CredentialMaterial } from '#engine/catalog/secrets/secret-source'
import type { AwsKeys, AwsLogin } from '#engine/kernel/aws-keys'

export type BrokerCredential =
  | Exclude<CredentialMaterial, { readonly type: 'aws' | 'header' }>
  | ({ readonly type: 'aws'; readonly region: string } & AwsKeys)
  | ({ readonly type: 'awsRole' | 'msk' } & AwsLogin)
