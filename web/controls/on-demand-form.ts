// Loads the code of a large form when it is first opened, so that a first visit does not have to
// download it. Use this only for forms that nobody needs during an outage.

import { type ComponentChildren, h } from 'preact'
import { useEffect, useState } from 'preact/hooks'
import { notify } from '../elements/notices.ts'

type Component<Props> = (props: Props) => ComponentChildren

export function onDemandForm<Props extends { readonly close: () => void }>(
  load: () => Promise<Component<Props>>,
): Component<Props> {
  let loaded: Component<Props> | undefined
  return function OnDemandForm(props: Props): ComponentChildren {
    const [, setLoaded] = useState(false)
    useEffect(() => {
      const show = (component: Component<Props>): void => {
        loaded = component
        setLoaded(true)
      }
      const fail = (): void => {
        notify('The form did not load. The node is unreachable or upgraded. Reload the page.', true)
        props.close()
      }
      if (loaded === undefined) load().then(show, fail)
    }, [])
    return loaded && h(loaded, props)
  }
}
