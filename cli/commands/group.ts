// `schedctl group create|add|seal|get`. A group is a parent task that waits for its children.
// `create` makes only the parent, `add` adds children, and `seal` declares that no more will come.
// That way the task options of each command describe either the parent or a child, never both.

import type { MessageOutputs } from '#proto'
import { command, type Options } from '../session/command.ts'
import { UsageError } from '../process/failure.ts'
import { flags } from '../options/request-options.ts'
import { childKind, enumName, groupKind, taskKind } from '../views/task-kinds.ts'
import { toProtoJsonList } from '../output/output.ts'
import type { Session } from '../session/session.ts'
import type { Addition } from '../task-file/children.ts'
import { liveStates, parseWireStates } from '../options/task-filter.ts'
import { assertTarget, memberOptions, parseTaskOptions } from '../options/task-options.ts'
import { parseOptionalDuration, msToSpan } from '../input/times.ts'
import { parseOptionalInteger, parseCommaList } from '../input/values.ts'
import { assertNoColumns, fileOptions } from './task.ts'

const policyOptions = {
  '--tolerate <count>': 'how many children may fail, or all (default: 0)',
  '--wait-timeout <duration>': 'the parent fails if it still waits after this (default: 30d)',
}

const addOptions = {
  '--name <name>': 'name of the child, unique in the group; adding it again changes nothing',
  '--after <names>': 'run it after these earlier siblings, comma-separated',
  '--run-if-failed': 'with --after: run even if those siblings did not succeed',
  '--group': 'make the child an open group itself',
  ...fileOptions,
  '--seal': 'seal the group afterwards, unless a child was refused',
  '--lease-token <token>': 'start the children from this attempt of a running task',
  ...policyOptions,
  ...memberOptions,
}

/** The maximum number of children that `group get` shows. */
const shownMax = 20

export const groupCommands = [
  command({
    usage: 'create <id>',
    summary: 'create a task that runs when its group is sealed and all children have finished',
    options: { ...policyOptions, ...memberOptions, ...flags.requestId },
    examples: ['group create billing --worker report --tolerate 10 --if-exists keep'],
    async run({ write, done, out, namespace }, options, taskId) {
      assertTarget('a group', options)
      const own = { ...(await parseTaskOptions(options, { isNew: true })).task, namespace, taskId }
      const request = { task: own, policy: parseGroupPolicy(options), leaveOpen: true }
      const { task, existing } = await write('CreateGroup', request)
      if (task === null) {
        const remedy = 'to create it again, use another --request-id'
        return out.note(`task/${taskId} was created earlier and has since been deleted; ${remedy}`)
      }
      const outcome = existing ? 'already exists' : 'created; add its children, then seal it'
      await done(taskKind, task, `task/${taskId} ${outcome}`)
    },
  }),
  command({
    usage: 'add <id>',
    summary: 'add a child, or a file of children, to an open group or a running task',
    options: addOptions,
    examples: [
      'group add billing --name mail --worker mail --after charge',
      'group add billing --file customers.csv --worker charge --seal',
    ],
    notes:
      'A file has the column "name", and may have "after" and "run-if-failed". --tolerate and\n' +
      '--wait-timeout apply to the new --group, or else to the task with the --lease-token.',
    run: addChildren,
  }),
  command({
    usage: 'seal <id>',
    summary: 'close a group to new children, so that the parent can run',
    async run({ call, done, namespace }, _, taskId) {
      const { task } = await call('AddChildren', { namespace, taskId, seal: true })
      await done(taskKind, task, `task/${taskId} sealed`)
    },
  }),
  command({
    usage: 'get <id>',
    summary: 'show the progress of a group and its first children, failed ones first',
    run: (session, _, taskId) => showGroup(session, taskId),
  }),
]

function parseGroupPolicy({ tolerate, waitTimeout }: Options<typeof policyOptions>) {
  if ((tolerate ?? waitTimeout) === undefined) return null
  const timeoutMs = parseOptionalDuration(waitTimeout, '--wait-timeout')
  const bounds = { min: -1, max: 2 ** 31 - 1 }
  return {
    toleratedFailures:
      tolerate === 'all' ? -1 : (parseOptionalInteger(tolerate, '--tolerate', bounds) ?? 0),
    timeout: timeoutMs === undefined ? null : msToSpan(timeoutMs),
  }
}

function parseAddition(options: Options<typeof addOptions>, taskId: string): Addition {
  const { group = false, seal = false, runIfFailed = false } = options
  const policy = parseGroupPolicy(options)
  const leaseToken = parseOptionalInteger(options.leaseToken, '--lease-token', { min: 1 }) ?? 0
  if (policy !== null && !group && leaseToken === 0) {
    const what = '--tolerate and --wait-timeout need --group or --lease-token'
    throw new UsageError(what, 'a group keeps its first policy', 'give them to "group create"')
  }
  if (seal && leaseToken !== 0) {
    const why = 'the success of an attempt seals its group'
    throw new UsageError('--seal does not go with --lease-token', why, 'drop --seal')
  }
  const after = options.after === undefined ? [] : parseCommaList(options.after, '--after')
  return {
    parent: { taskId, leaseToken, policy: group ? null : policy },
    child: { after, runIfFailed, group: group ? (policy ?? {}) : null },
    seal,
  }
}

async function addChildren(
  session: Session,
  options: Options<typeof addOptions>,
  taskId: string,
): Promise<void> {
  const { call, out, namespace } = session
  const { name, file } = options
  const addition = parseAddition(options, taskId)
  if (file !== undefined) {
    if (name !== undefined) {
      const remedy = 'add a column "name"'
      throw new UsageError('--name does not go with --file', 'names must differ', remedy)
    }
    const { addFromFile } = await import('../task-file/children.ts')
    return await addFromFile(session, file, options, addition)
  }
  assertNoColumns(options)
  if (name === undefined) {
    throw new UsageError(
      'a child needs a name',
      'its id is derived from its name',
      'add --name or --file',
    )
  }
  assertTarget('a child', options)
  const { task } = await parseTaskOptions(options, { isNew: true })
  const { parent, child, seal } = addition
  const request = { ...parent, namespace, children: [{ ...child, name, task }], seal }
  const { childIds, addedCount } = await call('AddChildren', request)
  const existing = addedCount === 0
  const summary = `task/${childIds[0]} ${existing ? 'already exists' : 'added'}`
  await out.done(taskKind, { taskId: childIds[0], existing }, summary)
  if (seal) out.note(`task/${taskId} sealed`)
}

async function showGroup({ call, show, out, namespace }: Session, taskId: string): Promise<void> {
  const { task } = await call('GetTask', { namespace, taskId })
  const own = task?.parent?.after.length ? null : task?.awaited
  if (!own && !task?.started) {
    const why = `it is ${enumName('TASK_STATE_', task?.state)} and has no children`
    throw new UsageError(`task ${taskId} is not a group`, why, 'show it with "task get"')
  }
  await show(groupKind, task)
  if (!out.isTable) return
  const children: MessageOutputs['Task'][] = []
  for (const states of ['failed', 'expired,cancelled', liveStates.join(), 'completed']) {
    const pageSize = shownMax - children.length
    if (pageSize === 0) break
    const filter = { parentId: taskId, states: parseWireStates(states) }
    children.push(...(await call('ListTasks', { namespace, filter, pageSize })).tasks)
  }
  out.line('')
  await out.list(childKind, [await toProtoJsonList('Task', children)], 'no children are stored')
  if (children.length === shownMax) out.note(`for all: schedctl task list --parent ${taskId}`)
}
