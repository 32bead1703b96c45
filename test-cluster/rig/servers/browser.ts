// Starts a headless browser for tests: the installed Chromium, or else one from Debian's packages.

import { type Browser, chromium } from 'playwright-core'
import { debianPackages, type Program } from './debian-packages.ts'
import { findInstalled } from './installed.ts'

const names = ['chromium-headless-shell', 'chromium', 'chromium-browser', 'google-chrome']

/** Rejects with `MissingTool` if no browser is available. The caller must close the browser. */
export async function startBrowser(): Promise<Browser> {
  const { path, env } = await findBrowser()
  return await chromium.launch({
    executablePath: path,
    env: { ...process.env, ...env },
    args: [
      // Keep the browser from contacting other machines.
      ...['--disable-background-networking', '--disable-component-update', '--disable-sync'],
      // An emulated graphics card is slower than drawing without one.
      ...['--disable-gpu', '--disable-software-rasterizer'],
    ],
  })
}

async function findBrowser(): Promise<Program> {
  for (const name of names) {
    const path = findInstalled(name, { versionMin: '130.0' })
    if (path !== undefined) return { path, env: {} }
  }
  const { root, libraries } = await debianPackages(['chromium-headless-shell'])
  const folders = libraries.flatMap((folder) => [folder, `${folder}/pulseaudio`])
  const path = `${root}/usr/lib/chromium/chromium-headless-shell`
  return { path, env: { LD_LIBRARY_PATH: folders.join(':') } }
}
