// Checks what `schedctl` loads before it runs a command. A failure means that every call of it,
// including `--help` and completion, has become slower. Import the library inside the command.

import assert from 'node:assert/strict'
import { join } from 'node:path'
import { test } from 'node:test'
import { build } from 'esbuild'

test('the command tree loads no library but commander', async () => {
  const { metafile } = await build({
    entryPoints: [join(import.meta.dirname, 'program.ts')],
    bundle: true,
    format: 'esm',
    platform: 'node',
    write: false,
    metafile: true,
    plugins: [
      {
        name: 'only static imports',
        setup: (builder) =>
          builder.onResolve({ filter: /./ }, ({ kind }) =>
            kind === 'dynamic-import' ? { external: true } : undefined,
          ),
      },
    ],
  })
  const libraries = Object.keys(metafile.inputs).flatMap(
    (path) => /node_modules\/([^/]+)/.exec(path)?.[1] ?? [],
  )
  assert.deepEqual([...new Set(libraries)], ['commander'])
})
