// Tests import fast-check through this file, as `#fast-check`. Otherwise the library would draw a
// new seed in every run.

/* oxlint-disable no-restricted-imports */
import { configureGlobal } from 'fast-check'
import { firstSeed } from './seeds.ts'

// By default, the library generates about ten items at most, even if a test sets `maxLength: 200`.
configureGlobal({ seed: firstSeed, defaultSizeToMaxWhenMaxSpecified: true })

export * from 'fast-check'
