// Turns a connection's credential into the options with which the SQS client signs its requests.
// The client is always given keys. Otherwise it would look for the machine's own, and a tenant
// would get the machine's permissions.

import type { SQSClientConfig } from '@aws-sdk/client-sqs'
import { OpenError, type PublisherOptions } from './publisher.ts'

export function buildSqsLogin({
  credential,
}: PublisherOptions): Pick<SQSClientConfig, 'region' | 'credentials'> {
  if (credential?.type !== 'aws') {
    throw new OpenError('CONFIGURATION', 'a connection to SQS needs a credential of the kind aws')
  }
  const { accessKeyId, secretAccessKey, sessionToken = '', region } = credential
  return {
    region: region || 'us-east-1',
    credentials: { accessKeyId, secretAccessKey, sessionToken },
  }
}
