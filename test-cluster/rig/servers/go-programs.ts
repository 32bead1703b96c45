// Builds test tools that neither Debian nor conda-forge has from their makers' Go modules, into the
// tool cache.

import { execFile } from 'node:child_process'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { findLatestGo, goVersion } from './go.ts'
import { fetchIntoCache } from './tool-cache.ts'

const buildTimeoutMs = 500_000
/** The programs do little work, so optimizing them would cost more time than it saves. */
const buildFlags = ['-modcacherw', '-gcflags=all=-N -l -dwarf=false', '-ldflags=-s -w']

/** Returns the program `name` of a module, given as `path@version`. Rejects with a MissingTool. */
export async function goProgram(name: string, module: string): Promise<string> {
  const GOROOT = await findLatestGo()
  const folder = await fetchIntoCache({
    tool: name,
    key: [module, goVersion, process.arch],
    fetch: async (GOBIN) => {
      const own = { GOROOT, GOTOOLCHAIN: 'local', CGO_ENABLED: '0' }
      await promisify(execFile)(join(GOROOT, 'bin/go'), ['install', ...buildFlags, module], {
        env: { ...process.env, ...own, GOBIN, GOGC: '400' },
        timeout: buildTimeoutMs,
      })
    },
    checkFetcher: () => {},
  })
  return join(folder, name)
}
