// Writes the generated files of the Go client. `npm run generate` runs this script.

import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { generateJobOptions } from './generate-job-options.ts'
import { generateModels } from './generate-models.ts'

export const generateFiles = (): [path: string, source: string][] => [
  [join(import.meta.dirname, 'schedd/models.go'), generateModels()],
  [join(import.meta.dirname, 'schedd/job_options.go'), generateJobOptions()],
]

if (import.meta.main) for (const [path, source] of generateFiles()) writeFileSync(path, source)
