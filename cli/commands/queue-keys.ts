// `schedctl queue keys` and `queue key …`: concurrency keys, their pauses and limits.

import { command, group } from '../session/command.ts'
import { UsageError } from '../process/failure.ts'
import { flags, parsePauseEnd, parseRateLimit } from '../options/request-options.ts'
import { keyKind } from '../views/resource-kinds.ts'
import { parseOptionalInteger } from '../input/values.ts'
import { shortenKeyPause } from './second-pause.ts'

export const queueKeyCommands = [
  command({
    usage: 'keys <queue>',
    summary: 'list the concurrency keys that have tasks, a limit or a pause',
    options: { '--prefix <text>': 'filter by key prefix', '--held': 'only paused keys' },
    run: ({ list, namespace }, { prefix = '', held = false }, queueId) =>
      list(keyKind, 'ListKeys', 'keys', { namespace, queueId, keyPrefix: prefix, onlyHeld: held }),
  }),
  group({ usage: 'key', summary: 'manage one concurrency key of a queue' }, [
    command({
      usage: 'pause <queue> <key>',
      summary: 'stop starting tasks with this key; new tasks are accepted and wait',
      options: { ...flags.reason, ...flags.pauseEnd, ...flags.requestId },
      async run(session, { reason = '', ...options }, queueId, key) {
        const { write, done, namespace } = session
        const { until, suffix } = parsePauseEnd(options)
        const request = { namespace, queueId, key, reason, until }
        await shortenKeyPause(session, request)
        const response = await write('PauseKey', request)
        await done(
          keyKind,
          response.key,
          `key ${key} of queue/${queueId} paused${suffix(response.warnings)}`,
        )
      },
    }),
    command({
      usage: 'resume <queue> <key>',
      summary: 'start tasks with this key again',
      options: flags.requestId,
      async run({ write, done, namespace }, _, queueId, key) {
        const response = await write('ResumeKey', { namespace, queueId, key })
        await done(keyKind, response.key, `key ${key} of queue/${queueId} resumed`)
      },
    }),
    command({
      usage: 'limit <queue> <key>',
      summary: 'set the rate limit and weight of a key',
      options: {
        ...flags.rateLimit,
        '--weight <1-100>': 'share of this key among all keys',
        '--clear': "revert to the queue's limit and the tasks' weight",
        ...flags.requestId,
      },
      async run({ write, done, namespace }, { clear = false, ...options }, queueId, key) {
        const limit = parseRateLimit(options)
        if (clear === (limit !== null || options.weight !== undefined)) {
          throw new UsageError(
            clear ? '--clear cannot be combined with a limit or weight' : 'nothing to set',
            'the limit and the weight are replaced as a whole',
            'give --rate, --burst, --concurrency or --weight, or --clear',
          )
        }
        const weight = parseOptionalInteger(options.weight, '--weight') ?? 0
        const response = await write('SetKeyLimit', { namespace, queueId, key, limit, weight })
        await done(keyKind, response.key, `key ${key} of queue/${queueId} changed`)
      },
    }),
  ]),
]
