// `schedctl ns …`: create, get, list, usage, update, delete.

import { toProtoJson } from '../output/output.ts'
import { command } from '../session/command.ts'
import { namespaceKind, usageKind } from '../views/resource-kinds.ts'
import { StandardCommands } from './standard-commands.ts'

const standard = new StandardCommands('Namespace', namespaceKind)

export const namespaceCommands = [
  standard.create({ examples: ['ns create shop --create-queues-on-use'] }),
  standard.update({ sampleOption: '--paused', sampleClear: 'allow-host' }),
  standard.get(),
  standard.list(),
  command({
    usage: 'usage [id]',
    summary: 'show how much of its quotas a namespace uses',
    async run(session, _, namespace = session.namespace) {
      const response = await session.call('GetNamespaceUsage', { namespace })
      const usage = await toProtoJson('GetNamespaceUsageResponse', response)
      await session.out.printOne(usageKind, { namespace, ...usage })
    },
  }),
  standard.delete({ summary: 'delete an empty namespace', hasEtag: true }),
]
