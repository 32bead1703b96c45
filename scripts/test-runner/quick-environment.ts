// Builds the environment of quick tests, which must pass on any machine that has Node and npm. They
// see none of the host's programs, locale, time zone, proxy, terminal or credentials, so a test
// that needs one of these already fails for its author. Slow tests inherit the whole environment,
// because they look for tools and download them.

import { mkdirSync, symlinkSync } from 'node:fs'
import { delimiter, join } from 'node:path'
import { root } from '../steps.ts'

const testOptions = /^(SEEDS?|PART|REWRITE|VERBOSE|SCHEDD_TEST_\w+)$/
const neededByNode = /^(TMPDIR|NODE_COMPILE_CACHE|NODE_V8_COVERAGE|LD_LIBRARY_PATH|NIX_LD\w*)$/

/** `home` replaces the user's home folder, where `schedctl` would find their settings. */
export function buildQuickEnvironment(home: string): NodeJS.ProcessEnv {
  const kept = Object.entries(process.env).filter(
    ([name]) => testOptions.test(name) || neededByNode.test(name),
  )
  // Node's own folder cannot go on the PATH, because it may be /usr/bin.
  const nodeFolder = join(home, 'node-only')
  mkdirSync(nodeFolder)
  symlinkSync(process.execPath, join(nodeFolder, 'node'))
  return {
    ...Object.fromEntries(kept),
    PATH: [nodeFolder, join(root, 'node_modules', '.bin')].join(delimiter),
    HOME: home,
    TZ: 'UTC',
    // On an EC2 machine, the AWS SDK would otherwise find the credentials of the machine's role.
    AWS_EC2_METADATA_DISABLED: 'true',
  }
}
