// The `aws` section of the configuration, and the settings of a role that backups share with it.

import { z } from 'zod'
import { namePatterns } from '#proto'
import { hostPattern } from './addresses.ts'

export const awsForms = {
  roleArn: {
    pattern: /^arn:[\w-]+:iam::[\w-]*:role\/[!-~]{1,600}$/,
    advice: 'must be the ARN of a role, such as arn:aws:iam::123456789012:role/sender',
  },
  externalId: {
    pattern: /^[\w+=,.@:/-]{2,1224}$/,
    advice: 'must be 2 to 1224 letters, digits and _ + = , . @ : / -',
  },
  /** The region is part of the host name of STS. With `s3`, that would be somebody's bucket. */
  region: {
    pattern: /^[a-z]{2,4}(-[a-z]{1,20}){1,3}-\d{1,2}$/,
    advice: 'must be a region of AWS, such as eu-west-1',
  },
} as const

export const roleSettings = {
  roleArn: z.string().regex(awsForms.roleArn.pattern, awsForms.roleArn.advice).optional(),
  externalId: z.string().regex(awsForms.externalId.pattern, awsForms.externalId.advice).optional(),
  stsEndpoint: z
    .url({ protocol: /^https?$/, error: 'must be a URL that begins with https:// or http://' })
    .optional()
    .describe(
      'The URL of STS, the service at which roles are assumed. It defaults to ' +
        "AWS_ENDPOINT_URL_STS, or else to Amazon's server in the region.",
    ),
}

const nodeRoleUser = z
  .strictObject({
    namespace: z
      .string()
      .regex(namePatterns.namespace, 'must be the name of one namespace')
      .describe('The namespace whose credentials may use the role.'),
    hosts: z
      .array(z.string().max(253).regex(hostPattern, 'must be a host, or *. and a domain'))
      .min(1)
      .max(64)
      .describe(
        'The hosts that its connections may name. `*.example.com` matches every name under ' +
          'example.com.',
      ),
    roleArn: roleSettings.roleArn.describe(
      "The role that the credential must assume. If it is not set, the node's role is used as it " +
        'is, and no other may be assumed.',
    ),
    externalId: roleSettings.externalId.describe('The external id that the credential must have.'),
    requireTls: z
      .boolean()
      .default(true)
      .describe("Whether the connection must use TLS with the node's CAs instead of its own."),
  })
  .refine(({ roleArn, externalId }) => roleArn || !externalId, 'externalId needs roleArn')

export const awsSchema = z
  .strictObject({
    allowNodeRole: z
      .array(nodeRoleUser)
      .max(1_000)
      .default([])
      .describe("Who may log in to SQS and MSK with this node's AWS role. By default nobody may."),
    stsEndpoint: roleSettings.stsEndpoint,
  })
  .prefault({})
  .describe('These settings govern the AWS roles of broker connections. Use the same on all nodes.')

export type AwsConfig = z.infer<typeof awsSchema>
