// Tests import fast-check through this file, as `#fast-check`. Otherwise the library would draw a
// new seed in every run.

/* oxlint-disable no-restricted-imports */
import { configureGlobal } from 'fast-check'
import { firstSeed } from './seeds.ts'

configureGlobal({ seed: firstSeed })

export * from 'fast-check'
