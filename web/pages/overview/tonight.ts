// The overview's card about the next 24 hours.

import { type ComponentChildren, h } from 'preact'
import { callout, card, empty, loaded } from '#web/controls/controls'
import { dueText, getForecast, lateText } from '../forecast/forecast-data.ts'
import { Timeline } from '../forecast/timeline.ts'
import { useLive } from '#web/api/live'
import { linkTo, type Route } from '#web/browser/route'

const everyMs = 30_000

export function Tonight({ route }: { readonly route: Route }): ComponentChildren {
  const { namespace } = route
  const live = useLive(`tonight ${namespace}`, everyMs, (signal) =>
    getForecast(namespace, {}, signal),
  )
  const link = h('a', { href: linkTo(route, { page: 'forecast' }) }, 'See what runs')
  return card(
    { title: 'Next 24 hours', note: live.value && dueText(live.value), actions: link },
    loaded(live, (forecast) => {
      const [worst] = forecast.latePeriods ?? []
      return [
        worst && callout('warn', lateText(worst)),
        forecast.peak === undefined
          ? empty(
              worst ? 'Nothing more falls due' : 'Nothing is due',
              'Tasks and schedule runs of the next 24 hours appear here.',
            )
          : h(Timeline, { forecast, isSmall: true }),
      ]
    }),
  )
}
