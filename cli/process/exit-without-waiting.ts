// Ends a process whose threads may be stuck in the kernel. `process.exit` waits for the threads of
// the I/O pool, so a single call to a dead NFS server would hold up a restart or a reboot until
// systemd's timeout. A signal would end those threads but lose the exit code, so the process
// replaces itself with one that only exits.

import { existsSync } from 'node:fs'

export function exitWithoutWaiting(code: number): never {
  const { execPath } = process
  if (existsSync(execPath))
    process.execve?.(execPath, [execPath, '-e', `process.exit(${code})`], {})
  process.exit(code)
}
