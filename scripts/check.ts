// `npm run check` runs the static checks without any tests, and stops at the first failure.

import { quickChecks, slowChecks } from './static-checks.ts'
import { runSteps } from './steps.ts'

process.exitCode = (await runSteps([...quickChecks(), ...slowChecks()])) ? 0 : 1
