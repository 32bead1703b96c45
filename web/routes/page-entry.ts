// Describes a page of the dashboard for routing and navigation. The entries are listed in routes/.

import type { ComponentChildren } from 'preact'
import type { IconName } from '../elements/icons.ts'
import type { PageProps } from '../api/session.ts'

export interface PageEntry {
  /** The page's name in the URL, `#/NAMESPACE/PAGE`. */
  readonly page: string
  readonly title: string
  readonly icon: IconName
  /**
   * The section of the navigation that lists the page. A `hidden` page is reached only by links.
   */
  readonly group: 'work' | 'monitor' | 'manage' | 'hidden'
  /** The page that the navigation highlights while this hidden page is open. */
  readonly listedAs?: string
  /** The page's position within its section, lowest first. */
  readonly order: number
  readonly list: (props: PageProps) => ComponentChildren
  /** The component for a single resource, `#/NAMESPACE/PAGE/ID`. It defaults to `list`. */
  readonly one?: (props: PageProps) => ComponentChildren
  /** Returns false to hide the page from the navigation, for a user whose role cannot use it. */
  readonly isShown?: (props: PageProps) => boolean
}
