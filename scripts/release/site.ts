// Builds the site: the manual and the book for contributors with VitePress, and the clients'
// references with TypeDoc and pdoc.

import { globSync, readFileSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { writeJson } from '../build-libraries.ts'
import { copy, dist, step, version, write } from '../package-files.ts'
import { publicUrl } from '../public-url.ts'
import { root, type Step } from '../steps.ts'
import {
  buildSidebar,
  convertPage,
  findSitePath,
  includePrograms,
  markUnsearched,
  renamedPages,
} from './site-pages.ts'
import { runNodeTool, runPython, toolsFolder } from './tools.ts'

export const siteFolder: string = join(dist, 'site')

/** The converted pages import Vue, so they must be inside the folder of the tools. */
const staging = join(toolsFolder, 'dist')

/** `base` is the path under which a web server will offer the site, such as `/schedd/`. */
export function siteSteps(base: string): Step[] {
  const again = 'npm run site'
  return [
    step('site: the manual', () => buildManual(base), again),
    step('site: the reference for TypeScript', buildTypeScriptReference, again),
    step('site: the reference for Python', buildPythonReference, again),
  ]
}

async function buildManual(base: string): Promise<string> {
  const read = (path: string): string => readFileSync(join(root, path), 'utf8')
  rmSync(staging, { recursive: true, force: true })
  for (const path of globSync(['docs/**', ...Object.keys(renamedPages)], { cwd: root })) {
    const place = findSitePath(path)
    if (place === undefined) continue
    if (path.endsWith('.md')) {
      const page = convertPage(path, includePrograms(read(path), read))
      write(join(staging, place), markUnsearched(place, page))
    } else copy(join(root, path), join(staging, place))
  }
  const readSidebar = (index: string): unknown => buildSidebar(index, read(index))
  const sidebar = {
    '/': readSidebar('docs/README.md'),
    '/internals/': readSidebar('docs/internals/README.md'),
  }
  const settings = { base: join('/', base, '/'), outDir: siteFolder, publicUrl, sidebar, version }
  writeJson(join(staging, 'settings.json'), settings)
  await runNodeTool('vitepress', ['build', toolsFolder])
  return `${globSync('**/*.md', { cwd: staging }).length} pages`
}

/** The folders are not named api/, which some web servers would confuse with the page api.html. */
const referenceFolder = (language: string): string => join(siteFolder, 'clients', language)

async function buildTypeScriptReference(): Promise<string> {
  const options = join(toolsFolder, 'typedoc.json')
  await runNodeTool('typedoc', ['--options', options, '--out', referenceFolder('typescript')])
  return ''
}

async function buildPythonReference(): Promise<string> {
  await runPython([join(toolsFolder, 'python_reference.py'), referenceFolder('python')])
  return ''
}
