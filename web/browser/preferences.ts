// The user's preferences: the theme, local time or UTC, saved views, and whether single-key
// shortcuts are on. They are kept in localStorage, so all tabs share them.

import { useEffect, useState } from 'preact/hooks'
import { toStorageKey } from './base-path.ts'
import { showUtc } from '../text/zone.ts'

const names = ['theme', 'zone', 'views', 'shortcuts'] as const
type Name = (typeof names)[number]

const changes = new EventTarget()

/** Returns a preference, or '' if the user has not set it. */
export const preference = (name: Name): string => localStorage.getItem(toStorageKey(name)) ?? ''

export function setPreference(name: Name, value: string): void {
  localStorage.setItem(toStorageKey(name), value)
  apply()
}

function apply(): void {
  document.documentElement.dataset['theme'] = preference('theme')
  showUtc(preference('zone') === 'utc')
  changes.dispatchEvent(new Event('change'))
}

/**
 * Re-renders the component when a preference changes. The returned string changes with the
 * preferences, so it can be used as a dependency of an effect.
 */
export function useAppearance(): string {
  const current = (): string => names.map(preference).join(' ')
  const [appearance, setAppearance] = useState(current)
  useEffect(() => {
    const follow = (): void => setAppearance(current())
    changes.addEventListener('change', follow)
    return () => changes.removeEventListener('change', follow)
  }, [])
  return appearance
}

addEventListener('storage', apply)
apply()
