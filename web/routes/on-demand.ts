// Loads the code of a large page when the page is first opened, so that a first visit does not have
// to download it. Use this only for pages that nobody needs during an outage.

import { type ComponentChildren, h } from 'preact'
import { useEffect, useState } from 'preact/hooks'
import { callout, page, pendingPage } from '../controls/controls.ts'
import type { PageProps } from '../api/session.ts'

type Page = (props: PageProps) => ComponentChildren

export function onDemand(load: () => Promise<Page>): Page {
  let loaded: Page | undefined
  return function OnDemand(props: PageProps): ComponentChildren {
    const [, setLoaded] = useState(false)
    const [hasFailed, setFailed] = useState(false)
    useEffect(() => {
      const show = (component: Page): void => {
        loaded = component
        setLoaded(true)
      }
      if (loaded === undefined) load().then(show, () => setFailed(true))
    }, [])
    if (loaded !== undefined) return h(loaded, props)
    if (!hasFailed) return pendingPage(undefined)
    // Only a reload helps. Browsers remember a failed import, and an upgraded node no longer has
    // the file that this version of the dashboard asks for.
    const reload = h('button', { onClick: () => location.reload() }, 'Reload')
    const text = 'This page did not load. The node is unreachable, or it has been upgraded.'
    return page('Cannot be shown', null, callout('warn', text, reload))
  }
}
