// `schedctl op …`: list, get, wait for, cancel and undo long-running operations.

import { command } from '../session/command.ts'
import { flags } from '../options/request-options.ts'
import { followOperation, describeCancellation, noteUndo } from '../session/operation-wait.ts'
import { operationKind } from '../views/resource-kinds.ts'
import { undoCommand } from './operation-undo.ts'

export const operationCommands = [
  command({
    usage: 'list',
    summary: 'list the operations of the namespace',
    options: flags.allNamespaces,
    async run(session, { allNamespaces }) {
      const namespace = allNamespaces ? '' : session.namespace
      await session.list(operationKind, 'ListOperations', 'operations', { namespace })
    },
  }),
  command({
    usage: 'get <id>',
    summary: 'show an operation',
    async run({ call, show }, _, operationId) {
      const { operation } = await call('GetOperation', { operationId })
      await show(operationKind, operation)
    },
  }),
  command({
    usage: 'wait <id>',
    summary: 'wait for an operation to finish; exit code 1 if it fails',
    async run(session, _, operationId) {
      const response = await session.call('GetOperation', { operationId })
      await followOperation(session, response, { wait: true })
    },
  }),
  command({
    usage: 'cancel <id>',
    summary: 'stop an operation; its changes so far are not undone',
    async run({ call, done, out }, _, operationId) {
      const { operation } = await call('CancelOperation', { operationId })
      await done(
        operationKind,
        operation,
        `operation/${operationId} ${describeCancellation(operation)}`,
      )
      if (operation !== null) noteUndo(out, operation)
    },
  }),
  undoCommand,
]
