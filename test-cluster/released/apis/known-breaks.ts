// Lists the accepted differences between the last release's APIs and today's. A difference belongs
// here only if it is harmless, or if the changelog marks it as a **Break**. Each new release empties
// the lists.

import assert from 'node:assert/strict'
import { lastRelease } from '../released-program.ts'

type Language = 'typescript' | 'python' | 'go'

const knownBreaks: Readonly<Record<Language, readonly RegExp[]>> = {
  typescript: [
    // It had no effect in a schedule's template, and is now refused there.
    /^TemplateInput\.jitter is gone/,
    // `Implementation` takes one member out of `Required<Job>`. That mapped type lacks the private
    // members of `Job`, so the comparison mistakes it for an object that programs build.
    /^Implementation\.(update|pause|resume)Schedule is new/,
    // This conditional type has a new branch for `bigint`, and branches are compared by position.
    /^AfterJson (has lost|may now be|was) /,
  ],
  python: [
    // This field follows the dozens that it inherits, so it moves whenever its base gains one. A
    // new release keeps this entry.
    /^schedd\._results\.Created(Task|Schedule)\.__init__\(existing\): Positional/,
    // The default of a limit still equals 0, but can be told from a 0 that a caller has written.
    /\(max_(attempts|(concurrent_|catchup_)?runs|dispatches_per_second)\): Parameter default/,
    /\(max_concurrent_dispatches\): Parameter default/,
  ],
  // It has gained a list of task ids.
  go: [/\.OperationNote: old is comparable/],
}

export function assertOnlyKnownBreaks(language: Language, breaks: readonly string[]): void {
  const others = breaks.filter((one) => !knownBreaks[language].some((known) => known.test(one)))
  const heading = `These changes break programs of ${lastRelease.version} (test-cluster/released/README.md):`
  assert.ok(others.length === 0, [heading, ...others].join('\n'))
}
