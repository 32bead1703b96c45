// How this browser shows the dashboard: the theme, local time or UTC, saved views, and whether
// single keys are shortcuts. All tabs share them.

import { useEffect, useState } from 'preact/hooks'
import { showUtc } from './zone.ts'

const names = ['theme', 'zone', 'views', 'shortcuts'] as const
type Name = (typeof names)[number]

const changes = new EventTarget()

/** Empty until the user chooses. */
export const preference = (name: Name): string => localStorage.getItem(`schedd-${name}`) ?? ''

export function prefer(name: Name, value: string): void {
  localStorage.setItem(`schedd-${name}`, value)
  apply()
}

function apply(): void {
  document.documentElement.dataset['theme'] = preference('theme')
  showUtc(preference('zone') === 'utc')
  changes.dispatchEvent(new Event('change'))
}

/** Renders again when a preference changes; returns a text that differs with them. */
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
