// Line icons on a grid of 24 by 24. They accompany words, so screen readers skip them.

import { type ComponentChildren, h } from 'preact'

const circle = 'M3 12a9 9 0 1 0 18 0a9 9 0 1 0-18 0'

const paths = {
  overview: 'M4 4h7v9H4zM15 4h5v5h-5zM15 13h5v7h-5zM4 17h7v3H4z',
  jobs: 'M3 8h18v12H3zM9 8V4h6v4M3 13h18',
  tasks: 'M4 6l1.5 1.5L8 5M4 12l1.5 1.5L8 11M4.5 18h2M12 6h8M12 12h8M12 18h8',
  schedules: 'M4 6h16v14H4zM4 10h16M8 3v4M16 3v4',
  forecast: 'M4 20h16M6 16v-3M10 16V6M14 16v-7M18 16v-4',
  history: `${circle}M12 7v5l3 2`,
  queues: 'M12 4l9 4-9 4-9-4zM3 12l9 4 9-4M3 16l9 4 9-4',
  failures: `${circle}M9 9l6 6M15 9l-6 6`,
  receivers: `${circle}M3 12h18M12 3c-5 5-5 13 0 18M12 3c5 5 5 13 0 18`,
  workers: 'M7 7h10v10H7zM10 3v4M14 3v4M10 17v4M14 17v4M3 10h4M3 14h4M17 10h4M17 14h4',
  operations: 'M20 12a8 8 0 1 1-3-6.2M18 2v4.5h-4.5',
  events: 'M3 12h4l3-7 4 14 3-7h4',
  alerts: 'M6 17v-6a6 6 0 0 1 12 0v6M4 17h16M10 20.5h4',
  cluster: 'M4 4h16v6H4zM4 14h16v6H4zM8 7h.01M8 17h.01',
  settings: 'M4 7h9M17 7h3M13 4v6h4V4zM4 17h3M11 17h9M7 14v6h4v-6z',
  search: 'M4 10.5a6.5 6.5 0 1 0 13 0a6.5 6.5 0 1 0-13 0M15.5 15.5L20 20',
  menu: 'M4 7h16M4 12h16M4 17h16',
  back: 'M14 6l-6 6 6 6',
  down: 'M6 9l6 6 6-6',
  close: 'M6 6l12 12M18 6L6 18',
  star: 'M12 3.5l2.6 5.6 6 .7-4.5 4.2 1.2 6-5.3-3-5.3 3 1.2-6L3.4 9.8l6-.7z',
  keyboard: 'M3 6h18v12H3zM7 10h.01M12 10h.01M17 10h.01M8 14h8',
  plus: 'M12 5v14M5 12h14',
  copy: 'M9 9h11v11H9zM5 15H4V4h11v1',
  check: `${circle}M8 12.5l3 3 5-6`,
  info: `${circle}M12 11v5M12 8h.01`,
  alert: 'M12 4l9.5 16h-19zM12 10v4M12 17h.01',
} as const

export type IconName = keyof typeof paths

export function icon(name: IconName): ComponentChildren {
  const look = { class: 'icon', viewBox: '0 0 24 24', 'aria-hidden': true }
  return h('svg', look, h('path', { d: paths[name] }))
}
