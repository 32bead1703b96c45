// The part of exceptions.ts for the history and the forecast.

import type { Rule, View } from './view.ts'

const always: Rule = { always: true }
const optional: Rule = { optional: true }
const omitted: Rule = { omit: true }

export const statisticsViews: Readonly<Record<string, View>> = {
  HistoryQuery: {
    hasNames: true,
    message: 'GetHistoryRequest',
    input: 'HistoryQuery',
    isArgument: true,
    fields: { namespace: omitted },
  },
  History: {
    message: 'GetHistoryResponse',
    output: 'History',
    fields: { step: always, total: always },
  },
  HistoryStep: { fields: { startTime: always, counts: always } },
  HistoryCounts: { fields: { completedCount: optional } },
  HistoryTotal: { fields: { counts: always } },
  ForecastQuery: {
    hasNames: true,
    message: 'GetForecastRequest',
    input: 'ForecastQuery',
    isArgument: true,
    fields: { namespace: omitted, peakTime: 'peakAt' },
  },
  WhatIf: {
    input: 'WhatIf',
    fields: {
      jitter: {
        name: 'jitterMs',
        type: 'number',
        code: 'VALUE === undefined ? null : { max: wireDuration(VALUE, `${at}.jitterMs`) }',
      },
    },
  },
  ForecastFields: {
    message: 'Forecast',
    output: 'ForecastFields',
    // The parallel arrays are omitted here, because sdk/resources/forecast.ts turns them into one
    // object per step.
    fields: {
      startTime: always,
      step: always,
      taskCounts: omitted,
      runCounts: omitted,
      startCounts: omitted,
      waitingCounts: omitted,
      delaySeconds: omitted,
    },
  },
  LatePeriod: { fields: { cause: always, startTime: always, peakTime: always } },
  ForecastLimit: { fields: { basis: always } },
  ForecastPeak: { fields: { startTime: always, endTime: always } },
  ForecastSource: { fields: { jitter: always, firstTime: always } },
}
