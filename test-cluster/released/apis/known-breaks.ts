// Lists the releases whose APIs are compared with today's, and the differences that stay. A
// difference belongs here only if it is harmless, or if no declaration suits two releases. The
// newer release then wins, unless a compromise keeps the usual programs of both compiling.

import assert from 'node:assert/strict'
import { isOlder } from '#engine/kernel/version'
import {
  lastBeforeLevel14,
  lastRelease,
  type Release,
  releases,
  testsAllReleases,
} from '../released-program.ts'

export const comparedReleases: readonly Release[] = testsAllReleases
  ? releases
  : [lastBeforeLevel14, lastRelease]

type Language = 'typescript' | 'python' | 'go'

interface KnownBreak {
  /** The first release that has the difference. It is accepted only for earlier ones. */
  readonly since?: string
  readonly change: RegExp
}

const knownBreaks: Readonly<Record<Language, readonly KnownBreak[]>> = {
  typescript: [
    // Programs of 0.9.0 build these types without the fields, and those of 0.10.0 read the fields
    // from what the client returns. Both compile, now that it returns a subtype. That leaves a test
    // double of the client's methods in 0.9.0, and a read from the plain type in 0.10.0.
    { since: '0.10.0', change: /^ReturnedDeadLetter\.(copies|supersededBy|settled) is new/ },
    {
      since: '0.10.0',
      change: /^Returned(NotificationRule\.problems|BegunOperation\.notes) is new/,
    },
    { change: /^DeadLetter\.(copies|supersededBy|settled) has become optional/ },
    { change: /^(NotificationRule\.problems|BegunOperation\.notes) has become optional/ },
  ],
  python: [
    // This field follows the dozens that it inherits, so it moves whenever its base gains one.
    { change: /^schedd\._results\.Created(Task|Schedule)\.__init__\(existing\): Positional/ },
    // Version 0.6.0 has added a field in the middle of a task.
    { since: '0.6.0', change: /\.(Created)?Task\.__init__\(\w+\): Positional/ },
    // These defaults are written differently, and mean the same.
    { since: '0.7.0', change: /\.(RetryAfter\.__init__\(message|Retry\.__init__\(attempts)\)/ },
    // Only pytest calls this fixture.
    { since: '0.7.0', change: /\.schedd_fixture\(_schedd_server\)/ },
  ],
  go: [
    // Version 0.6.0 has added a slice to this struct.
    { since: '0.6.0', change: /\.QueueStats: old is comparable/ },
  ],
}

export function assertOnlyKnownBreaks(
  language: Language,
  { version }: Release,
  breaks: readonly string[],
): void {
  const known = knownBreaks[language].filter(({ since }) => !since || isOlder(version, since))
  const others = breaks.filter((one) => !known.some(({ change }) => change.test(one)))
  const heading = `These changes break programs of ${version} (test-cluster/released/README.md):`
  assert.ok(others.length === 0, [heading, ...others].join('\n'))
}
