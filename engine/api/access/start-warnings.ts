// Builds the security warnings that a node logs at startup, about ports without authentication or
// TLS and about world-readable key files.

import { statSync } from 'node:fs'
import type { NodeConfig } from '#engine/kernel/config'
import { type Exposure, findExposures } from '#engine/kernel/exposures'
import { tenantProblem } from '#engine/kernel/oidc-config'

export interface StartWarning {
  readonly message: string
  readonly [field: string]: string
}

const exposed: Readonly<Record<Exposure, StartWarning>> = {
  noAccessControl: {
    message: 'whoever reaches a port of this node may do everything',
    why: 'there is no section "access" (docs/operate/security.md)',
  },
  plainClients: {
    message: 'keys and payloads can cross the network unencrypted',
    why: 'there is no section "tls", or tls.clients is "accepted" (docs/operate/security.md)',
  },
  plainPeers: {
    message: 'whoever reaches the peer port of this node can act as a node',
    why: 'there is no section "tls", or tls.peers is not "required" (docs/operate/security.md)',
  },
}
const remedy = 'change that, or set "insecure: true" if it is intended'

export function listStartupWarnings(config: NodeConfig): StartWarning[] {
  const { access, secrets, tls } = config
  const warnings = findExposures(config).map((one): StartWarning => ({ ...exposed[one], remedy }))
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
