// Makes join tokens from this machine's keys.

import { randomBytes, X509Certificate } from 'node:crypto'
import { readFileSync } from 'node:fs'
import { defined } from '#base/assert'
import { type NodeConfig, setupTools } from '#engine'
import { UsageError } from '../process/failure.ts'
import type { Output } from '../output/output.ts'
import { parseDuration } from '../input/times.ts'
import { runWithUsageErrors, MachineFiles } from './machine-files.ts'
import { ownMember } from './own-node.ts'

const { encodeJoinToken, joinTokenMsMax, computeCertificatePin, readAuthority, readRootKey } =
  setupTools

export function printToken(
  out: Output,
  { directory, expiresIn }: Readonly<Record<'directory' | 'expiresIn', string>>,
): void {
  const lifeMs = parseDuration(expiresIn, '--expires-in')
  if (lifeMs <= 0 || lifeMs > joinTokenMsMax) {
    const why = 'a token opens the whole cluster, so it lasts more than 0s and at most 24h'
    throw new UsageError(`--expires-in: ${expiresIn} is out of range`, why, 'correct it')
  }
  const files = new MachineFiles(directory)
  const config = files.config(1)
  if (config === undefined) {
    const why = `"schedd init" or "schedd join" has not written ${files.configFile(1)}`
    throw new UsageError('this machine is in no cluster', why, 'run this on one that is')
  }
  out.line(newToken(config, lifeMs))
}

export function newToken(config: NodeConfig, lifeMs: number): string {
  const { certificate } = runWithUsageErrors(() =>
    readAuthority(defined(config.tls, 'it was set up')),
  )
  const token = {
    address: ownMember(config).admin,
    pin: computeCertificatePin(new X509Certificate(certificate)),
    id: randomBytes(8).toString('hex'),
    untilMs: Math.round(Date.now() + lifeMs),
  }
  return encodeJoinToken(token, loadRootKey(config.access?.rootKeyFile))
}

export function loadRootKey(path = ''): string {
  return runWithUsageErrors(() => readRootKey(path, (file) => readFileSync(file, 'utf8')))
}
