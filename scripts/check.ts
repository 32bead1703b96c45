// `npm run check` runs the static checks without any tests, and stops at the first failure.

import { staticChecks, typeAwareLint } from './static-checks.ts'
import { runSteps } from './steps.ts'

process.exitCode = (await runSteps([...staticChecks(), typeAwareLint()])) ? 0 : 1
