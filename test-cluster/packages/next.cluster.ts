// Tests the Next.js example. A failure means that the guide's Next.js application does not build,
// or does not create and receive tasks.

import { test } from 'node:test'
import { canInstall } from './application.ts'
import { withBuild } from './built.ts'
import { assertCreatesTasks, guideApplication, assertReceivesTasks } from './guide-application.ts'

const files = ['app/hooks/reminder/route.ts', 'app/orders/route.ts']
const packages = [
  ...['next@16.5.3', 'react@19.2.0', 'react-dom@19.2.0'],
  ...['typescript@5.9.3', '@types/react@19.2.2'],
]

test('it builds without its secrets, and then runs tasks', withBuild, async (t) => {
  if (!(await canInstall(t))) return
  const { application, client, serve } = await guideApplication(t, { files, packages })
  const next = 'node_modules/.bin/next'
  await application.run([next, 'build'], { node: 22, env: { NEXT_TELEMETRY_DISABLED: '1' } })
  const server = await serve([next, 'start', '--hostname', '127.0.0.1'])
  await assertCreatesTasks(client, server)
  await assertReceivesTasks(client, server)
})
