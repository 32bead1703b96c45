// Builds the security warnings that a node logs at startup, about an unfinished move to TLS
// and about world-readable key files.

import { statSync } from 'node:fs'
import type { NodeConfig } from '#engine/kernel/config'
import { type Exposure, findExposures } from '#engine/kernel/exposures'
import { tenantProblem } from '#engine/kernel/oidc-config'

export interface StartWarning {
  readonly message: string
  readonly [field: string]: string
}

const remedy = 'remove that setting to finish the move to TLS (docs/operate/security.md)'
const duringMoveToTls: Readonly<Partial<Record<Exposure, StartWarning>>> = {
  plainClients: {
    message: 'keys and payloads can cross the network unencrypted',
    why: 'tls.clients is "accepted"',
    remedy,
  },
  plainPeers: {
    message: 'whoever reaches the peer port of this node can act as a node',
    why: 'tls.peers is not "required"',
    remedy,
  },
}

export function listStartupWarnings(config: NodeConfig): StartWarning[] {
  const { access, secrets, tls } = config
  // Every other exposure is refused.
  const warnings = tls ? findExposures(config).flatMap((one) => duringMoveToTls[one] ?? []) : []
  const why = access?.oidc && tenantProblem(access.oidc)
  if (why !== undefined) warnings.push({ message: 'single sign-on refuses everybody', why })
  const files = [access?.rootKeyFile, secrets.keyFile, ...secrets.oldKeyFiles, tls?.keyFile]
  for (const file of [...files, tls?.authorityKeyFile, access?.oidc?.clientSecretFile]) {
    if (file === undefined || !isWorldReadable(file)) continue
    const command = `chmod o= ${file}`
    warnings.push({ message: 'everybody on this machine can read a key', file, remedy: command })
  }
  return warnings
}

function isWorldReadable(file: string): boolean {
  const mode = statSync(file, { throwIfNoEntry: false })?.mode ?? 0
  return (mode & 0o004) !== 0
}
