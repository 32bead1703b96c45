// Lists the static checks and their flags: types, lint, unused code, format, proto compatibility
// and the lock file. The project's own style rules are in tidy.test.ts.

import { checkLockFile } from './lock-file.ts'
import { commandStep, type Step } from './steps.ts'

/** These take seconds, and run in `npm test`. */
export function quickChecks(): Step[] {
  return [
    commandStep('lint (oxlint)', 'oxlint', [], lintSummary),
    commandStep('format (biome)', 'biome', ['format', '.']),
    commandStep('proto lint (buf)', 'buf', ['lint']),
    commandStep('proto compatibility (buf)', 'buf', ['breaking', '--against', baseline]),
    {
      name: 'lock file is whole',
      again: 'npm run check',
      run: async () => checkLockFile(),
    },
  ]
}

/** These analyse the whole program, and run in `npm run test:slow`. */
export function slowChecks(): Step[] {
  const withTypes = ['--type-aware', '--report-unused-disable-directives']
  return [
    commandStep('types (tsc)', 'tsc', ['-p', '.', ...listTscFlags('main')]),
    commandStep('types of the dashboard (tsc)', 'tsc', ['-p', 'web', ...listTscFlags('web')]),
    commandStep('unused files and packages (knip)', 'knip', ['--no-config-hints']),
    commandStep('lint with types (oxlint)', 'oxlint', withTypes, lintSummary),
  ]
}

/** Several checkers would each repeat much of the work, while other jobs need the cores. */
function listTscFlags(name: string): string[] {
  const cacheFile = `node_modules/.cache/tsc/${name}.json`
  return ['--checkers', '1', '--incremental', '--tsBuildInfoFile', cacheFile]
}

function lintSummary(output: string): string | undefined {
  const found = /Found (\d+) warnings?/.exec(output)?.[1]
  return found === undefined || found === '0' ? undefined : `${found} warnings`
}

const baseline = 'proto/baseline.binpb'
