// Tests a clone's commands on a Node that is too old. A failure means that a newcomer gets a syntax
// error from deep inside the sources, instead of being told which Node to install.

import { test } from 'node:test'
import { root } from './built.ts'
import { assertRefusesOlderNode } from './older-node.ts'

test('the commands of a clone refuse an older Node', (t) =>
  assertRefusesOlderNode(t, root, [
    ['npm', 'start', '--silent', '--', '--help'],
    ['npm', 'test', '--silent', '--', '--help'],
    ['bin/schedctl', '--help'],
    ['bin/schedd', '--help'],
  ]))
