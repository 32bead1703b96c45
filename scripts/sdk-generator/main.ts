// Writes sdk/generated from the protos. `npm run generate` runs it, and the output is committed.

import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { formatFiles, generatedFiles } from './files.ts'
import { projectRoot, readSchema } from './model.ts'

for (const [path, text] of formatFiles(generatedFiles(readSchema()))) {
  writeFileSync(join(projectRoot, path), text)
}
