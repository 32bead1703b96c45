// `npm run release -- check` runs everything that a release must pass, and prints what has passed
// on which commit. It leaves out what has passed already, so it continues after an interruption.
// The exit code is 0 once all parts have passed, 1 until then, and 2 for a refusal or an
// interruption.

import { availableParallelism } from 'node:os'
import { parseArgs } from 'node:util'
import { root } from '../steps.ts'
import { formatCommand, isNamedBy, listParts } from './check-parts.ts'
import { CheckRefusal, ReleaseCheck } from './release-check.ts'

const usage = `usage: npm run release -- check [OPTION...] [PART...]
  PART            run only these parts, even if they have passed, such as "ci" or "mutants"
  --since COMMIT  also accept passes on this earlier commit, and on those after it
  --status        only print the results
  --node SOURCE   the source of Node for "npm run release"`

const flags = {
  since: { type: 'string' },
  status: { type: 'boolean', default: false },
  node: { type: 'string' },
} as const

process.exitCode = await main().catch((error: Error & { code?: string }) => {
  if (error.code?.startsWith('ERR_PARSE_ARGS') === true) console.error(`${error.message}\n${usage}`)
  else if (error instanceof CheckRefusal) console.error(error.message)
  else throw error
  return 2
})

async function main(): Promise<number> {
  const { values, positionals: names } = parseArgs({ options: flags, allowPositionals: true })
  const parts = listParts({ jobs: Math.min(availableParallelism(), 4), node: values.node })
  if (names.some((name) => !parts.some((part) => isNamedBy(name, part)))) {
    throw new CheckRefusal(`The parts are ${parts.map(({ name }) => name).join(', ')}.`)
  }
  const check = new ReleaseCheck(root, values.since)
  const chosen = parts.filter((part) =>
    names.length === 0 ? !check.hasPassed(part) : names.some((name) => isNamedBy(name, part)),
  )
  if (!values.status && names.length > 0) check.forget(chosen)
  // A failure does not end the check, so that one night's run finds all of them.
  for (const part of values.status ? [] : chosen) {
    console.log(`\n${part.name}: ${formatCommand(part)}`)
    await check.run(part, (chunk) => void process.stdout.write(chunk))
  }
  console.log(`\n${parts.map((part) => check.describe(part)).join('\n')}`)
  const passedCount = parts.filter((part) => check.hasPassed(part)).length
  console.log(
    `\n${passedCount} of ${parts.length} parts have passed. The logs are in ${check.folder}.`,
  )
  return passedCount === parts.length ? 0 : 1
}
