// Replaces subpath imports, such as `#sdk`, by ordinary ones in the built modules. The two module
// formats would each need their own `imports` in a nested package.json, which publint refuses.

import { globSync, readFileSync, writeFileSync } from 'node:fs'
import { dirname, join, relative } from 'node:path'
import { writeJson } from './build-libraries.ts'
import { dist, readJson } from './package-files.ts'
import { resolveImport } from './tidy/import-rules.ts'

type Imports = Readonly<Record<string, string>>

const subpathImport = /(?<=\b(?:from |import[ (]|require\()['"])#[\w/-]+/g
const inDist = { cwd: dist, exclude: ['**/node_modules', 'site'] }

export function resolveSubpathImports(): string {
  const scopes = globSync('**/package.json', inDist).map((file) => {
    const { imports = {}, ...rest } = readJson(join(dist, file)) as { readonly imports?: Imports }
    writeJson(join(dist, file), rest)
    return { folder: file.replace('package.json', ''), imports }
  })
  // The nearest package.json applies to a module.
  scopes.sort((a, b) => b.folder.length - a.folder.length)
  for (const file of globSync('**/*.{js,d.ts}', inDist)) {
    const scope = scopes.find(({ folder }) => file.startsWith(folder))
    if (scope === undefined) continue
    const text = readFileSync(join(dist, file), 'utf8')
    const module = file.slice(scope.folder.length)
    const resolved = text.replaceAll(subpathImport, (name) => resolve(module, name, scope.imports))
    if (resolved !== text) writeFileSync(join(dist, file), resolved)
  }
  return ''
}

function resolve(module: string, name: string, imports: Imports): string {
  const mapped = imports[name]
  if (mapped !== undefined && !mapped.startsWith('.')) return mapped
  const target = resolveImport(module, name, { imports }) ?? name
  if (target === name) throw new Error(`${module} imports ${name}, which is not shipped`)
  return relative(dirname(module), target).replace(/^(?!\.)/, './')
}
