// Parses the options that limit attempts, runs, rates, concurrency or the size of a change. The API
// cannot tell their 0 from "not set", so it would remove the limit of a user who meant "none".

import { parseOptionalInteger, parseOptionalNumber } from '../input/values.ts'
import { UsageError } from '../process/failure.ts'

const forDispatch = 'use a number above 0; --clear removes the limit, and a pause stops dispatching'

const remedies: Readonly<Record<string, string>> = {
  '--max-attempts': 'use 1 for a single attempt, or -1 to retry until --max-age',
  '--max-runs': 'use 1 or more; --clear max-runs removes the limit, and a pause stops the runs',
  '--max-concurrent': 'use 1 or more; a pause stops the runs',
  '--catchup-max': 'use 1 or more; --catchup skip runs no missed occurrence',
  '--max': 'use 1 or more, or leave it out; --dry-run changes nothing',
  '--max-deletions': 'use 1 or more; without --prune, nothing is deleted',
}

export function refuseZero<T>(limit: T, option: string, remedy = remedies[option]): T {
  if (limit !== 0) return limit
  throw new UsageError(
    `${option}: 0 is not a valid limit`,
    'the server would read it as "not set", which means its default or no limit',
    remedy ?? forDispatch,
  )
}

/** Parses a limit that is a count. Returns 0 if the option was not given, as the API expects. */
export const parseCountLimit = (text: string | undefined, option: string): number =>
  refuseZero(parseOptionalInteger(text, option), option) ?? 0

/** Parses the --rate of an operation, such as a bulk cancel. Returns 0 if it was not given. */
export const parseOperationRate = (text: string | undefined): number =>
  refuseZero(
    parseOptionalNumber(text, '--rate'),
    '--rate',
    'use a number above 0, or leave it out',
  ) ?? 0
