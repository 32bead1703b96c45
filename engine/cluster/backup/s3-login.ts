// Finds the keys that sign a request to S3: those of the settings or the environment, or the
// temporary keys of a role.

import { readFile } from 'node:fs/promises'
import { systemClock } from '#base/clock'
import { type AwsKeys, type AwsLogin, fetchAwsKeys } from '#engine/kernel/aws-keys'
import type { S3Config } from '#engine/kernel/backup-config'
import { type RenewingSecret, RenewingSecrets } from '#engine/kernel/renewing-secret'
import { readDamagedText } from '#proto/text'

export type Environment = Readonly<Record<string, string | undefined>>

/** A client lives for one round of the archive, so the keys of roles are kept here. */
const roles = new RenewingSecrets<AwsKeys>(systemClock)

export function findRegion(config: S3Config, env: Environment): string {
  return config.region ?? (env['AWS_REGION'] || env['AWS_DEFAULT_REGION'] || 'us-east-1')
}

/** Rejects if the settings are wrong. The result's `get` rejects if a role's issuer fails. */
export async function openS3Login(
  config: S3Config,
  env: Environment,
): Promise<Pick<RenewingSecret<AwsKeys>, 'get' | 'forget'>> {
  const { roleArn, externalId, stsEndpoint } = config
  const source = config.nodeRole ? 'NODE' : await readKeys(config, env)
  if (source !== 'NODE' && roleArn === undefined) return { get: async () => source, forget() {} }
  const region = findRegion(config, env)
  // The dot sets this name apart from those of namespaces, which are schedd-NAMESPACE.
  const sessionName = 'schedd.backup'
  const login: AwsLogin = { source, roleArn, externalId, sessionName, region, stsEndpoint }
  return roles.ensure(login, () => fetchAwsKeys(login, systemClock))
}

async function readKeys(config: S3Config, env: Environment): Promise<AwsKeys> {
  const { secretAccessKeyFile: file } = config
  const accessKeyId = config.accessKeyId ?? env['AWS_ACCESS_KEY_ID']
  const secretAccessKey = file
    ? await readSetting('secretAccessKeyFile', file)
    : env['AWS_SECRET_ACCESS_KEY']
  const sessionToken = (file ? '' : env['AWS_SESSION_TOKEN']) ?? ''
  if (!accessKeyId || !secretAccessKey) {
    throw new Error(
      'there are no S3 credentials: set backup.s3.accessKeyId and secretAccessKeyFile, or ' +
        'AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or backup.s3.nodeRole',
    )
  }
  // Check this here, because the library's error about an invalid header would contain the
  // secret.
  if (/[^!-~]/.test(accessKeyId + sessionToken)) {
    throw new Error('the S3 access key or session token has a space or a line break; remove it')
  }
  return { accessKeyId, secretAccessKey, sessionToken }
}

export async function readSetting(name: keyof S3Config, path: string): Promise<string> {
  try {
    return readDamagedText(await readFile(path)).trim()
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException
    const remedy = code === 'EACCES' ? '; let the user of this process read it' : ''
    const message = `the file of backup.s3.${name} can not be read (${code})${remedy}`
    throw new Error(message, { cause: error })
  }
}
