// Watches what the handlers of the model do, and reports what the rules of a replay forbid.

import { isUnstorable } from './programs.ts'

/** What an interpreter reports. A pass is one run of a handler from the top. */
export interface PassEvent {
  readonly taskId: string
  readonly path: string
  /** The job's idempotency key, which only a redrive with a new key changes. */
  readonly jobKey: string
  readonly token: number
  readonly redriveCount: number
  readonly type:
    | 'begin'
    /** The handler has reached a step that runs a function. */
    | 'ask'
    /** The function runs. `text` is the step's key. */
    | 'work'
    | 'threw'
    /** The step has answered with `text`, which names the attempt that has run it. */
    | 'saw'
    /** A wait has ended with the signal `text`, which is empty after a timeout. */
    | 'got'
    /** A race has had the winner `text`, or a handler has caught the error `text`. */
    | 'chose'
    /** The handler has gone past the instruction, and abandons whatever is still open in it. */
    | 'left'
    | 'end'
  readonly name: string
  readonly text: string
}

interface Pass {
  readonly first: PassEvent
  /** The steps that the handler has reached, and that have neither answered nor failed. */
  readonly open: Set<string>
  /** The steps whose functions have begun, and have not thrown. */
  readonly worked: Set<string>
  readonly left: string[]
  hasEnded: boolean
  /** The steps that had worked in an earlier pass of the job, with that pass. */
  readonly repeated: Map<string, Pass>
  isUndisturbed: boolean
}

/** What the cluster has confirmed. A restore takes it back to the time of the backup. */
interface Confirmed {
  /** The first answer of each step, and the token of the pass that got it. */
  readonly answers: Map<string, { readonly text: string; readonly token: number }>
  readonly newestTokens: Map<string, number>
  /** The signals that their senders were told are delivered, by their job's key and their name. */
  readonly delivered: Map<string, string>
  /** What the waits have answered, under the same keys. */
  readonly received: Map<string, string>
}

export class StepLedger {
  confirmed: Confirmed = {
    answers: new Map(),
    newestTokens: new Map(),
    delivered: new Map(),
    received: new Map(),
  }
  /** A call whose child was cancelled gets a new child, and so new keys, when it is redriven. */
  mayReplaceChildren = false
  readonly #report: (violation: string) => void
  readonly #seen: Set<string>
  readonly #passes = new Map<string, Pass>()
  readonly #lastWorkers = new Map<string, Pass>()
  /** The steps whose functions have thrown, by their job's key. */
  readonly #thrown = new Set<string>()
  readonly #workCounts = new Map<string, number>()
  readonly #keys = new Map<string, Set<string>>()
  readonly #owners = new Map<string, string>()
  /** The keys that jobs have had, by path and task id. */
  readonly #jobKeys = new Map<string, Map<string, Set<string>>>()

  /** `seen` collects the hard cases that have occurred. */
  constructor(report: (violation: string) => void, seen: Set<string>) {
    this.#report = report
    this.#seen = seen
  }

  check(holds: boolean, violation: string): void {
    if (!holds) this.#report(violation)
  }

  note(hardCase: string): void {
    this.#seen.add(hardCase)
  }

  isOvertaken(taskId: string, token: number): boolean {
    return token < (this.confirmed.newestTokens.get(taskId) ?? 0)
  }

  rewind(confirmed: Confirmed): void {
    this.checkSignals()
    this.confirmed = confirmed
    this.#lastWorkers.clear()
  }

  record(event: PassEvent): void {
    const { type, name } = event
    if (type === 'begin') this.#beginPass(event)
    const pass = this.#passes.get(`${event.taskId} ${event.token}`)
    if (pass === undefined) return
    if (type === 'ask') pass.open.add(name)
    if (type === 'work') this.#beginWork(event, pass)
    if (type === 'threw') pass.worked.delete(name)
    if (type === 'threw') this.#thrown.add(`${event.jobKey} ${name}`)
    if (type === 'threw' || type === 'saw' || type === 'left') pass.open.delete(name)
    if (type === 'saw' || type === 'got' || type === 'chose') this.#compareAnswer(event)
    if (type === 'got') this.confirmed.received.set(`${event.jobKey} ${name}`, event.text)
    if (type === 'left') pass.left.push(`${name}.`)
    if (type === 'end') pass.hasEnded = true
  }

  /** Judges a pass that has ended, and that no fault, cancel or shutdown has cut short. */
  checkUndisturbed(taskId: string, token: number): void {
    const pass = this.#passes.get(`${taskId} ${token}`)
    if (pass === undefined) return
    const { path, jobKey } = pass.first
    pass.isUndisturbed = true
    // A result that cannot be stored lets no further step begin.
    const isCutShort = pass.hasEnded || [...pass.open].some(isUnstorable)
    for (const name of isCutShort ? [] : pass.open) {
      const isAbandoned = pass.left.some((prefix) => name.startsWith(prefix))
      // A step that has failed may be waiting out its backoff (STEP-15).
      const mayWait = this.#thrown.has(`${jobKey} ${name}`)
      this.check(isAbandoned || mayWait, `CLIENT-47: a neighbour has held up ${path} ${name}`)
    }
    for (const [name, { isUndisturbed }] of pass.repeated)
      this.check(!isUndisturbed, `CLIENT-48: ${path} ${name} runs again, but had not failed`)
  }

  /** Requires each wait to have got the delivered signal, or none. No send may be in flight. */
  checkSignals(): void {
    for (const [wait, text] of this.confirmed.received) {
      const sent = this.confirmed.delivered.get(wait) ?? ''
      this.check(text === sent, `SIGNAL-1: ${wait} was sent "${sent}", but has got "${text}"`)
      if (text === '') this.note('a wait that times out')
    }
  }

  /** Expects the job's later passes to get this signal, where earlier ones saw a timeout. */
  replaceTimeout(jobKey: string, name: string, text: string): void {
    const { answers, received, delivered } = this.confirmed
    const wait = `${jobKey} ${name}`
    answers.delete(wait)
    received.delete(wait)
    delivered.set(wait, text)
  }

  /** Lists the different outcomes that a job's race has had in all its redrives. */
  listChoices(jobKey: string, name: string): string[] {
    const isOfRace = (id: string): boolean =>
      id.startsWith(`${jobKey} `) && id.endsWith(` chose ${name}`)
    const choices = [...this.confirmed.answers].filter(([id]) => isOfRace(id))
    return [...new Set(choices.map(([, { text }]) => text))]
  }

  /** Counts how often the step's function has begun. */
  countWork(path: string, name: string): number {
    return this.#workCounts.get(`${path} ${name}`) ?? 0
  }

  /** Lists the first events of all passes, oldest first. */
  listPasses(): PassEvent[] {
    return [...this.#passes.values()].map(({ first }) => first)
  }

  /** Counts how often the job may do its work: once, and again for each new key that it got. */
  countAllowedRuns(path: string): number {
    const [, caller, separator] = /^(.*)([/+])/.exec(path) ?? []
    const inherited = caller === undefined ? 1 : this.countAllowedRuns(caller)
    // The operator never names a called job, so only the new keys of its caller count.
    if (separator === '/') return inherited
    const tasks = [...(this.#jobKeys.get(path)?.values() ?? [])]
    return tasks.reduce((sum, keys) => sum + keys.size - 1, inherited)
  }

  #beginPass(first: PassEvent): void {
    const { taskId, token, path, jobKey } = first
    this.#passes.set(`${taskId} ${token}`, {
      first,
      open: new Set(),
      worked: new Set(),
      left: [],
      hasEnded: false,
      repeated: new Map(),
      isUndisturbed: false,
    })
    const tasks = this.#jobKeys.get(path) ?? new Map<string, Set<string>>()
    const keys = (tasks.get(taskId) ?? new Set<string>()).add(jobKey)
    this.#jobKeys.set(path, tasks.set(taskId, keys))
    if (keys.size > 1) this.note('a new key')
    if (first.redriveCount > 0) this.note(path.includes('/') ? 'a redriven call' : 'a redrive')
  }

  #beginWork({ path, name, jobKey, token, redriveCount, text: key }: PassEvent, pass: Pass): void {
    const [step, own] = [`${path} ${name}`, `${jobKey} ${name}`]
    this.#workCounts.set(step, this.countWork(path, name) + 1)
    // A stalled worker cannot know what a later attempt has stored, but every other one must.
    const storedBy = this.confirmed.answers.get(own)?.token ?? Infinity
    this.check(token < storedBy, `STEP-1: the stored step ${step} runs again`)
    this.check((this.#owners.get(key) ?? step) === step, `STEP-7: ${step} has a used key`)
    this.#owners.set(key, step)
    const id = this.mayReplaceChildren ? own : step
    const keys = (this.#keys.get(id) ?? new Set<string>()).add(key)
    this.#keys.set(id, keys)
    const countMax = this.mayReplaceChildren ? 1 : this.countAllowedRuns(path)
    this.check(keys.size <= countMax, `STEP-7: ${step} runs under ${keys.size} keys`)

    const earlier = this.#lastWorkers.get(own)
    // A redrive may restart a step that the job's fatal failure had cancelled. An unstorable one
    // returns at once, so it is never cancelled.
    const mayRestart = earlier?.first.redriveCount !== redriveCount && !isUnstorable(name)
    if (earlier?.worked.has(name) && !mayRestart) pass.repeated.set(name, earlier)
    pass.worked.add(name)
    this.#lastWorkers.set(own, pass)
  }

  #compareAnswer({ type, path, name, jobKey, token, redriveCount, text }: PassEvent): void {
    // A redrive takes failures back, which may change a choice, but never a result.
    const id = type !== 'chose' ? `${jobKey} ${name}` : `${jobKey} ${redriveCount} chose ${name}`
    const first = this.confirmed.answers.get(id)
    if (first === undefined) this.confirmed.answers.set(id, { text, token })
    else {
      if (type === 'chose')
        this.note(text.startsWith('won') ? 'a replayed race' : 'a replayed catch')
      this.check(first.text === text, `CLIENT-46: ${path} ${name} was ${first.text}, now ${text}`)
    }
  }
}
