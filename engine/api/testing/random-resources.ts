// Generates random queues, schedules, calendars and connections in every state, as a configuration
// file might contain them. All are valid and refer only to each other. The caller passes fast-check
// in, because it is not a dependency of the published package.

import type * as FastCheck from '#fast-check'
import type { Arbitrary } from 'fast-check'
import { toDuration, toTimestamp } from '#engine/kernel/wire-time'

type Fc = typeof FastCheck
type Parts = Record<string, Arbitrary<unknown>>

/** Returns an arbitrary for the resources of one namespace. Their times are relative to `nowMs`. */
export function resourcesArbitrary(fc: Fc, nowMs: number): Arbitrary<object[]> {
  const g = new Generator(fc, nowMs)
  return fc
    .record({
      queues: fc.uniqueArray(g.id, { maxLength: 3 }),
      calendars: fc.uniqueArray(g.id, { maxLength: 2 }),
      connections: fc.uniqueArray(g.id, { maxLength: 2 }),
      schedules: fc.uniqueArray(g.id, { maxLength: 4 }),
    })
    .chain((names) =>
      fc.tuple(
        ...names.schedules.map((id) => g.schedule(id, names)),
        ...names.queues.map((id) => g.queue(id)),
        ...names.calendars.map((id) => g.calendar(id)),
        ...names.connections.map((id) => g.connection(id)),
      ),
    )
}

interface Names {
  readonly queues: readonly string[]
  readonly calendars: readonly string[]
  readonly connections: readonly string[]
}

/**
 * A connection's kind is derived from its id, so that a target which uses the connection can be
 * given the same kind.
 */
const isNats = (connectionId: string): boolean => connectionId.length % 2 === 0

class Generator {
  readonly id: Arbitrary<string>
  private readonly fc: Fc
  private readonly nowMs: number
  private readonly text: Arbitrary<string>
  private readonly texts: Arbitrary<Record<string, string>>

  constructor(fc: Fc, nowMs: number) {
    this.fc = fc
    this.nowMs = nowMs
    const word = fc.stringMatching(/^[a-z][a-z0-9.]{0,6}[a-z0-9]$/)
    this.id = word
    this.text = fc.string({ unit: 'grapheme', maxLength: 12 })
    this.texts = fc.dictionary(word, fc.stringMatching(/^[A-Za-z0-9.]{1,8}$/), { maxKeys: 3 })
  }

  queue(queueId: string): Arbitrary<object> {
    const { fc, text, texts } = this
    const definition = this.optionalFields({
      description: text,
      labels: texts,
      rateLimit: this.limit(),
      defaultKeyLimit: this.limit(),
      retryPolicy: this.retryPolicy(),
      attemptTimeout: this.span(1, 600),
      startDeadline: this.span(1, 600),
      jitter: this.jitter(),
      retention: this.retention(),
      deadLetterPolicy: this.optionalFields({
        retention: this.span(0, 600),
        maxCount: fc.nat(1_000).map(String),
        onFull: fc
          .constantFrom('DROP_OLDEST', 'STOP_DISPATCH')
          .map((n) => `DEAD_LETTER_OVERFLOW_${n}`),
        disabled: fc.boolean(),
      }),
      slowStart: this.span(0, 600),
      maxTasks: fc.nat(1_000).map(String),
      priorityAging: this.span(1, 600),
      overdueAfter: this.span(1, 600),
    })
    const state = fc.oneof(
      fc.constant({}),
      this.pause().map((pause) => ({ state: 'QUEUE_STATE_PAUSED', pause })),
      text.map((reason) => ({ state: 'QUEUE_STATE_DRAINING', drain: { reason } })),
      fc.record({ pause: this.pause(), drain: fc.record({ reason: text }) }),
    )
    const key = fc.record(
      { key: fc.string({ minLength: 1, maxLength: 6 }), limit: this.limit(), weight: fc.nat(100) },
      { requiredKeys: ['key', 'weight'] },
    )
    const keys = fc.uniqueArray(fc.tuple(key, fc.option(this.pause(), { nil: null })), {
      maxLength: 3,
      selector: ([{ key: name }]) => name,
    })
    return fc.tuple(definition, state, keys).map(([of, held, named]) => ({
      queue: { queueId, ...of, ...held },
      keys: named.map(([each, pause]) => ({ ...each, pause })),
    }))
  }

  calendar(calendarId: string): Arbitrary<object> {
    const { fc, text } = this
    const definition = this.optionalFields({
      description: text,
      days: fc.constant([{ date: '2031-05-01', name: 'Tag der Arbeit' }]),
      annualDays: fc.subarray(['01-01', '12-25']),
      weekdays: fc.subarray([6, 7]),
      icsUrl: fc.constant('https://example.com/days.ics'),
    })
    return definition.map((of) => ({ calendar: { calendarId, ...of } }))
  }

  connection(connectionId: string): Arbitrary<object> {
    const { fc, text, id } = this
    const nats = { kind: 'CONNECTION_KIND_NATS', addresses: ['nats.example.com:4222'] }
    const redis = {
      kind: 'CONNECTION_KIND_REDIS',
      addresses: ['10.0.0.1:6379'],
      options: { db: '3' },
    }
    const kind = isNats(connectionId) ? nats : redis
    const definition = this.optionalFields({ description: text, credential: id })
    return fc
      .tuple(definition, fc.boolean())
      .map(([of, tls]) => ({ connection: { connectionId, ...of, ...kind, tls } }))
  }

  schedule(scheduleId: string, names: Names): Arbitrary<object> {
    const { fc, text, texts } = this
    const definition = this.optionalFields({
      description: text,
      labels: texts,
      metadata: fc.dictionary(this.id, text, { maxKeys: 2 }),
      overlapPolicy: fc
        .constantFrom('SKIP', 'BUFFER_ALL', 'ALLOW_ALL')
        .map((n) => `OVERLAP_POLICY_${n}`),
      maxConcurrentRuns: fc.nat(9),
      bufferLimit: fc.nat(9),
      // With the mode ALL, a window beyond the start deadline would be refused.
      catchup: fc.oneof(
        this.optionalFields({
          mode: fc.constantFrom('CATCHUP_MODE_SKIP', 'CATCHUP_MODE_ONCE'),
          window: this.span(10, 600),
          maxCatchupRuns: fc.nat(9),
          misfireGrace: this.span(1, 600),
        }),
        this.optionalFields({
          mode: fc.constant('CATCHUP_MODE_ALL'),
          maxCatchupRuns: fc.nat(9),
          misfireGrace: this.span(1, 600),
        }),
      ),
      jitter: this.jitter(),
      maxRuns: fc.nat(9).map(String),
      pausePolicy: this.optionalFields({
        afterConsecutiveFailures: fc.nat(9),
        resumeAfter: this.span(1, 60),
      }),
      retention: this.retention(),
      callbacks: fc.constant([
        {
          events: ['CALLBACK_EVENT_RECOVERY'],
          consecutiveFailures: 3,
          target: { webhook: { url: 'http://127.0.0.1:9/b' } },
        },
      ]),
    })
    const state = fc.oneof(
      fc.constant({}),
      fc.constant({ state: 'SCHEDULE_STATE_COMPLETED' }),
      this.pause().map((pause) => ({ state: 'SCHEDULE_STATE_PAUSED', pause })),
    )
    return fc
      .tuple(definition, this.spec(names), this.template(names), state)
      .map(([of, spec, taskTemplate, held]) => ({
        schedule: { scheduleId, ...of, spec, taskTemplate, ...held },
      }))
  }

  private spec({ calendars }: Names): Arbitrary<object> {
    const { fc, nowMs } = this
    const uses = fc
      .subarray([...calendars])
      .map((ids) => ids.map((calendarId) => ({ calendarId, mode: 'CALENDAR_MODE_NEXT_DAY' })))
    const rest = this.optionalFields({
      calendars: uses,
      excludeCron: fc.constant(['0 0 1 1 *']),
      endTime: fc.constant(toTimestamp(nowMs + 400 * 86_400_000)),
      timeZone: fc.constantFrom('UTC', 'Europe/Berlin'),
      dstGapPolicy: fc.constant('DST_GAP_POLICY_SKIP'),
      dstOverlapPolicy: fc.constant('DST_OVERLAP_POLICY_BOTH'),
    })
    const times = fc.oneof(
      fc.constant({ cron: ['0 3 * * *', '@hourly'] }),
      fc.constant({ rrules: ['FREQ=WEEKLY;BYDAY=MO'] }),
      fc.constant({ times: [toTimestamp(nowMs + 86_400_000)] }),
      this.span(60, 600).map((every) => ({ intervals: [{ every }] })),
    )
    return fc.tuple(times, rest).map(([when, more]) => ({ ...more, ...when }))
  }

  private template({ queues, connections }: Names): Arbitrary<object> {
    const { fc, text, texts, id } = this
    const webhook = this.optionalFields({
      headers: fc.dictionary(id, this.id, { maxKeys: 2 }),
      signingSecret: id,
      credential: id,
    }).map((of) => ({ webhook: { url: 'http://127.0.0.1:9/a?b=c', ...of } }))
    const messages = connections.map((connection) => ({
      connection,
      ...(isNats(connection) ? { nats: { subject: 'a.b' } } : { redisStream: { key: 'a' } }),
    }))
    const targets: Arbitrary<object>[] = [
      webhook,
      id.map((handler) => ({ worker: { handler } })),
      ...messages.map((queue) => fc.constant({ queue })),
    ]
    return fc
      .tuple(
        fc.oneof(...targets),
        this.optionalFields({
          queue: fc.constantFrom('default', ...queues),
          payload: fc.uint8Array({ maxLength: 9 }).map((bytes) => Buffer.from(bytes)),
          contentType: fc.constant('application/x-own'),
          priority: fc.nat(9),
          labels: texts,
          metadata: fc.dictionary(this.id, text, { maxKeys: 2 }),
          retryPolicy: this.retryPolicy(),
          startDeadline: this.span(1, 600),
          attemptTimeout: this.span(1, 60),
          concurrencyKey: id,
        }),
      )
      .map(([target, of]) => ({ target, ...of }))
  }

  private limit(): Arbitrary<object> {
    const { fc } = this
    return this.optionalFields({
      maxDispatchesPerSecond: fc.integer({ min: 1, max: 99 }).map((count) => count / 2),
      maxBurstSize: fc.nat(9),
      maxConcurrentDispatches: fc.nat(9),
    })
  }

  private retryPolicy(): Arbitrary<object> {
    const { fc } = this
    return this.optionalFields({
      maxAttempts: fc.nat(9),
      maxAge: this.span(1, 600),
      minBackoff: this.span(1, 9),
      maxBackoff: this.span(10, 99),
      backoffMultiplier: fc.constantFrom(1, 1.5, 2),
      jitter: fc.constantFrom(0, 0.25, 1),
      ignoreRetryAfter: fc.boolean(),
      rules: fc.constant([
        { httpStatuses: [{ first: 404, last: 404 }], action: 'RETRY_ACTION_FAIL', backoff: null },
      ]),
    })
  }

  private retention(): Arbitrary<object> {
    return this.optionalFields({
      maxAge: this.span(0, 600),
      maxCount: this.fc.nat(999).map(String),
    })
  }

  private jitter(): Arbitrary<object> {
    const mode = this.fc.constantFrom('JITTER_MODE_STABLE', 'JITTER_MODE_RANDOM')
    // A jitter that reaches a schedule's next run would be refused.
    return this.fc.record({ max: this.span(0, 50), mode })
  }

  private pause(): Arbitrary<object> {
    const until = this.fc.constant(toTimestamp(this.nowMs + 3_600_000))
    return this.fc.record({ reason: this.text, until }, { requiredKeys: ['reason'] })
  }

  private span(fromSeconds: number, untilSeconds: number): Arbitrary<unknown> {
    const seconds = this.fc.integer({ min: fromSeconds, max: untilSeconds })
    return seconds.map((count) => toDuration(count * 1_000))
  }

  /** Returns an arbitrary for a record in which every field is optional. */
  private optionalFields(parts: Parts): Arbitrary<Record<string, unknown>> {
    return this.fc.record(parts, { requiredKeys: [] })
  }
}
