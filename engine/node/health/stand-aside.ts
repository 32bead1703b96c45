// Decides from a node's symptoms (symptoms.ts) whether it stands aside. Such a node keeps its votes
// and its running attempts, but hands its leaderships to fit peers (replicas/leaderships.ts) and
// steals no work. A leadership without a fit successor stays, so somebody always leads.
//   ASIDE-2. A symptom counts only for the time in which the node has watched it. A process that
//       wakes from a stall has stale news of everybody, and must not act on that.
//   ASIDE-3. A node returns after a rest without the symptom. The rest doubles with each relapse,
//       since some symptoms show only under the load of leading.
//   ASIDE-4. A node that is merely slow does not step aside if more than half of the nodes would
//       then stand aside. It also returns at once if no other node is left to lead.

import type { NodeFinding } from '#engine/cluster/metadata/node-status'

export const asideLimits = {
  checkEveryMs: 200,
  /** One check counts for at most this much time (ASIDE-2). */
  creditMsMax: 400,
  /**
   * Slow answers count for longer, since the peers have watched them meanwhile. A starved node
   * checks rarely, and would otherwise lead the longer the sicker it is.
   */
  answersCreditMsMax: 2_000,
  restMsMin: 10_000,
  restMsMax: 320_000,
} as const

export type SymptomKind = 'link' | 'disk' | 'answers' | 'clock' | 'keys' | 'metadata' | 'space'

export interface Symptom {
  readonly text: string
  readonly remedy: string
  /** The symptom is ignored until it has lasted this long. */
  readonly patienceMs: number
  /**
   * A GRAVE symptom stops work, and a MILD one slows it down. A SHARED one is only reported,
   * because the peers do no better.
   */
  readonly severity: 'GRAVE' | 'MILD' | 'SHARED'
  /** If true, a MILD symptom counts even while other nodes stand aside or rest (ASIDE-4). */
  readonly ignoresCap?: boolean
  readonly logFields?: Readonly<Record<string, unknown>>
}

/** The counts that ASIDE-4 needs. */
export interface Headcount {
  readonly nodes: number
  readonly peersAside: number
  /** True if peers answer, but none of them takes leaderships. */
  readonly isLastResort: boolean
}

interface Ailment {
  /** Grows while the symptom shows and shrinks more slowly, so that a flapping part adds up. */
  evidenceMs: number
  /** The latest symptom, from the end of its patience to the end of the rest. */
  confirmed: Symptom | undefined
  isAside: boolean
  restMs: number
  restsUntilMs: number
}

type Warn = (message: string, fields: Readonly<Record<string, unknown>>) => void

const logFlags: Partial<Record<SymptomKind, string>> = {
  disk: 'isSlow', // released name
  clock: 'isClockWrong', // released name
}

export class StandAside {
  isAside = false
  /** True if the leaderships must move even in a peak or during a snapshot. */
  isUrgent = false
  readonly #ailments = new Map<SymptomKind, Ailment>()
  readonly #warn: Warn
  #nowMs = -Infinity

  constructor(warn: Warn) {
    this.#warn = warn
  }

  has(kind: SymptomKind): boolean {
    return this.#ailments.get(kind)?.confirmed !== undefined
  }

  isAsideFor(kind: SymptomKind): boolean {
    return this.#ailments.get(kind)?.isAside === true
  }

  listFindings(): NodeFinding[] {
    return [...this.#ailments].flatMap(([subject, { confirmed, isAside }]) =>
      confirmed ? { kind: 'NODE_SICK', subject, text: describeSymptom(confirmed, isAside) } : [],
    )
  }

  update(
    nowMs: number,
    symptoms: Partial<Record<SymptomKind, Symptom | undefined>>,
    headcount: Headcount,
  ): void {
    const passedMs = nowMs - this.#nowMs
    this.#nowMs = nowMs
    for (const kind of Object.keys(symptoms) as SymptomKind[]) {
      const symptom = symptoms[kind]
      if (symptom === undefined && !this.#ailments.has(kind)) continue
      const ailment = this.#ailments.get(kind) ?? createAilment()
      this.#ailments.set(kind, ailment)
      const before = ailment.confirmed
      const isWitnessed = kind === 'answers' && symptom !== undefined && ailment.evidenceMs > 0
      const creditMs = isWitnessed ? asideLimits.answersCreditMsMax : asideLimits.creditMsMax
      this.#weigh(ailment, symptom, Math.min(passedMs, creditMs))
      ailment.isAside = decideAside(ailment, symptom, headcount)
      this.#logChange(kind, before, ailment)
    }
    const reasons = [...this.#ailments.values()].filter(({ isAside }) => isAside)
    this.isAside = reasons.length > 0
    this.isUrgent = reasons.some(({ confirmed }) => confirmed?.severity === 'GRAVE')
  }

  #weigh(ailment: Ailment, symptom: Symptom | undefined, watchedMs: number): void {
    const { restMsMin, restMsMax } = asideLimits
    if (symptom === undefined) {
      ailment.evidenceMs = Math.max(0, ailment.evidenceMs - watchedMs / 2)
      if (this.#nowMs >= ailment.restsUntilMs) ailment.confirmed = undefined
      return
    }
    ailment.evidenceMs = Math.min(ailment.evidenceMs + watchedMs, symptom.patienceMs)
    if (ailment.confirmed === undefined) {
      if (ailment.evidenceMs < symptom.patienceMs) return
      const isRelapse = this.#nowMs - ailment.restsUntilMs < ailment.restMs + symptom.patienceMs
      ailment.restMs = isRelapse ? Math.min(2 * ailment.restMs, restMsMax) : restMsMin
    }
    ailment.confirmed = symptom
    ailment.restsUntilMs = this.#nowMs + ailment.restMs
  }

  #logChange(
    kind: SymptomKind,
    before: Symptom | undefined,
    { confirmed, isAside }: Ailment,
  ): void {
    if ((before === undefined) === (confirmed === undefined)) return
    const flag = logFlags[kind] ?? 'isSick'
    const fields = {
      symptom: kind,
      [flag]: confirmed !== undefined,
      ...(confirmed ?? before)?.logFields,
    }
    if (confirmed === undefined) this.#warn(`this node has recovered from: ${before?.text}`, fields)
    else this.#warn(`this node is unhealthy: ${describeSymptom(confirmed, isAside)}`, fields)
  }
}

function createAilment(): Ailment {
  return { evidenceMs: 0, confirmed: undefined, isAside: false, restMs: 0, restsUntilMs: -Infinity }
}

function decideAside(
  ailment: Ailment,
  current: Symptom | undefined,
  headcount: Headcount,
): boolean {
  if (ailment.confirmed === undefined) return false
  if (current?.severity === 'GRAVE') return true
  if (headcount.isLastResort) return false
  const isBelowCap = 2 * (headcount.peersAside + 1) <= headcount.nodes
  return (
    ailment.isAside || (current?.severity === 'MILD' && (isBelowCap || current.ignoresCap === true))
  )
}

function describeSymptom({ text, remedy }: Symptom, isAside: boolean): string {
  return `${text}${isAside ? ', so it stands aside' : ''}: ${remedy}`
}
