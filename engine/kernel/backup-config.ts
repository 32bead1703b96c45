// The `backup` section of the configuration, and the syntax of a backup's location.

import { createRequire } from 'node:module'
import { isAbsolute } from 'node:path'
import { z } from 'zod'
import { readDuration } from '#proto'
import { roleSettings } from './aws-config.ts'
import { proxySchema } from './proxy-config.ts'

const locationCharsMax = 1_024
const everyMsMin = 1_000
const everyMsMax = 366 * 86_400_000

const bucketLocation = /^s3:\/\/([a-z0-9][a-z0-9._-]{1,61}[a-z0-9])((?:\/[\w=-][\w.=-]*)*)\/?$/

/** Parses an `s3://` location, or returns undefined. The prefix is empty or ends with a slash. */
export function parseBucketLocation(
  location: string,
): { bucket: string; prefix: string } | undefined {
  const [, bucket, path = ''] = bucketLocation.exec(location) ?? []
  return bucket === undefined ? undefined : { bucket, prefix: `${path}/`.slice(1) }
}

/**
 * Returns what is wrong with a location, if anything. The message never quotes the location,
 * because a mistyped one may hold credentials.
 */
export function locationProblem(location: string): string | undefined {
  if (location.length > locationCharsMax) return `has more than ${locationCharsMax} characters`
  if (isAbsolute(location) || parseBucketLocation(location) !== undefined) return undefined
  return location.startsWith('s3:')
    ? 'must be s3://BUCKET or s3://BUCKET/PREFIX, with a prefix of letters, digits and . _ - = /'
    : 'must be an absolute path, or s3://BUCKET/PREFIX'
}

export function endpointProblem(endpoint: string): string | undefined {
  const url = URL.parse(endpoint)
  if (url !== null && /^https?:$/.test(url.protocol) && url.href === `${url.origin}/`) return
  return 'must be http:// or https://, a host and at most a port; the bucket goes in the location'
}

function durationProblem(text: string, minMs: number): string | undefined {
  const reading = readDuration(text)
  if (!reading.ok) return `${reading.wrong}; ${reading.howToFix}`
  if (reading.value >= minMs && reading.value <= everyMsMax) return undefined
  return `must be between ${minMs / 1_000}s and 366d`
}

function recipientProblem(recipient: string): string | undefined {
  // The library is loaded here, so that only a configuration with encryption pays for it.
  const age = createRequire(import.meta.url)('age-encryption') as typeof import('age-encryption')
  try {
    new age.Encrypter().addRecipient(recipient)
    return undefined
  } catch {
    return 'must be a public key (age1...), as "age-keygen -y FILE" prints it'
  }
}

function createCheckedString(problemOf: (text: string) => string | undefined): z.ZodString {
  return z.string().superRefine((text, context) => {
    const message = problemOf(text)
    if (message !== undefined) context.addIssue({ code: 'custom', message })
  })
}

const s3Schema = z
  .strictObject({
    endpoint: createCheckedString(endpointProblem)
      .optional()
      .describe('The URL of the S3 server. It defaults to AWS_ENDPOINT_URL.'),
    region: z
      .string()
      .regex(/^[\w-]{1,63}$/, 'must be a region, such as eu-west-1')
      .optional()
      .describe('The region of the bucket. It defaults to AWS_REGION, or else to us-east-1.'),
    addressing: z
      .enum(['path', 'virtual'])
      .default('path')
      .describe('Whether the bucket is named in the path or in the host name.'),
    accessKeyId: z
      .string()
      .min(1)
      .optional()
      .describe(
        'The id of the access key. If it is not set, the node uses AWS_ACCESS_KEY_ID and ' +
          'AWS_SECRET_ACCESS_KEY.',
      ),
    secretAccessKeyFile: z
      .string()
      .min(1)
      .optional()
      .describe('The file that holds the secret of the access key, read for each request.'),
    nodeRole: z
      .boolean()
      .optional()
      .describe("Whether the machine's own AWS role is used instead of an access key."),
    roleArn: roleSettings.roleArn.describe(
      "A role to assume with the access key or the machine's role.",
    ),
    externalId: roleSettings.externalId.describe('The external id that this role demands.'),
    stsEndpoint: roleSettings.stsEndpoint,
    authorityFile: z
      .string()
      .min(1)
      .optional()
      .describe('The CA (PEM) of an S3 server with a private certificate.'),
    serverSideEncryption: z
      .enum(['AES256', 'aws:kms'])
      .optional()
      .describe(
        "The value of the x-amz-server-side-encryption header. Set it if the bucket's policy " +
          'requires that header.',
      ),
    kmsKeyId: z
      .string()
      .regex(/^[!-~]+$/, 'must be the id, alias or ARN of a key')
      .optional()
      .describe("The KMS key to use with aws:kms. It defaults to the bucket's key."),
    proxy: proxySchema.describe('The URL of an HTTP proxy through which the server is reached.'),
  })
  .refine(
    (s3) => (s3.accessKeyId === undefined) === (s3.secretAccessKeyFile === undefined),
    'accessKeyId and secretAccessKeyFile go together; give both, or neither to use the environment',
  )
  .refine((s3) => !s3.nodeRole || !s3.accessKeyId, 'give nodeRole or accessKeyId, but not both')
  .refine((s3) => s3.roleArn || !s3.externalId, 'externalId needs roleArn')
  .refine(
    (s3) => s3.kmsKeyId === undefined || s3.serverSideEncryption === 'aws:kms',
    'kmsKeyId needs serverSideEncryption: aws:kms',
  )

export const backupSchema = z
  .strictObject({
    location: createCheckedString(locationProblem)
      .optional()
      .describe('Where backups go: a directory that all nodes share, or s3://BUCKET/PREFIX.'),
    every: createCheckedString((text) => durationProblem(text, everyMsMin))
      .optional()
      .describe(
        'The time between scheduled backups, such as 6h. If it is not set, no backups are ' +
          'scheduled.',
      ),
    continuous: z
      .boolean()
      .default(false)
      .describe('Whether every change is archived within seconds, between the scheduled backups.'),
    offset: createCheckedString((text) => durationProblem(text, 0))
      .default('0s')
      .describe(
        'Shifts the times of scheduled backups. For example, `every: 1d` with `offset: 3h` ' +
          'makes a backup at 03:00 UTC.',
      ),
    keepLast: z
      .int()
      .min(1)
      .max(10_000)
      .default(7)
      .describe('Scheduled backups from this many of the most recent intervals are kept.'),
    keepDays: z
      .int()
      .min(0)
      .max(3_660)
      .default(0)
      .describe('The last scheduled backup of each of this many past days (UTC) is kept too.'),
    bytesPerSecond: z
      .int()
      .min(0)
      .default(0)
      .describe('The maximum rate at which a scheduled backup is written. 0 means no limit.'),
    encryptTo: z
      .array(createCheckedString(recipientProblem))
      .max(16)
      .default([])
      .describe(
        'The public `age` keys to encrypt backups with. Any one of the matching private keys ' +
          'can decrypt a backup.',
      ),
    s3: s3Schema.prefault({}).describe('The server and credentials for s3:// locations.'),
  })
  .refine(({ every, location }) => every === undefined || location !== undefined, {
    path: ['location'],
    error: 'is missing; a schedule needs a directory or s3://BUCKET/PREFIX',
  })
  .refine(({ every, continuous }) => every !== undefined || !continuous, {
    path: ['every'],
    error: 'is missing; backup.continuous needs scheduled backups to build on',
  })
  .prefault({})
  .describe('The backup settings must be the same on all nodes.')

export type BackupConfig = z.infer<typeof backupSchema>
export type S3Config = BackupConfig['s3']

/** Converts a validated duration setting to milliseconds. An absent one is 0. */
export function parseConfiguredMs(duration: string | undefined): number {
  const reading = readDuration(duration ?? '0s')
  return reading.ok ? reading.value : 0
}
