// Has a case for each operation and each method that edits tasks, schedules or queues. A case draws
// a request, and says what its sender expects. The keys come from the server's own tables, so a new
// operation or method does not compile without a case or an excuse.

import type { WritingMethod } from '#engine/api/request/method-table'
import type { operationTable } from '#engine/api/request/operation-table'
import { snakeCase } from '#proto'
import {
  allSchedules,
  drawSchedule,
  drawScheduleFilter,
  drawTask,
  drawTaskFilter,
  type Edit,
  emptyList,
  newBackoff,
  noEdit,
  policyEdits,
  redriveEdits,
  selectById,
  type Selection,
  taskEdits,
} from './selections.ts'
import { flatten, type Snapshot, stateOf, type Task } from './snapshot.ts'
import { workOf } from './ledger.ts'
import { queues, type World } from './world.ts'

/** What a request may do to the records that it names. rules.ts defines each of these. */
export type Intent =
  | 'edit'
  | 'move'
  | 'cancel'
  | 'uncancel'
  | 'delete'
  | 'cleanUp'
  | 'redrive'
  | 'rerun'
  | 'trigger'
  | 'pause'
  | 'resume'

export interface Action extends Selection {
  readonly intent: Intent
  readonly edit: Edit
  /** How the request is sent. By default that is drawn. */
  readonly via?: 'api' | 'schedctl'
  /** Where the request has `dryRun` and `maxAffected`, if an operation does not use `options`. */
  readonly limits?: 'inline' | 'none'
}

type Operations = typeof operationTable
/** These services change other things than tasks, schedules and queues, or serve workers. */
type OtherService =
  | 'Access'
  | 'Calendar'
  | 'Cluster'
  | 'Connection'
  | 'Namespace'
  | 'Notification'
  | 'Secret'
  | 'Target'
  | 'Worker'
type SingleMethod = Exclude<
  WritingMethod,
  `${OtherService}Service/${string}` | Operations[keyof Operations]['startedBy']
>

export const excuses = {
  OPERATION_KIND_BACKUP: 'It changes no record.',
  OPERATION_KIND_REWIND_CLOCKS: 'It needs wrong clocks, which sim/clocks/ has.',
  OPERATION_KIND_SCRUB: 'It changes no record.',
  OPERATION_KIND_DRAIN_NODE: 'It moves only leaders.',
  OPERATION_KIND_MOVE_REPLICAS: 'It moves only replicas.',
  OPERATION_KIND_REMOVE_NODE: 'It moves only replicas.',
  'TaskService/CreateTask': 'It builds the world.',
  'TaskService/CreateGroup': 'It builds the world.',
  'TaskService/AddChildren': 'It builds the world.',
  'TaskService/SignalTask': 'It changes only steps. test-cluster/features/steps has its model.',
  'TaskService/SaveStep':
    'Only a running attempt calls it. test-cluster/features/steps has its model.',
  'TaskService/EnqueueStep':
    'Only a running attempt calls it. test-cluster/features/steps has its model.',
  'ScheduleService/CreateSchedule': 'It builds the world.',
  'QueueService/CreateQueue': 'It builds the world.',
  'ConfigService/DeclareApplication': 'testkit/deploy-model.test.ts is its model.',
  'ConfigService/DeleteApplication': 'testkit/deleted-applications.test.ts checks what it spares.',
  'ConfigService/ApplyResources': 'It replaces whole resources, and so names every field.',
  'TaskService/BatchCreateTasks': 'It only creates.',
  'ScheduleService/BatchCreateSchedules': 'It only creates.',
  'OperationService/CancelOperation': 'It changes only the record of an operation.',
  'OperationService/UndeleteTasks': 'It needs the archive of a continuous backup.',
  'QueueService/SetKeyLimit': 'It changes only the record of a key.',
  'QueueService/PauseKey': 'It changes only the record of a key.',
  'QueueService/ResumeKey': 'It changes only the record of a key.',
  'QueueService/DrainQueue': 'It only makes a queue refuse new tasks.',
  'QueueService/UndrainQueue': 'It only makes a queue accept new tasks.',
} satisfies Partial<Record<keyof Operations | SingleMethod, string>>

export type CaseName = Exclude<keyof Operations | SingleMethod, keyof typeof excuses>

const waiting = ['PENDING', 'READY', 'RETRYING']
const cancellable = [...waiting, 'FAILED']
const ended = ['COMPLETED', 'FAILED', 'CANCELLED']

export const cases: Record<CaseName, (world: World, now: Snapshot) => Action> = {
  OPERATION_KIND_CANCEL_TASKS: (world, now) =>
    act('cancel', 'task cancel', drawTaskFilter(world, now, waiting, cancellable)),
  OPERATION_KIND_DELETE_TASKS: (world, now) =>
    act('delete', 'task delete', drawTaskFilter(world, now, ended)),
  OPERATION_KIND_RUN_TASKS: (world, now) =>
    act('move', 'task run', drawTaskFilter(world, now, waiting)),
  OPERATION_KIND_UPDATE_TASK_LABELS(world, now) {
    const labels = { mark: world.nextId('mark') }
    const edit = {
      words: `--set mark=${labels.mark} --remove old`,
      sets: { labels },
      displaces: ['labels.old'],
    }
    const action = act('edit', 'task label', drawTaskFilter(world, now, waiting))
    return withEdit(action, edit, { setLabels: labels, removeLabels: ['old'] })
  },
  OPERATION_KIND_UPDATE_TASK_POLICY: (world, now) =>
    withEdit(
      act('edit', 'task policy', drawTaskFilter(world, now, waiting)),
      world.prng.pick(policyEdits),
    ),
  OPERATION_KIND_RERUN_TASKS(world, now) {
    const filter = drawTaskFilter(
      world,
      now,
      ['COMPLETED', 'FAILED'],
      [...ended, 'FAILED', 'FAILED', 'FAILED'],
    )
    return withEdit(act('rerun', 'task rerun', filter), drawOptionalEdit(world, policyEdits))
  },
  OPERATION_KIND_UNCANCEL_TASKS({ prng, cancels }) {
    const id = cancels.size === 0 ? 'none' : prng.pick([...cancels.keys()])
    return act('uncancel', 'op undo --no-archive', {
      request: { cancelledBy: id },
      words: id,
      names: ({ name }) => cancels.get(id)?.includes(name) === true,
    })
  },
  OPERATION_KIND_REDRIVE: (world, now) =>
    redrive(world, drawTaskFilter(world, now, ['FAILED'], [])),
  OPERATION_KIND_PURGE_DEAD_LETTERS(world, now) {
    const filter = drawTaskFilter(world, now, ['FAILED'], [])
    if (world.oneIn(4)) return act('delete', 'dlq purge', filter)
    return act('cleanUp', 'dlq purge --settled', filter, { onlySettled: true })
  },
  OPERATION_KIND_PURGE_QUEUE: ({ prng }) =>
    act('cancel', 'queue purge', selectWithTasks(prng.pick(queues), waiting)),
  OPERATION_KIND_DELETE_QUEUE: () => ({
    ...act('cancel', 'queue delete --force', selectWithTasks('spare', cancellable), {
      force: true,
    }),
    limits: 'none',
  }),
  OPERATION_KIND_PAUSE_SCHEDULES: (world) => pause(world, 'schedule', drawScheduleFilter(world)),
  OPERATION_KIND_RESUME_SCHEDULES: (world) =>
    act('resume', 'schedule resume', drawScheduleFilter(world)),
  OPERATION_KIND_DELETE_SCHEDULES: (world) => deleteSchedules(world, drawScheduleFilter(world)),
  OPERATION_KIND_BACKFILL(world, now) {
    const [startTime, endTime] = [-86_400 * world.prng.range(1, 3), -1].map((seconds) =>
      world.node.formatTime(seconds),
    )
    const command = `schedule backfill --from ${startTime} --until ${endTime}`
    return {
      ...act('trigger', command, drawSchedule(world, now), { startTime, endTime }),
      limits: 'inline',
    }
  },

  'TaskService/UpdateTask': (world, now) =>
    update('task', drawTask(world, now, waiting), world.prng.pick(taskEdits)),
  'TaskService/RescheduleTask'(world, now) {
    const scheduleTime = world.node.formatTime(20_000)
    const action = act('move', 'task reschedule', drawTask(world, now, waiting))
    return withEdit(action, { words: `--at ${scheduleTime}`, sets: { scheduleTime } })
  },
  'TaskService/RunTask': (world, now) => act('move', 'task run', drawTask(world, now, waiting)),
  'TaskService/CancelTask': (world, now) =>
    act('cancel', 'task cancel', withFailedCopies(drawTask(world, now, cancellable), now)),
  'TaskService/BatchCancelTasks'(world, now) {
    const taskIds = [...new Set([1, 2].map(() => drawTask(world, now, cancellable).words))]
    const selection: Selection = {
      request: { taskIds },
      words: taskIds.join(' '),
      names: ({ task }) => taskIds.includes(task?.taskId ?? ''),
    }
    return act('cancel', 'task cancel', withFailedCopies(selection, now))
  },
  'TaskService/DeleteTask': (world, now) =>
    act('delete', 'task delete', drawTask(world, now, ended)),
  'TaskService/RetryTask': (world, now) =>
    act('redrive', 'task retry', drawTask(world, now, ['FAILED'])),
  'TaskService/RerunTask': (world, now) =>
    withEdit(
      act('rerun', 'task rerun', drawTask(world, now, ended)),
      drawOptionalEdit(world, policyEdits),
    ),
  'QueueService/RedriveDeadLetter': (world, now) =>
    redrive(world, drawTask(world, now, ['FAILED'])),

  'ScheduleService/UpdateSchedule'(world, now) {
    const { words, sets, displaces = [] } = world.prng.pick(taskEdits)
    const edit = world.oneIn(4)
      ? { words: '--description new', sets: { description: 'new' } }
      : {
          words,
          sets: { taskTemplate: sets },
          displaces: displaces.map((path) => `taskTemplate.${path}`),
        }
    return update('schedule', drawSchedule(world, now), edit)
  },
  'ScheduleService/PauseSchedule': (world, now) =>
    pause(world, 'schedule', drawSchedule(world, now)),
  'ScheduleService/ResumeSchedule'(world, now) {
    const paused = new Map([...now].filter(([, { schedule }]) => schedule?.pause))
    return act('resume', 'schedule resume', drawSchedule(world, paused))
  },
  'ScheduleService/DeleteSchedule': (world, now) =>
    deleteSchedules(world, drawSchedule(world, now)),
  'ScheduleService/TriggerSchedule': (world, now) =>
    act('trigger', 'schedule trigger', drawSchedule(world, now)),

  'QueueService/UpdateQueue': ({ prng }) =>
    update('queue', selectById('queue', prng.pick(queues)), prng.pick(policyEdits)),
  'QueueService/PauseQueue': (world) =>
    pause(world, 'queue', selectById('queue', world.prng.pick(queues))),
  'QueueService/ResumeQueue'(_, now) {
    const paused = queues.find((id) => now.get(`queue/${id}`)?.queue?.pause) ?? 'mail'
    return act('resume', 'queue resume', selectById('queue', paused))
  },
}

const failed: Selection = {
  request: { filter: {} },
  words: '',
  names: ({ task }) => stateOf(task) === 'FAILED',
}
const rerunFailed = act('rerun', 'task rerun --state failed', failed, {
  filter: { states: ['TASK_STATE_FAILED'] },
})

const completedOfBill: Selection = {
  request: { filter: { parentId: 'bill', states: ['TASK_STATE_COMPLETED'] } },
  words: '--parent bill --state completed',
  names: ({ task }) => task?.parent?.taskId === 'bill' && stateOf(task) === 'COMPLETED',
}

/**
 * Lists the requests with which every run begins, because chance could leave them out. The last
 * three are the manual's repair, by an operator whose first fix was incomplete.
 */
export function listOpening({ node }: World): [CaseName, Action][] {
  const timedPause = act('pause', `schedule pause --until ${node.formatTime(10_000)}`, allSchedules)
  return [
    ['OPERATION_KIND_CANCEL_TASKS', { ...act('cancel', 'task cancel', emptyList), via: 'api' }],
    ['OPERATION_KIND_DELETE_TASKS', act('delete', 'task delete', completedOfBill)],
    ['OPERATION_KIND_PAUSE_SCHEDULES', { ...timedPause, via: 'schedctl' }],
    ['OPERATION_KIND_RERUN_TASKS', withEdit(rerunFailed, newBackoff)],
    ['OPERATION_KIND_RERUN_TASKS', rerunFailed],
    [
      'OPERATION_KIND_PURGE_DEAD_LETTERS',
      act('cleanUp', 'dlq purge --all --settled', failed, { onlySettled: true }),
    ],
  ]
}

function act(intent: Intent, command: string, selection: Selection, more: object = {}): Action {
  const request = { ...selection.request, ...more }
  return { ...selection, intent, request, words: `${command} ${selection.words}`, edit: noEdit }
}

function withEdit(action: Action, edit: Edit, fields: object = edit.sets): Action {
  return {
    ...action,
    edit,
    request: { ...action.request, ...fields },
    words: `${action.words} ${edit.words}`,
  }
}

function drawOptionalEdit(world: World, edits: readonly Edit[]): Edit {
  return world.oneIn(2) ? noEdit : world.prng.pick(edits)
}

function update(kind: string, selection: Selection, edit: Edit): Action {
  const updateMask = [...flatten(edit.sets).keys()].map((path) => snakeCase(path)).join()
  const request = { [kind]: { ...selection.request, ...edit.sets }, updateMask }
  return withEdit(act('edit', `${kind} update`, { ...selection, request }), edit, {})
}

function redrive(world: World, selection: Selection): Action {
  const edit = drawOptionalEdit(world, redriveEdits)
  return withEdit(
    act('redrive', 'dlq redrive', selection),
    edit,
    edit === noEdit ? {} : { overrides: edit.sets },
  )
}

function pause(world: World, kind: string, selection: Selection): Action {
  if (world.oneIn(4)) return act('pause', `${kind} pause`, selection)
  const until = world.node.formatTime(world.prng.pick([10_000, 40_000]))
  return act('pause', `${kind} pause --until ${until}`, selection, { until })
}

function deleteSchedules(world: World, selection: Selection): Action {
  if (world.oneIn(2)) return act('delete', 'schedule delete', selection)
  const names: Selection['names'] = (entry, all) => {
    const isCancelledRun =
      entry.task?.scheduleId !== undefined && cancellable.includes(stateOf(entry.task))
    return selection.names(
      (isCancelledRun && all.get(`schedule/${entry.task.scheduleId}`)) || entry,
      all,
    )
  }
  return act(
    'cancel',
    'schedule delete --cancel-tasks',
    { ...selection, names },
    { cancelTasks: true },
  )
}

/** A cancel by id also ends the dead letters and waiting copies that stand for the same work. */
function withFailedCopies(selection: Selection, now: Snapshot): Selection {
  const failed = [...now.values()].filter((entry) => stateOf(entry.task) === 'FAILED')
  const works = failed.flatMap((entry) =>
    entry.task && selection.names(entry, now) ? workOf(entry.task) : [],
  )
  const isCopy = (task?: Task): boolean =>
    task !== undefined && cancellable.includes(stateOf(task)) && works.includes(workOf(task))
  return { ...selection, names: (entry, all) => selection.names(entry, all) || isCopy(entry.task) }
}

function selectWithTasks(id: string, states: readonly string[]): Selection {
  return {
    ...selectById('queue', id),
    names: ({ task, queue }) =>
      queue?.queueId === id || (task?.queue === id && states.includes(stateOf(task))),
  }
}
