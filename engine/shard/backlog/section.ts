// Decides which lines of one section are "open" on a leader, which means that their fronts are in
// memory, and how long those fronts are. Normally all lines are open, so the scheduler sees the
// first task of each and chooses as if everything were in memory.
//
// A section with too many lines for that is "crowded". Its lines are then opened in rounds, in
// order of arrival, and each is closed again once it has had as many starts as its weight.
//   BACKLOG-4. Every line is opened in each round. A line that is blocked for a reason of its own
//       makes way for the others, and need not wait for the next round when it recovers. If the
//       end of its wait is known, it is closed until then. Otherwise it stays open beside the
//       round, as long as there is room for that.

import { isWaitList, type Machine } from '#machine'
import { type BacklogIndex, type LineRow, type SectionRow, tables } from './backlog-index.ts'
import { Front } from './front.ts'
import { LineAlarms } from './line-alarms.ts'

/** A line gets at least this many places of its section's share, which limits the open lines. */
const frontMin = 4
/**
 * The rotation of blocked lines may go on for days. Once every line has been looked at, each check
 * therefore closes only this many.
 */
const closedPerCheckMax = 64
/** A line whose tasks do start, only slowly, stays open for this many checks after each start. */
const graceChecks = 30
/** Every open line is checked once a second. */
const openLinesMax = 1_024
/** A section may have this many alarms for each task of its share. */
const alarmsPerTask = 8
/** A line is opened this long before its wait ends, since alarms ring only at checks. */
const alarmLeadMs = 1_500
const linesPerRead = 128
const noRow: SectionRow = {
  kind: { queue: '', priority: 0, handler: undefined },
  count: 0,
  lineCount: 0,
  target: 0,
}

export interface OpenLine {
  readonly id: number
  readonly section: Section
  readonly front: Front
  /** When the line was opened, if it had had a turn before. Otherwise this is 0. */
  readonly turnMs: number
  /** The number of its tasks in the index. */
  count: number
  /** The number of those that have left the front, but whose change is not flushed yet. */
  goneCount: number
  /** The tasks that were read into the front, but that the scheduler has not taken yet. */
  untakenCount: number
  admittedCount: number
  /** The key of the task that entered the front last, or ''. */
  lastKey: string
  /** This is undefined until a task has been read. */
  fairnessKey: string | undefined
  weight: number
  /** Whether a task with an ordering key has been seen in the line. */
  isOrdered: boolean
  wasBlocked: boolean
  /** The number of checks since a task left the front, or Infinity if none has. */
  idleChecks: number
  /** Since when its tasks have waited for nothing but their host, or Infinity. */
  hostWaitSinceMs: number
}

export class Section {
  readonly lines: Map<number, OpenLine> = new Map()
  /** The number of tasks that the section may have in memory. */
  share = 0
  /** The key of the task that entered any of its fronts last, or ''. */
  lastKey = ''
  /** The lines whose refill is planned or under way. */
  readonly refilling: Set<OpenLine> = new Set()
  /** The open lines that did not wait for their round. They take no place from those that do. */
  readonly #outOfTurn = new Set<number>()
  /** The blocked lines that stay open beside the round. They take no place in it either. */
  readonly #aside = new Set<number>()
  /** The lines that stay open beside the round for the next tasks of their ordering keys. */
  readonly #kept = new Set<number>()
  readonly #alarms = new LineAlarms()
  readonly #id: number
  readonly #frontMax: number
  readonly #index: BacklogIndex
  /** If most open lines are blocked, the others compete with nobody and need not take turns. */
  #isMostlyBlocked = false
  /** A round covers the lines that existed when it began. Those before `newRank` have had one. */
  #round = { nextRank: 0, newRank: 0, untilRank: 0 }
  /** The rounds must reach this rank before every line has been open in this leadership. */
  #unseenUntilRank: number
  /** The latest `hostWaitSinceMs` of the open lines, which stands for the closed ones too. */
  #hostWaitSinceMs = Infinity
  /** After a round that found nothing to start, the next waits for a flush or a check. */
  #mayBeginRound = true
  /** The lines that flushes have changed since `openNext` began to read. */
  #changed: Map<number, LineRow> | undefined

  constructor(id: number, index: BacklogIndex, frontMax: number) {
    this.#frontMax = frontMax
    this.#id = id
    this.#index = index
    this.#unseenUntilRank = index.stamp.nextRank
  }

  get row(): SectionRow {
    return this.#index.sections.get(this.#id) ?? noRow
  }

  /** The smallest share with which all lines are open, or as many as ever can be. */
  get uncrowdedShare(): number {
    return frontMin * Math.min(this.row.lineCount, openLinesMax)
  }

  /** The section would leave any share beyond this unused. */
  get usableShare(): number {
    const { count, lineCount } = this.row
    return Math.max(this.uncrowdedShare, Math.min(count, lineCount * this.#frontMax))
  }

  get isCrowded(): boolean {
    return this.row.lineCount > this.#linesMax
  }

  get isMostlyBlocked(): boolean {
    return this.#isMostlyBlocked
  }

  get hasClosedLines(): boolean {
    return this.lines.size < this.row.lineCount
  }

  get wantsLines(): boolean {
    if (this.#wantsRungLines) return true
    const { nextRank, untilRank } = this.#round
    if (!this.hasClosedLines || (nextRank >= untilRank && !this.#mayBeginRound)) return false
    // A crowded section waits until a read is worthwhile.
    if (!this.isCrowded) return this.#freeCount >= 1
    const worthwhile = this.#isMostlyBlocked ? closedPerCheckMax / 4 : linesPerRead
    return this.#freeCount >= Math.min(worthwhile, this.#linesMax / 4)
  }

  /** Returns how many more tasks the line's front may take now. */
  measureRoom({ id, front, weight, admittedCount }: OpenLine): number {
    const length = Math.floor(this.share / Math.max(1, this.row.lineCount))
    const room = Math.min(Math.max(length, frontMin), this.#frontMax) - front.keys.size
    return this.#takesTurns && !this.#kept.has(id) ? Math.min(room, weight - admittedCount) : room
  }

  /** Counts the tasks that the line will bring to the scheduler before it has to make way. */
  countComing({ count, goneCount, untakenCount, front }: OpenLine): number {
    const hasMore = front.unreadFrom !== undefined && !this.#takesTurns
    return untakenCount + (hasMore ? Math.max(0, count - goneCount - front.keys.size) : 0)
  }

  /** Whether the line should make way for another. */
  hasEndedTurn(line: OpenLine): boolean {
    if (this.takesNewTasks(line) || line.front.keys.size > 0) return false
    return line.front.unreadFrom === undefined || this.measureRoom(line) <= 0
  }

  /**
   * A line lists only the first task of an ordering key, so it looks empty after each start. If
   * it were closed then, the key would run one task a round, even while other lines are blocked.
   */
  tryKeepOpen({ id, isOrdered }: OpenLine): boolean {
    if (!isOrdered || this.#takesTurns || this.#kept.size >= this.#linesMax / 2) return false
    this.#outOfTurn.delete(id)
    this.#aside.delete(id)
    this.#kept.add(id)
    return true
  }

  /** Whether the line stays open, so that its newly ready tasks need not wait for a round. */
  takesNewTasks({ id }: OpenLine): boolean {
    return !this.isCrowded || this.#kept.has(id)
  }

  noteAdmitted(line: OpenLine, key: string): void {
    this.lastKey = line.lastKey = key
    line.admittedCount += 1
    this.#mayBeginRound = true
  }

  noteChanged(id: number, row: LineRow): void {
    this.#changed?.set(id, row)
    this.#mayBeginRound = true
  }

  /** Opens a line that has just come into being, unless it has to wait for its round. */
  noteNew(id: number, row: LineRow): void {
    if (this.#takesTurns || this.#outOfTurn.size >= this.#linesMax) {
      this.#unseenUntilRank = this.#index.stamp.nextRank
      return
    }
    if (this.isCrowded) this.#outOfTurn.add(id)
    this.#open(id, row, 0).front.unreadFrom = undefined
  }

  remove(line: OpenLine): void {
    this.lines.delete(line.id)
    this.refilling.delete(line)
    this.#outOfTurn.delete(line.id)
    this.#aside.delete(line.id)
    this.#kept.delete(line.id)
  }

  /** Looks through all lines at full speed, because a changed limit may have freed any of them. */
  searchAgain(): void {
    if (!this.#isMostlyBlocked) return
    this.#round = { nextRank: 0, newRank: 0, untilRank: 0 }
    this.#unseenUntilRank = this.#index.stamp.nextRank
  }

  #open(id: number, { rank, count }: LineRow, turnMs: number): OpenLine {
    const front = new Front([tables.tasks, this.#id, rank])
    const progress = {
      goneCount: 0,
      untakenCount: 0,
      admittedCount: 0,
      weight: 1,
      isOrdered: false,
      wasBlocked: false,
    }
    const last = { lastKey: '', fairnessKey: undefined, idleChecks: Infinity }
    const hostWaitSinceMs = this.#hostWaitSinceMs
    const line = { id, section: this, front, turnMs, count, hostWaitSinceMs, ...progress, ...last }
    this.lines.set(id, line)
    this.#alarms.delete(id)
    return line
  }

  /** Opens the next few lines of the round, and returns them. Calls must not overlap. */
  async openNext(clockMs: number): Promise<OpenLine[]> {
    if (this.#wantsRungLines) return await this.#openRung()
    if (this.#round.nextRank >= this.#round.untilRank) {
      const untilRank = this.#index.stamp.nextRank
      this.#round = { nextRank: 0, newRank: this.#round.untilRank, untilRank }
      this.#mayBeginRound = false
    }
    const round = this.#round
    const changed = (this.#changed = new Map())
    const found = await this.#index.findLines(this.#id, round.nextRank)
    const rows = await this.#index.readLines([...found.keys()])
    this.#changed = undefined
    if (found.size === 0) round.nextRank = round.untilRank
    const opened: OpenLine[] = []
    for (const [id, { rank, tasks }] of found) {
      if (this.#freeCount <= 0) break
      round.nextRank = rank + 1
      if (rank >= round.untilRank) break
      const row = changed.get(id) ?? rows.get(id)
      if (row === undefined || row.count === 0 || this.lines.has(id)) continue
      const line = this.#open(id, row, rank < round.newRank ? clockMs : 0)
      if (!changed.has(id)) line.front.known = tasks
      opened.push(line)
    }
    return opened
  }

  async #openRung(): Promise<OpenLine[]> {
    const count = Math.min(this.#linesMax - this.#outOfTurn.size, linesPerRead)
    const ids = [...this.#alarms.rung].slice(0, count)
    const changed = (this.#changed = new Map())
    const rows = await this.#index.readLines(ids)
    this.#changed = undefined
    return ids.flatMap((id) => {
      this.#alarms.delete(id)
      const row = changed.get(id) ?? rows.get(id)
      if (row === undefined || row.count === 0 || this.lines.has(id)) return []
      this.#outOfTurn.add(id)
      return [this.#open(id, row, 0)]
    })
  }

  /** Notes which lines wait for their hosts, since their tasks on disk age meanwhile (LIMIT-11). */
  checkHostWaits(machine: Machine, nowMs: number): void {
    if (this.row.kind.handler !== undefined) return
    let latestMs = 0
    for (const line of this.lines.values()) {
      const waitList = machine.heldAt(line.lastKey)
      if (waitList === undefined) continue
      const sinceMs = Math.min(line.hostWaitSinceMs, nowMs)
      line.hostWaitSinceMs = isWaitList(waitList, 'host') ? sinceMs : Infinity
      latestMs = Math.max(latestMs, line.hostWaitSinceMs)
    }
    if (latestMs > 0) this.#hostWaitSinceMs = latestMs
  }

  /**
   * Returns the blocked lines that are to be closed. `findWaitMs` says how long a line is blocked
   * at least, which may be 0, or returns undefined if it is not.
   */
  checkBlocked(findWaitMs: (line: OpenLine) => number | undefined, nowMs: number): OpenLine[] {
    const alarmsMax = alarmsPerTask * this.share
    this.#mayBeginRound = true
    this.#alarms.ring(nowMs, alarmsMax)
    const lines = this.isCrowded ? [...this.lines.values()] : []
    const hasUnseen = Math.max(this.#round.newRank, this.#round.nextRank) < this.#unseenUntilRank
    let closableCount = hasUnseen ? Infinity : closedPerCheckMax
    let sparableCount = this.#linesMax / 2
    let blockedMajority = 0
    const closing: OpenLine[] = []
    for (const line of lines) {
      const { id, wasBlocked } = line
      const waitMs = findWaitMs(line)
      const isInRound = !this.#aside.has(id) && !this.#outOfTurn.has(id) && !this.#kept.has(id)
      line.wasBlocked = waitMs !== undefined
      line.idleChecks += 1
      if (isInRound) blockedMajority += line.wasBlocked ? 1 : -1
      if (waitMs === undefined) continue
      if (waitMs > 2 * alarmLeadMs) this.#alarms.set(id, nowMs + waitMs - alarmLeadMs, alarmsMax)
      // A line that has been opened by its alarm is about to start.
      else if (!wasBlocked || (waitMs > 0 && line.idleChecks === Infinity && !isInRound)) continue
      else if (this.#trySetAside(id)) continue
      else if (line.idleChecks <= graceChecks && sparableCount-- > 0) continue
      if (!isInRound || closableCount-- > 0) closing.push(line)
    }
    this.#isMostlyBlocked = blockedMajority > 0
    // Once the other lines can start again, ordering keys must take turns with them.
    if (blockedMajority < 0) this.#kept.clear()
    return closing
  }

  #trySetAside(id: number): boolean {
    if (this.#aside.size < this.#linesMax) {
      this.#outOfTurn.delete(id)
      this.#kept.delete(id)
      this.#aside.add(id)
    }
    return this.#aside.has(id)
  }

  get #wantsRungLines(): boolean {
    return this.#alarms.rung.size > 0 && this.#outOfTurn.size < this.#linesMax
  }

  get #linesMax(): number {
    return Math.min(Math.max(2, Math.floor(this.share / frontMin)), openLinesMax)
  }

  get #freeCount(): number {
    return (
      this.#linesMax - this.lines.size + this.#outOfTurn.size + this.#aside.size + this.#kept.size
    )
  }

  get #takesTurns(): boolean {
    return this.isCrowded && !this.#isMostlyBlocked
  }
}
