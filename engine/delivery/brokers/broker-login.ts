// The credentials with which a driver logs in. They stay the same for the life of a publisher.

import type { CredentialMaterial } from '#engine/catalog/secrets/secret-source'

export type BrokerCredential = Exclude<CredentialMaterial, { readonly type: 'oauth' | 'header' }>
