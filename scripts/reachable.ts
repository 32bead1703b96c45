// Which modules of a built folder anything reaches that is run or imported from outside.
// Owns: following imports, in code and in type declarations.  Does not: delete.

import { existsSync, globSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { resolveImport } from './tidy/import-rules.ts'
import { parseImports } from './tidy/imports.ts'
import { tokenize } from './tidy/tokens.ts'

/** Modules, without their ending, to which no root leads. `imports`: as in package.json. */
export function unreachedModules(
  folder: string,
  roots: readonly string[],
  imports: Readonly<Record<string, string>>,
): readonly string[] {
  const reached = new Set(reachedModules(folder, roots, imports))
  const built = globSync('**/*.js', { cwd: folder }).map(withoutEnding)
  return built.filter((module) => !reached.has(module)).sort()
}

/** The other modules. */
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
