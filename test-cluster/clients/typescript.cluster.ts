// If this breaks, the TypeScript SDK loses or repeats work when the cluster has a fault.
// Covers: sdk/ clients/conformance/ engine/api/workers/

import { test } from 'node:test'
import { runConformance } from '../../clients/conformance/suite.ts'
import { typescriptDriver } from './drivers.ts'

test('the TypeScript SDK passes the conformance suite', (t) => runConformance(t, typescriptDriver))
