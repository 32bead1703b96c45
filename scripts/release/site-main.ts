// `npm run site [-- --base /path/]` builds the site in dist/site/.

import { parseArgs } from 'node:util'
import { runSteps } from '../steps.ts'
import { siteSteps } from './site.ts'

const { values } = parseArgs({ options: { base: { type: 'string', default: '/' } } })
if (await runSteps(siteSteps(values.base))) {
  console.log('\nbuilt dist/site/; look at it with: npm run preview --prefix site')
} else {
  process.exitCode = 1
}
