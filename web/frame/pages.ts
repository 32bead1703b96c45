// All pages, in the order of the navigation.

import type { PageEntry } from '../routes/page-entry.ts'
import { pages as clusterPages } from '../routes/cluster.ts'
import { pages as schedulePages } from '../routes/schedules.ts'
import { pages as settingsPages } from '../routes/settings.ts'
import { pages as taskPages } from '../routes/tasks.ts'
import type { PageProps } from '../api/session.ts'

const rankOf = ({ group }: PageEntry): number => ['work', 'monitor', 'manage'].indexOf(group)

const pages: readonly PageEntry[] = [clusterPages, taskPages, schedulePages, settingsPages]
  .flat()
  .sort((a, b) => rankOf(a) - rankOf(b) || a.order - b.order)

export const pageNamed = (name: string): PageEntry | undefined =>
  pages.find(({ page }) => page === name)

/** Returns the pages that the navigation shows to this user. */
export function listedPages(props: PageProps): readonly PageEntry[] {
  return pages.filter(({ group, isShown }) => group !== 'hidden' && isShown?.(props) !== false)
}
