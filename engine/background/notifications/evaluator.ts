// Evaluates all notification rules on the metadata leader. Each periodic round queries every shard
// once and commits the resulting alerts. dispatcher.ts then sends them.

import {
  type Alert,
  type Condition,
  conditions,
  type RuleMessage,
  decodeRule,
  type RuleState,
} from '#engine/catalog/notification-records'
import type { ResourceRecord } from '#engine/catalog/resource-table'
import type { BackgroundJob } from '#engine/kernel/background/scheduler'
import { joinKey } from '#machine'
import type { Finding } from '#proto/findings'
import type { ProblemReader } from '#engine/api/problems/problem-reader'
import { ProblemList } from '#engine/api/problems/problem-list'
import { listCriteria } from '#engine/api/problems/problem'
import { Survey, type SurveyContext } from '#engine/api/problems/survey'
import { createLeaderJob } from '#engine/api/service/leader-job'
import { closeAlert, nextAlert, nextStreak, type Streak } from './alert-steps.ts'
import { conditionField, evaluateCondition, type Observation } from './conditions.ts'
import { buildAlertPolicy } from '#engine/api/notifications/rule-input'
import type { StateWriter, StateWriterOptions } from './state-writer.ts'

export const evaluatorLimits = {
  /** The time between two rounds. */
  intervalMs: 5_000,
  /** A round continues without a shard that does not respond within this time. */
  timeoutMs: 5_000,
  /**
   * The number of consecutive rounds that must miss a shard before rules show a warning. A normal
   * election is over sooner.
   */
  partialRoundsMin: 2,
} as const

const failure = 'notification rules could not be evaluated; the next round tries again'

export interface EvaluatorOptions extends StateWriterOptions, SurveyContext {
  readonly writer: StateWriter
  readonly readFindings: () => Promise<readonly Finding[]>
  readonly problems: ProblemReader
}

/** What this node has observed of one condition since it became leader. */
interface ConditionHistory {
  readonly streak: Streak
  readonly ids: ReadonlySet<string> | undefined
}

export class Evaluator {
  private readonly options: EvaluatorOptions
  /** The observations are keyed by the rule's record, so a changed rule starts without any. */
  private memories = new WeakMap<ResourceRecord, Map<Condition, ConditionHistory>>()
  private partialRounds = 0

  constructor(options: EvaluatorOptions) {
    this.options = options
  }

  backgroundJobs(): BackgroundJob[] {
    const { store, leads } = this.options
    const hasRules = () => store.table.countOf('rule') + store.table.countOf('ruleState') > 0
    return [
      {
        // A streak is the time for which a condition has been continuously met or absent. Drop the
        // streaks on losing leadership, since the next leader may observe the opposite.
        name: 'forget the streaks of rules',
        isEnabled: () => hasRules() && !leads(),
        run: () => {
          this.memories = new WeakMap()
        },
      },
      createLeaderJob(this.options, {
        name: 'evaluate notification rules',
        everyMs: evaluatorLimits.intervalMs,
        failure,
        isEnabled: hasRules,
        run: () => this.round(),
      }),
    ]
  }

  async round(): Promise<void> {
    const { store, writer } = this.options
    await store.refresh(evaluatorLimits.timeoutMs)
    const records = new Set(store.table.list('rule'))
    const observation = await this.observe([...records].map(decodeRule).filter(isEnabled))
    if (!this.options.leads()) return
    this.partialRounds = hasAllShards(observation) ? 0 : this.partialRounds + 1
    const keys = new Set([...records, ...store.table.list('ruleState')].map(({ key }) => key))
    await writer.update([...keys], (state, key) => {
      const record = store.table.get('rule', key)
      // Skip a rule that changed during this round, because the shards were queried for its old
      // definition.
      if (record !== undefined && !records.has(record)) return state
      return this.nextState(state, record, observation)
    })
  }

  private async observe(rules: readonly RuleMessage[]): Promise<Observation> {
    const { store, view, clock } = this.options
    // Users acknowledge problems as the full problem list shows them. So if there are any
    // acknowledgements, all the data for that list has to be read.
    const readsAll = store.table.countOf('acknowledgement') > 0
    const query = {
      scopes: [
        ...new Set(rules.map(({ namespace, queue }) => joinKey(namespace, readsAll ? '' : queue))),
      ],
      readsDue: readsAll || rules.some(({ lateTasks }) => lateTasks),
      readsSchedules: rules.some((rule) => rule.pausedSchedules || rule.missedRuns),
      // The details say when the newest dead letter failed.
      readsDetails: readsAll || rules.some(({ deadLetters }) => deadLetters),
    }
    const survey =
      rules.length === 0
        ? new Survey([])
        : await Survey.take(this.options, query, evaluatorLimits.timeoutMs)
    const watchesCluster = rules.some((rule) => rule.lowDisks || rule.failingBackups)
    const findings = watchesCluster ? await this.options.readFindings() : []
    const problems = rules.some((rule) => rule.problems)
      ? (await this.options.problems.read({ needsForecast: false })).list.listRanked()
      : []
    const { table } = store
    const scene = {
      survey,
      view,
      table,
      criteria: listCriteria,
      nowMs: clock.wallMs(),
      forecast: new Map(),
    }
    const list = readsAll ? new ProblemList(scene) : undefined
    return {
      scene,
      findings,
      problems,
      isAcknowledged: (problem) => list?.isAcknowledged(problem) === true,
    }
  }

  private nextState(
    state: RuleState,
    record: ResourceRecord | undefined,
    observation: Observation,
  ): RuleState {
    const isWatching = record !== undefined && isEnabled(decodeRule(record))
    const alerts = conditions.flatMap((condition) => {
      const before = state.alerts.find((alert) => alert.condition === condition)
      if (isWatching && decodeRule(record)[conditionField[condition]]) {
        return this.evaluate(record, condition, before, observation) ?? []
      }
      return before === undefined ? [] : closeAlert(before, this.options.clock.wallMs())
    })
    const isLasting = state.isPartial || this.partialRounds >= evaluatorLimits.partialRoundsMin
    return { alerts, isPartial: isWatching && !hasAllShards(observation) && isLasting }
  }

  private evaluate(
    record: ResourceRecord,
    condition: Condition,
    before: Alert | undefined,
    observation: Observation,
  ): Alert | undefined {
    const { clock } = this.options
    const rule = decodeRule(record)
    const memories = this.memories.get(record) ?? new Map<Condition, ConditionHistory>()
    this.memories.set(record, memories)
    const known = memories.get(condition)
    const wasFound = (id: string): boolean => known?.ids?.has(id) ?? mayBeSubject(before, id)
    const found = evaluateCondition(observation, rule, condition, wasFound)
    const streak = nextStreak(known?.streak, found, clock.monotonicMs())
    // A round with incomplete data may add queues, but cannot show that a queue has recovered.
    const ids = found.isComplete ? found.ids : known?.ids && new Set([...known.ids, ...found.ids])
    memories.set(condition, { streak, ids })
    const policy = buildAlertPolicy(rule)
    return nextAlert(before, { condition, policy, found, streak, nowMs: clock.wallMs() })
  }
}

const hasAllShards = ({ scene }: Observation): boolean => scene.survey.unreadShards.length === 0

const isEnabled = (rule: RuleMessage): boolean => !rule.disabled

/**
 * Returns whether the stored alert may be firing for `id`. A new leader uses this in place of the
 * previous round's result. If the alert's list is truncated, any id may be affected.
 */
function mayBeSubject(alert: Alert | undefined, id: string): boolean {
  if (alert?.status !== 'firing') return false
  const { subjects, subjectCount } = alert
  return subjectCount > subjects.length || subjects.some((subject) => subject.id === id)
}
