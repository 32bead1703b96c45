// A resource file in which most options are set, with two equal resources of each kind.

/** Returns the file, with the ids `full-a` and `full-b`. The channel `ops` must already exist. */
export const fullResources = (url: string): string =>
  ['full-a', 'full-b'].map((id) => buildResourceYaml(id, url)).join('\n---\n')

const buildResourceYaml = (id: string, url: string): string => `
- queue:
    queueId: ${id}
    description: 1.10
    labels: { from: git }
    rateLimit: { maxDispatchesPerSecond: 5, maxBurstSize: 9 }
    retryPolicy: &retries { maxAttempts: 3, maxAge: 2d, minBackoff: 2s, maxBackoff: 5m }
    jitter: { max: 3s }
    attemptTimeout: 20s
    overdueAfter: 5m
    retention: { maxAge: 2d }
    deadLetterPolicy: { retention: 9d }
- calendar: { calendarId: ${id}, days: [{ date: 2031-01-02 }], annualDays: [12-25], weekdays: [7] }
- connection:
    { connectionId: ${id}, kind: redis, addresses: ["127.0.0.1:1"], options: { db: 3 } }
- rule:
    { ruleId: ${id}, channels: [ops], lateTasks: { lateAfter: 9m },
      fireAfter: 3m, repeatInterval: 4h }
- namespace: { namespace: ${id}, allowedHosts: [example.com], retention: { maxAge: 2d } }
- schedule:
    scheduleId: ${id}
    labels: { from: git }
    spec: { cron: ["0 2 1 1 *"], timeZone: Europe/Zurich }
    jitter: { max: 1m }
    maxRuns: 9
    callbacks:
      - events: [CALLBACK_EVENT_CONSECUTIVE_FAILURES]
        consecutiveFailures: 3
        target: { webhook: { url: "${url}alarm", headers: { x-team: ops } } }
    taskTemplate:
      target:
        webhook: { url: "${url}", responseBytesMax: 99, unsigned: true, templatePayload: true }
      payloadJson: { version: 1.5 }
      fairness: { key: shop, weight: 7 }
      retryPolicy: { <<: *retries, jitter: 0, maxRetryAfter: 5m, ignoreRetryAfter: true }
`
