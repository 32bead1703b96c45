// Ends a process whose threads may be stuck in the kernel. `process.exit` waits for the threads of
// the I/O pool, so a single call to a dead NFS server would hold up a restart or a reboot until
// systemd's timeout. A signal would end those threads but lose the exit code, so the process
// replaces itself with one that only exits.

import { existsSync } from 'node:fs'

export function exitWithoutWaiting(code: number): never {
  const { execPath } = process
  if (process.execve !== undefined && existsSync(execPath)) {
    // A log that goes to a file or a terminal writes its last lines in this event.
    process.emit('exit', code)
    // Node.js may need LD_LIBRARY_PATH to start, but it must not load the operator's agents again.
    const env = { ...process.env, NODE_OPTIONS: '' }
    process.execve(execPath, [execPath, '-e', `process.exit(${code})`], env)
  }
  process.exit(code)
}
