// Decides whether a connection may use a stored credential, and how it logs in with it.
//   LOGIN-3. A connection uses the node's AWS role only if one entry of `aws.allowNodeRole` names
//       its namespace, all of its hosts, and exactly its assumed role and external id.

import type { BrokerKind } from '#engine/catalog/broker-kinds'
import type { CredentialMaterial, DecryptedCredential } from '#engine/catalog/secrets/secret-source'
import type { AwsConfig } from '#engine/kernel/aws-config'
import { matchesHostPattern } from '../webhook/authentication.ts'
import type { BrokerCredential } from './broker-login.ts'

type AwsMaterial = Extract<CredentialMaterial, { readonly type: 'aws' }>

/** The connection that wants to use a credential. */
export interface CredentialUse {
  readonly namespace: string
  readonly kind: BrokerKind
  readonly hosts: readonly string[]
  readonly tls: boolean
  readonly options: Readonly<Record<string, string>>
}

/** Returns the login, or a refusal that continues the words "the credential NAME". */
export function chooseLogin(
  { material, allowedHosts }: DecryptedCredential,
  use: CredentialUse,
  aws: AwsConfig | undefined,
): BrokerCredential | string {
  const foreign = allowedHosts.length === 0 ? undefined : findForeignHost(use, allowedHosts)
  if (foreign !== undefined) return `must not be sent to ${foreign}`
  switch (material.type) {
    case 'header':
      return 'is of the kind header, which no broker takes'
    case 'oauth':
      return use.kind === 'KAFKA' ? material : 'is of the kind oauth, which only Kafka takes'
    case 'nats':
      return use.kind === 'NATS' ? material : 'is of the kind nats, which only NATS takes'
    case 'aws':
      return chooseAwsLogin(material, use, aws)
    default:
      return material
  }
}

function chooseAwsLogin(
  material: AwsMaterial,
  use: CredentialUse,
  aws: AwsConfig | undefined,
): BrokerCredential | string {
  const { nodeRole, roleArn, externalId, region } = material
  const isKafka = use.kind === 'KAFKA'
  // Releases ignored a plain key on a Kafka connection, so such a broker may take no login at all.
  const asksForIam = use.options['mechanism'] === 'AWS_MSK_IAM' || Boolean(material.sessionToken)
  if (!(isKafka && asksForIam) && !nodeRole && !roleArn) return material
  if (!isKafka && use.kind !== 'SQS') return 'is an AWS role, which only SQS and Kafka take'
  const refusal = nodeRole ? explainForbiddenNodeRole(material, use, aws) : undefined
  if (refusal !== undefined) return `uses the node's AWS role, ${refusal}`
  const { accessKeyId, secretAccessKey, sessionToken } = material
  return {
    type: isKafka ? 'msk' : 'awsRole',
    source: nodeRole ? 'NODE' : { accessKeyId, secretAccessKey, sessionToken },
    roleArn,
    externalId,
    sessionName: `schedd-${use.namespace}`,
    region,
    stsEndpoint: aws?.stsEndpoint,
  }
}

function explainForbiddenNodeRole(
  material: AwsMaterial,
  use: CredentialUse,
  aws: AwsConfig | undefined,
): string | undefined {
  const forbidden = `which aws.allowNodeRole does not allow for namespace ${use.namespace}`
  const ofNamespace = aws?.allowNodeRole.filter((one) => one.namespace === use.namespace) ?? []
  if (ofNamespace.length === 0) return `${forbidden}; an operator can add it on every node`
  // Every tenant's role trusts the node's, so a tenant who could choose would get the others'.
  const ofRole = ofNamespace.filter(
    ({ roleArn = '', externalId = '' }) =>
      roleArn === material.roleArn && externalId === material.externalId,
  )
  if (ofRole.length === 0) return `${forbidden} with this role_arn and external_id`
  // Whoever receives an MSK token can log in with it to every cluster that the role may use.
  const ofHosts = ofRole.filter(({ hosts }) => findForeignHost(use, hosts) === undefined)
  if (ofHosts.length === 0) return `${forbidden} at ${use.hosts.join(', ')}`
  const isVerified = use.tls && use.options['ca'] === undefined
  if (isVerified || ofHosts.some(({ requireTls }) => !requireTls)) return undefined
  return 'so the connection needs TLS, without the option ca'
}

function findForeignHost({ hosts }: CredentialUse, allowed: readonly string[]): string | undefined {
  return hosts.find((host) => !allowed.some((one) => matchesHostPattern(host.toLowerCase(), one)))
}
