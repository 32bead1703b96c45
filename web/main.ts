// The dashboard that every node serves on its admin port. README.md describes its parts.

import { type ComponentChildren, h, render } from 'preact'
import { Frame } from './frame/frame.ts'
import { useRoute } from './browser/route.ts'
import { applySearchBeforeClicks } from './controls/paged.ts'
import { SignedIn } from './frame/sign-in.ts'

function App(): ComponentChildren {
  const route = useRoute()
  return h(SignedIn, { frame: (session, signOut) => h(Frame, { route, session, signOut }) })
}

applySearchBeforeClicks()
render(h(App, {}), document.body)
