// Generates the files in dist/bin/ that npm links as commands. npm only warns if a package's
// `engines` are not met, so each command checks the version of Node before it loads our code.

import { join } from 'node:path'
import { write } from './package-files.ts'

/** The commands, and the module in dist/ that each starts. */
export const commands = {
  schedctl: 'cli/main.js',
  schedd: 'cli/main.js',
  'schedd-testing': 'testkit/main.js',
} as const

export type Command = keyof typeof commands

export const commandNames = Object.keys(commands) as readonly Command[]

/** `schedd -c FILE` is `schedctl serve -c FILE`; `schedd dev` is `schedctl dev`. */
const serveByDefault = `const [, , first = '-'] = process.argv
if (first.startsWith('-')) process.argv.splice(2, 0, 'serve')
`

/** Writes `bin/NAME.js` into a folder that has the layout of dist/. */
export function writeStartFile(folder: string, name: Command): void {
  const source = `#!/usr/bin/env node
// A static import would be linked before this check, and could fail on an older Node.
if (Number.parseInt(process.versions.node, 10) < 26) {
  console.error('schedd needs Node 26 or later, but this is ' + process.version + '.')
  process.exit(78)
}
${name === 'schedd' ? serveByDefault : ''}await import('../${commands[name]}')
`
  write(join(folder, 'bin', `${name}.js`), source, 0o755)
}
