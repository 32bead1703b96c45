// Finds the modules of a built folder that are reachable from its entry points, by following the
// imports in code and in type declarations. The build uses this to leave out unused modules.

import { existsSync, globSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { resolveImport } from './tidy/import-rules.ts'
import { parseImports } from './tidy/imports.ts'
import { tokenize } from './tidy/tokens.ts'

/**
 * Lists the modules that are not reachable from `roots`, without file extensions. `imports` is the
 * map of subpath imports from package.json.
 */
export function unreachedModules(
  folder: string,
  roots: readonly string[],
  imports: Readonly<Record<string, string>>,
): readonly string[] {
  const reached = new Set(reachedModules(folder, roots, imports))
  const built = globSync('**/*.js', { cwd: folder }).map(withoutEnding)
  return built.filter((module) => !reached.has(module)).sort()
}

/** Lists the modules that are reachable from `roots`, without file extensions. */
export function reachedModules(
  folder: string,
  roots: readonly string[],
  imports: Readonly<Record<string, string>>,
): readonly string[] {
  const reached = new Set<string>()
  const queue = roots.map(withoutEnding)
  for (let module = queue.pop(); module !== undefined; module = queue.pop()) {
    if (reached.has(module)) continue
    reached.add(module)
    for (const ending of ['.js', '.d.ts']) {
      const file = join(folder, module + ending)
      if (!existsSync(file)) continue
      const targets = parseImports(tokenize(readFileSync(file, 'utf8'))).flatMap(
        ({ specifier }) => resolveImport(module, specifier, { imports }) ?? [],
      )
      queue.push(...targets.map(withoutEnding))
    }
  }
  return [...reached].filter((module) => existsSync(join(folder, `${module}.js`))).sort()
}

function withoutEnding(path: string): string {
  return path.replace(/(?:\.d)?\.[jt]s$/, '').replace(/^\.\//, '')
}
