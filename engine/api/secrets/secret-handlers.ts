// The methods of SecretService by their names, and what both of its parts do alike.
// Owns: the table.  Does not: implement methods.

import type { Handler } from '../request/status.ts'
import { CredentialService } from './credential-service.ts'
import { reencryptAll } from './reencrypt.ts'
import type { SecretContext } from './secret-name.ts'
import { WebhookSecretService } from './webhook-secret-service.ts'

export function secretHandlers(context: SecretContext): Readonly<Record<string, Handler>> {
  const secrets = new WebhookSecretService(context)
  const credentials = new CredentialService(context)
  return {
    'SecretService/CreateWebhookSecret': (request, call) => secrets.create(request, call),
    'SecretService/GetWebhookSecret': (request, call) => secrets.get(request, call),
    'SecretService/ListWebhookSecrets': (request, call) => secrets.list(request, call),
    'SecretService/RotateWebhookSecret': (request, call) => secrets.rotate(request, call),
    'SecretService/DeleteWebhookSecret': (request, call) => secrets.delete(request, call),
    'SecretService/CreateCredential': (request, call) => credentials.create(request, call),
    'SecretService/GetCredential': (request, call) => credentials.get(request, call),
    'SecretService/ListCredentials': (request, call) => credentials.list(request, call),
    'SecretService/UpdateCredential': (request, call) => credentials.update(request, call),
    'SecretService/DeleteCredential': (request, call) => credentials.delete(request, call),
    'SecretService/ResealSecrets': async (_request, call) => {
      const count = await reencryptAll(context, call)
      return { resealedCount: count }
    },
  }
}
