// What the frame knows of a page. The tables in routes/ list them.

import type { ComponentChildren } from 'preact'
import type { IconName } from './icons.ts'
import type { PageProps } from './session.ts'

export interface PageEntry {
  /** Its part of the address: `#/NAMESPACE/PAGE`. */
  readonly page: string
  readonly title: string
  readonly icon: IconName
  /** Where the navigation lists it; `hidden` pages are reached by links only. */
  readonly group: 'work' | 'monitor' | 'manage' | 'hidden'
  /** For a hidden page: the one that the navigation marks instead. */
  readonly listedAs?: string
  /** Its place within the group, lowest first. */
  readonly order: number
  readonly list: (props: PageProps) => ComponentChildren
  /** The page for `#/NAMESPACE/PAGE/ID`; without one, `list` is shown there too. */
  readonly one?: (props: PageProps) => ComponentChildren
  /** False leaves it out of the navigation, for a role that could not use it. */
  readonly isShown?: (props: PageProps) => boolean
}
