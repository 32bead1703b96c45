// Lets a cluster notice that its recovery file is outdated, although only root can read that file.
// Whoever writes the file also leaves a stamp beside the root key. The stamp holds a fingerprint of
// each setting and key that a restore depends on, and no secret.

import { createHash } from 'node:crypto'
import { existsSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { z } from 'zod'
import { readTextFile } from './text-file.ts'
import type { NodeConfig } from './config.ts'

export const recoveryFileName = 'recovery.yaml'
export const recoveryStampName = 'recovery-stamp.json'

/** A short hash for each setting, by its name. */
export type Fingerprints = Readonly<Record<string, string>>

const stampSchema = z.object({
  clusterName: z.string(),
  writtenMs: z.number(),
  fingerprints: z.record(z.string(), z.string()),
})

export type RecoveryStamp = z.infer<typeof stampSchema>

/** A node passes its environment, which a simulation replaces. */
interface KeyFiles {
  readKeyFile(path: string): string
}

const keyFingerprints = new WeakMap<NodeConfig, Fingerprints>()

/**
 * Computes the fingerprints of the cluster's own keys. Their files are read once for each reload.
 */
export function fingerprintKeys(config: NodeConfig, files?: KeyFiles): Fingerprints {
  return keyFingerprints.getOrInsertComputed(config, ({ tls, access, secrets }) =>
    hashValues({
      'tls.authorityFile': tryRead(tls?.authorityFile, files),
      'access.rootKeyFile': tryRead(access?.rootKeyFile, files),
      'secrets.keyFile': tryRead(secrets.keyFile, files),
    }),
  )
}

export function fingerprintSettings(config: NodeConfig, files?: KeyFiles): Fingerprints {
  const { location = '', encryptTo, s3 } = config.backup
  const ofBackups = hashValues({
    'backup.location': location.replace(/\/+$/, ''),
    'backup.encryptTo': encryptTo.toSorted().join(),
    'backup.s3.endpoint': s3.endpoint,
    'backup.s3.accessKeyId': s3.nodeRole ? 'none' : s3.accessKeyId,
    'backup.s3.roleArn': s3.endpoint && (s3.roleArn ?? ''),
    'backup.s3.externalId': s3.roleArn && (s3.externalId ?? ''),
  })
  return { ...ofBackups, ...fingerprintKeys(config, files) }
}

/** Lists the settings that are known on both sides, and differ. */
export function listChangedSettings(saved: Fingerprints, now: Fingerprints = {}): string[] {
  return Object.keys(saved).filter((name) => name in now && now[name] !== saved[name])
}

export function buildRecoveryStamp(config: NodeConfig, writtenMs: number): RecoveryStamp {
  return { clusterName: config.cluster.name, writtenMs, fingerprints: fingerprintSettings(config) }
}

/** Reads the stamp of the last recovery file that was written on this machine, if there is one. */
export function readRecoveryStamp(config: NodeConfig): RecoveryStamp | undefined {
  const rootKeyFile = config.access?.rootKeyFile
  if (rootKeyFile === undefined) return undefined
  const directory = dirname(rootKeyFile)
  const text = tryRead(join(directory, recoveryStampName))
  // Version 0.7.0 left no stamp. Its file is assumed to be current, so later changes are noticed.
  if (text === undefined) {
    return existsSync(join(directory, recoveryFileName)) ? buildRecoveryStamp(config, 0) : undefined
  }
  try {
    const stamp = stampSchema.parse(JSON.parse(text))
    return stamp.clusterName === config.cluster.name ? stamp : undefined
  } catch {
    // The cluster keeps the stamp that it has, and the next recovery file replaces this one.
    return undefined
  }
}

function hashValues(values: Readonly<Record<string, string | undefined>>): Fingerprints {
  const hashes: Record<string, string> = {}
  for (const [name, value] of Object.entries(values)) {
    if (value === undefined) continue
    hashes[name] = createHash('sha256').update(`${name}\n${value.trim()}`).digest('hex').slice(0, 8)
  }
  return hashes
}

function tryRead(
  path: string | undefined,
  files: KeyFiles = { readKeyFile: readTextFile },
): string | undefined {
  try {
    return path === undefined ? undefined : files.readKeyFile(path)
  } catch {
    return undefined
  }
}
