// Bundles the in-memory node of `@schedd/testing` and the packages that it uses into one file. As
// ordinary dependencies, those packages would install native modules.
// build-libraries.ts builds the rest of the package.

import { globSync, readFileSync } from 'node:fs'
import { dirname, join, relative } from 'node:path'
import { build, type Metafile, type Plugin } from 'esbuild'
import { testingLibrary } from './build-libraries.ts'
import { commonJsFolder } from './npm-exports.ts'
import { copy, dist, write } from './package-files.ts'
import { root } from './steps.ts'

const folder = 'testkit'
const bundle = 'node-bundle.cjs'
const thread = 'node/node-thread-main'

/** These packages are replaced by stubs, because a test cluster has no disk, brokers or backups. */
const leftOut =
  /^(level|age-encryption|aws-msk.*|ioredis|rabbitmq-client|(@aws-sdk|@nats-io|@platformatic)\/.*)$/

export async function writeTestNode(): Promise<string> {
  const { outputFiles, metafile } = await build({
    absWorkingDir: root,
    entryPoints: [join(folder, `${thread}.ts`)],
    bundle: true,
    format: 'cjs',
    platform: 'node',
    target: 'node26',
    write: false,
    metafile: true,
    logLevel: 'error',
    minifyWhitespace: true,
    lineLimit: 200,
    // msgpackr's entry point for Node.js would look for its native addon.
    alias: { msgpackr: './node_modules/msgpackr/index.js' },
    plugins: [withoutUnused, withOwnPaths],
  })
  const code = outputFiles[0]?.text ?? ''
  const notices = collectNotices(metafile)
  for (const home of [dist, join(dist, testingLibrary.folder, 'dist')]) {
    write(join(home, folder, bundle), code)
    copy(join(root, 'node_modules/grpc-health-check/proto/health'), join(home, folder, 'health'))
    write(join(home, folder, 'THIRD-PARTY-NOTICES.txt'), notices)
    write(join(home, folder, `${thread}.js`), `import '../${bundle}'\n`)
    const fromCommonJs = `require('../../../${folder}/${bundle}')\n`
    write(join(home, commonJsFolder, folder, `${thread}.js`), fromCommonJs)
  }
  return `${(code.length / 1e6).toFixed(1)} MB`
}

const withoutUnused: Plugin = {
  name: 'without unused packages',
  setup(builder) {
    builder.onResolve({ filter: leftOut }, ({ path }) => ({ path, namespace: 'left-out' }))
    builder.onLoad({ filter: /./, namespace: 'left-out' }, () => ({ contents: 'exports.x = 0' }))
  },
}

/**
 * Rewrites paths so that our bundled modules still find their data files in dist/, and the gRPC
 * health service finds its .proto file next to the bundle.
 */
const withOwnPaths: Plugin = {
  name: 'with own paths',
  setup(builder) {
    builder.onLoad({ filter: /\.ts$/ }, ({ path }) => {
      const place = JSON.stringify(relative(join(root, folder), path))
      const file = `require('node:path').join(__dirname, ${place})`
      const contents = readFileSync(path, 'utf8')
        .replaceAll('import.meta.url', `require('node:url').pathToFileURL(${file}).href`)
        .replaceAll('import.meta.dirname', `require('node:path').dirname(${file})`)
      return { contents, loader: 'ts' }
    })
    builder.onLoad({ filter: /grpc-health-check.*health\.js$/ }, ({ path }) => ({
      contents: readFileSync(path, 'utf8').replace('/../../proto`', '`'),
    }))
  },
}

/** Collects the licences of the bundled packages, which must be distributed with their code. */
function collectNotices({ inputs }: Metafile): string {
  const homes = Object.keys(inputs).map(
    (file) => /^.*node_modules\/(@[^/]+\/)?[^/]+/.exec(file)?.[0],
  )
  const notices = [...new Set(homes)]
    .filter((home) => home !== undefined)
    .sort()
    .map(readNotice)
  return `${bundle} contains these packages.\n\n${notices.join('\n\n')}\n`
}

function readNotice(home: string): string {
  const manifest = join(root, home, 'package.json')
  const { name, version, license } = JSON.parse(readFileSync(manifest, 'utf8')) as Record<
    string,
    string
  >
  const files = globSync('{LICENSE,LICENCE,license,NOTICE}*', { cwd: dirname(manifest) }).sort()
  const texts = files.map((file) => readFileSync(join(root, home, file), 'utf8').trim())
  return [`---- ${name} ${version} (${license})`, ...texts].join('\n\n')
}
