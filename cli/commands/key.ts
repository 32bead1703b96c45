// `schedctl key …`, `subject …` and `whoami`: access control.

import { apiKeyKind, callerKind, parseGrant, subjectKind } from '../views/access-kinds.ts'
import { formatEnvironment, listApplicationGrants, prepareApplication } from './key-environment.ts'
import { command, type Options, repeatable } from '../session/command.ts'
import { UsageError } from '../process/failure.ts'
import { assertChanges, flags, listMaskPaths } from '../options/request-options.ts'
import { toProtoJson } from '../output/output.ts'
import { parseOptionalDuration } from '../input/times.ts'
import { withoutUndefined } from '../input/values.ts'

const grantHelp = 'namespace=role, or a role for all namespaces'
const grantOption = { '--grant <role>': { ...repeatable(grantHelp), default: [] } }

const keyOptions = {
  ...grantOption,
  ...flags.description,
  '--expires-in <duration>': 'lifetime from now, for example 90d',
}

export const keyCommands = [
  command({
    usage: 'create',
    summary: 'create an API key; it is shown only once',
    options: {
      ...keyOptions,
      '--app <namespace>':
        "create this namespace if needed, and print an application's environment",
      '--request-id <id>': 'repeat an earlier run and show its key again',
    },
    notes: 'With --app, the roles are admin and worker in that namespace, unless you give --grant.',
    async run(session, { app, ...options }) {
      const { write, out } = session
      const isByDefault = app !== undefined && options.grant.length === 0
      const grant = isByDefault ? listApplicationGrants(app) : options.grant
      if (grant.length === 0) {
        throw new UsageError('--grant is needed', 'a key without a role can do nothing', grantHelp)
      }
      const fields = parseKeyFields({ ...options, grant })
      // The key comes last, so that no error can hide a key that has been created.
      const variables = app === undefined ? undefined : await prepareApplication(session, app)
      const { apiKey, key } = await write('CreateApiKey', { apiKey: fields })
      const environment = variables && { ...variables, SCHEDD_API_KEY: key }
      const summary = `key/${apiKey?.apiKeyId} created; it is shown only now:`
      const item = {
        ...(await toProtoJson('ApiKey', apiKey)),
        key,
        ...(environment && { environment }),
      }
      await out.reveal(
        apiKeyKind,
        item,
        summary,
        environment ? formatEnvironment(environment) : key,
      )
    },
  }),
  command({
    usage: 'update <id>',
    summary: 'change the given fields of a key; --grant replaces all its roles',
    options: keyOptions,
    async run({ call, done }, options, apiKeyId) {
      const changes = parseKeyFields(options)
      assertChanges(listMaskPaths(changes), '--grant viewer')
      const { apiKey } = await call('UpdateApiKey', { apiKey: { apiKeyId, ...changes } })
      await done(apiKeyKind, apiKey, `key/${apiKeyId} updated`)
    },
  }),
  command({
    usage: 'get <id>',
    summary: 'show an API key, without its secret',
    async run({ call, show }, _, apiKeyId) {
      const { apiKey } = await call('GetApiKey', { apiKeyId })
      await show(apiKeyKind, apiKey)
    },
  }),
  command({
    usage: 'list',
    summary: 'list API keys',
    run: ({ list }) => list(apiKeyKind, 'ListApiKeys', 'apiKeys', {}),
  }),
  command({
    usage: 'delete <ids...>',
    summary: 'revoke keys; every node rejects them within a second',
    async run({ call, out }, _, ids) {
      for (const apiKeyId of ids) {
        await call('DeleteApiKey', { apiKeyId })
        out.line(`key/${apiKeyId} deleted`)
      }
    },
  }),
]

export const subjectCommands = [
  command({
    usage: 'set <name>',
    summary: "replace the roles of a certificate's subject; without --grant it has none",
    options: grantOption,
    async run({ call, out }, { grant }, subject) {
      await call('SetSubjectGrants', { subject, grants: grant.map(parseGrant) })
      out.line(`subject/${subject} ${grant.length === 0 ? 'has no roles' : 'updated'}`)
    },
  }),
  command({
    usage: 'list',
    summary: 'list subjects',
    run: ({ list }) => list(subjectKind, 'ListSubjectGrants', 'subjects', {}),
  }),
]

export const whoamiCommand = command({
  usage: 'whoami',
  summary: 'show your identity and roles',
  run: async ({ call, show }) => await show(callerKind, await call('GetCaller', {})),
})

function parseKeyFields({ grant, description, expiresIn }: Options<typeof keyOptions>) {
  const ms = parseOptionalDuration(expiresIn, '--expires-in')
  return withoutUndefined({
    grants: grant.length === 0 ? undefined : grant.map(parseGrant),
    description,
    expireTime: ms === undefined ? undefined : { seconds: Math.ceil((Date.now() + ms) / 1_000) },
  })
}
