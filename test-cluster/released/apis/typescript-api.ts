// Compares everything that the entry files of a release export with what today's export.

import assert from 'node:assert/strict'
import { join } from 'node:path'
import type { TestContext } from 'node:test'
import {
  isClassDeclaration,
  isExportDeclaration,
  isExportSpecifier,
  isInterfaceDeclaration,
  isTypeAliasDeclaration,
} from 'typescript/ast'
import { API, type Project, type Symbol as Declared, SymbolFlags, type Type } from 'typescript/sync'
import { checkout } from '../programs/project.ts'
import { writeSources } from './planted-sources.ts'
import { TypeComparison } from './type-comparison.ts'
import { TypeReader } from './type-reader.ts'

export type EntryFile = readonly [released: string, today: string]

/** A class is both a value and a type. */
interface Export {
  readonly value: Type | undefined
  readonly type: Type | undefined
  readonly typeParameters: readonly Type[]
}

/** Loads the files and their imports into one compiler, which ends with the test. */
export function loadTypes(t: TestContext, files: readonly string[]): TypeReader {
  const compilerOptions = { typeRoots: [join(checkout, 'node_modules/@types')] }
  const base = join(checkout, 'tsconfig.json')
  const text = JSON.stringify({ extends: base, compilerOptions, files, include: [] })
  const config = join(writeSources(t, { 'tsconfig.json': text }), 'tsconfig.json')
  const api = new API({ cwd: checkout })
  t.after(() => api.close())
  const project = api.createSnapshot({ openProjects: [config] }).getConfiguredProject(config)
  assert.ok(project !== undefined, `the compiler has not loaded ${config}`)
  return new TypeReader(project)
}

/** Returns one sentence for each change that could stop a program of the release from compiling. */
export function listTypeBreaks(reader: TypeReader, entries: readonly EntryFile[]): string[] {
  const todays = entries.map(([, today]) => readExports(reader.project, today))
  const findExport = (name: string) => todays.find((one) => one.has(name))?.get(name)?.type
  const comparison = new TypeComparison(reader, findExport)
  for (const [at, [released]] of entries.entries()) {
    for (const [path, old] of readExports(reader.project, released)) {
      const now = todays[at]?.get(path)
      if (now === undefined || (old.value && !now.value) || (old.type && !now.type)) {
        comparison.breaks.add(`${path} is no longer exported`)
        continue
      }
      comparison.compare(old.value, now.value, {
        path,
        direction: 'received',
        mayGainMethods: false,
      })
      // A program can both read and build a value of a type that it can name.
      for (const direction of ['received', 'given'] as const) {
        const place = { path, direction, mayGainMethods: true }
        comparison.compare(old.type, now.type, place)
        comparison.compareTypeParameters([old.typeParameters, now.typeParameters], place)
      }
    }
  }
  return [...comparison.breaks].sort()
}

function readExports(project: Project, file: string): Map<string, Export> {
  const { checker, program } = project
  const source = program.getSourceFile(file)
  const module = source && checker.getSymbolAtLocation(source)
  assert.ok(module !== undefined, `${file} is not a module`)
  const read = (exported: Declared): Export => {
    const isAlias = (exported.flags & SymbolFlags.Alias) !== 0
    const symbol = isAlias ? checker.getAliasedSymbol(exported) : exported
    assert.ok(!checker.isUnknownSymbol(symbol), `${file}: ${exported.name} cannot be resolved`)
    const isValue = (symbol.flags & SymbolFlags.Value) !== 0 && !isTypeOnly(exported)
    const type =
      symbol.flags & SymbolFlags.Type ? checker.getDeclaredTypeOfSymbol(symbol) : undefined
    const typeParameters = listTypeParameters(project, symbol)
    return { value: isValue ? checker.getTypeOfSymbol(symbol) : undefined, type, typeParameters }
  }
  return new Map(checker.getExportsOfModule(module).map((one) => [one.name, read(one)]))
}

/** A program cannot construct a class that is exported with `export type`. */
function isTypeOnly({ declarations }: Declared): boolean {
  const node = declarations[0]?.resolve()
  if (node === undefined || !isExportSpecifier(node)) return false
  const statement = node.parent.parent
  return node.isTypeOnly || (isExportDeclaration(statement) && statement.isTypeOnly)
}

function listTypeParameters({ checker }: Project, { declarations }: Declared): readonly Type[] {
  const node = declarations[0]?.resolve()
  const isType =
    node !== undefined &&
    (isTypeAliasDeclaration(node) || isInterfaceDeclaration(node) || isClassDeclaration(node))
  const parameters = (isType && node.typeParameters) || []
  return parameters.flatMap((one) => checker.getTypeAtLocation(one) ?? [])
}
