// Makes join tokens from this machine's keys.

import { randomBytes, X509Certificate } from 'node:crypto'
import { readFileSync } from 'node:fs'
import { defined } from '#base/assert'
import { type NodeConfig, setupTools } from '#engine'
import { readDamagedText } from '#proto/text'
import { UsageError } from '../process/failure.ts'
import type { Output } from '../output/output.ts'
import { parseDuration } from '../input/times.ts'
import { runWithUsageErrors, MachineFiles } from './machine-files.ts'
import { ownMember } from './own-node.ts'

const { encodeJoinToken, joinTokenMsMax, computeCertificatePin, readAuthority, readRootKey } =
  setupTools

const printedTokenMs = 3_600_000

export function printToken(
  out: Output,
  { directory, expiresIn }: Readonly<Record<'directory' | 'expiresIn', string>>,
): void {
  const lifeMs = parseDuration(expiresIn, '--expires-in')
  if (lifeMs <= 0 || lifeMs > joinTokenMsMax) {
    const why = 'a token opens the whole cluster, so it lasts more than 0s and at most 24h'
    throw new UsageError(`--expires-in: ${expiresIn} is out of range`, why, 'correct it')
  }
  out.line(newToken(new MachineFiles(directory).requireFirstConfig(), lifeMs))
}

/** Prints a `schedd join` command for each machine that the cluster still needs to be safe. */
export function printJoinCommands(out: Output, config: NodeConfig, machines: number): void {
  if (machines >= setupTools.safeMachinesMin) return
  out.line('\nWithin an hour, run one of these on each further machine, with its --zone:')
  for (let count = machines; count < setupTools.safeMachinesMin; count += 1) {
    out.line(`  schedd join ${newToken(config, printedTokenMs)}`)
  }
  out.line('"schedd join-token" makes more tokens.')
}

function newToken(config: NodeConfig, lifeMs: number): string {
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
  return runWithUsageErrors(() => readRootKey(path, (file) => readDamagedText(readFileSync(file))))
}
