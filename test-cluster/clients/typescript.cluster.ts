// Tests the TypeScript SDK with the conformance suite. A failure means that the TypeScript SDK
// loses or repeats work when the cluster has a fault.

import { test } from 'node:test'
import { runConformance } from '../conformance/suite.ts'
import { typescriptDriver } from './drivers.ts'

test('the TypeScript SDK passes the conformance suite', (t) => runConformance(t, typescriptDriver))
