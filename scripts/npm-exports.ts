// Computes the fields of a package.json (`main`, `exports` and `typesVersions`) through which
// Node.js, bundlers and TypeScript find the modules of our npm packages.

/** Subpaths, and their ES modules: `{ './receiver': './dist/sdk/receiver/index.js' }`. */
export type Entries = Readonly<Record<string, string>>

/** The folder in `dist/` that has the same modules as CommonJS. */
export const commonJsFolder = 'cjs'

export interface EntryFields {
  readonly main: string
  readonly exports: Readonly<Record<string, string | Readonly<Record<string, string>>>>
  readonly typesVersions: object
}

export function entryFields(entries: Entries): EntryFields {
  const subpaths = Object.entries(entries)
  // Versions of Node.js that can `require` an ES module match `module-sync`. A process that both
  // imports and requires the package then loads it only once, so `instanceof` works. In older
  // versions and in Jest, `require` gets CommonJS.
  const exports = subpaths.map(([subpath, file]) => [
    subpath,
    { 'module-sync': file, import: file, require: asCommonJs(file) },
  ])
  // TypeScript's `node10` resolution, the default of many NestJS projects, ignores `exports`.
  const types = subpaths
    .filter(([subpath]) => subpath !== '.')
    .map(([subpath, file]) => [subpath.slice(2), [asCommonJs(file).replace(/\.js$/, '.d.ts')]])
  return {
    main: asCommonJs(entries['.'] ?? ''),
    exports: { ...Object.fromEntries(exports), './package.json': './package.json' },
    typesVersions: { '*': Object.fromEntries(types) },
  }
}

function asCommonJs(file: string): string {
  return file.replace('./dist/', `./dist/${commonJsFolder}/`)
}
