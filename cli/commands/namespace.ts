// `schedctl ns …`: create, get, list, usage, update, delete.

import { clearOption, withCleared } from '../options/clear-option.ts'
import { command } from '../session/command.ts'
import { field, fieldsOf, optionPathsOf } from '../options/field-options.ts'
import { assertChanges, flags } from '../options/request-options.ts'
import { jsonOf } from '../output/output.ts'
import { namespaceKind, usageKind } from '../views/resource-kinds.ts'

const quota = (name: string, help: string) => field.quota(`quotas.${name}`, `maximum ${help}`)
const rate = (name: string, help: string) => field.number(`quotas.${name}`, `maximum ${help}`)

const fields = {
  '--description <text>': field.text('description', 'free-form description'),
  '--label <key=value>': field.labels('labels', 'label for filtering'),
  '--create-queues-on-use': field.flag('create_queues_on_use', 'create a queue on its first task'),
  '--no-create-queues-on-use': field.flag('create_queues_on_use', 'refuse tasks of unknown queues'),
  '--paused': field.flag('paused', 'stop starting tasks'),
  '--no-paused': field.flag('paused', 'start tasks'),
  '--max-tasks <count>': quota('max_live_tasks', 'unfinished tasks'),
  '--max-schedules <count>': quota('max_schedules', 'schedules'),
  '--max-queues <count>': quota('max_queues', 'queues'),
  '--max-payload-bytes <count>': quota('max_payload_bytes', 'payload bytes of all stored tasks'),
  '--max-writes <per second>': rate('max_writes_per_second', 'writes per second'),
  '--rate <per second>': rate('max_dispatches_per_second', 'attempts started per second'),
  '--concurrency <count>': quota('max_concurrent_dispatches', 'attempts in flight'),
  '--retention <duration>': field.duration('retention.max_age', 'default retention of ended tasks'),
  '--allow-host <host>': field.texts('allowed_hosts', 'restrict webhooks to hosts: *.example.com'),
}

export const clearedOfNamespace = { of: 'a namespace', paths: optionPathsOf(fields) }

export const namespaceCommands = [
  command({
    usage: 'create <id>',
    summary: 'create a namespace',
    options: { ...fields, ...flags.requestId },
    examples: ['ns create shop --create-queues-on-use'],
    async run({ write, done }, options, id) {
      const namespace = { ...fieldsOf(fields, options, { isNew: true }).message, namespace: id }
      const response = await write('CreateNamespace', { namespace })
      await done(namespaceKind, response.namespace, `namespace/${id} created`)
    },
  }),
  command({
    usage: 'update <id>',
    summary: 'change the given fields of a namespace',
    options: { ...fields, ...clearOption('allow-host'), ...flags.requestId, ...flags.etag },
    async run({ write, done }, options, id) {
      const { message, paths: set } = fieldsOf(fields, options)
      const paths = withCleared(set, options.clear, clearedOfNamespace)
      assertChanges(paths, '--paused')
      const namespace = { ...message, namespace: id, etag: options.etag ?? '' }
      const response = await write('UpdateNamespace', { namespace, updateMask: { paths } })
      await done(namespaceKind, response.namespace, `namespace/${id} changed: ${paths.join(', ')}`)
    },
  }),
  command({
    usage: 'get <id>',
    summary: 'show a namespace',
    async run({ call, show }, _, id) {
      const { namespace } = await call('GetNamespace', { namespace: id })
      await show(namespaceKind, namespace)
    },
  }),
  command({
    usage: 'list',
    summary: 'list namespaces',
    run: ({ list }) => list(namespaceKind, 'ListNamespaces', 'namespaces', {}),
  }),
  command({
    usage: 'usage [id]',
    summary: 'show how much of its quotas a namespace uses',
    async run(session, _, namespace = session.namespace) {
      const response = await session.call('GetNamespaceUsage', { namespace })
      const usage = await jsonOf('GetNamespaceUsageResponse', response)
      await session.out.one(usageKind, { namespace, ...usage })
    },
  }),
  command({
    usage: 'delete <id>',
    summary: 'delete an empty namespace',
    options: { ...flags.ifExists, ...flags.etag, ...flags.requestId },
    async run({ write, out }, { ifExists = false, etag = '' }, namespace) {
      await write('DeleteNamespace', { namespace, etag, allowMissing: ifExists })
      out.line(`namespace/${namespace} deleted`)
    },
  }),
]
