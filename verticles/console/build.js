// Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository.

// Builds the bundle packaged in the server JAR. The build is reproducible.

import { copyFile, mkdir, readFile, writeFile } from 'node:fs/promises'
import { build } from 'esbuild'

const home = new URL('.', import.meta.url)

export const options = {
  absWorkingDir: new URL('.', import.meta.url).pathname,
  entryPoints: { console: 'src/main.jsx' },
  bundle: true,
  external: ['/v1/client.js'],
  minify: true,
  format: 'esm',
  target: 'es2022',
  jsx: 'automatic',
  jsxImportSource: 'preact',
  legalComments: 'none',
  banner: {
    js: '// Built from verticles/console. Licences: /console/licences.txt',
    css: '/* Built from verticles/console. Licences: /console/licences.txt */'
  }
}

/** Third-party packages in the bundle. */
const BUNDLED_PACKAGES = ['preact', 'uplot']

async function licences() {
  const texts = await Promise.all(
    BUNDLED_PACKAGES.map(async name => {
      const { version, homepage } = JSON.parse(await readFile(new URL(`node_modules/${name}/package.json`, home)))
      const text = await readFile(new URL(`node_modules/${name}/LICENSE`, home), 'utf8')
      return `${name} ${version}${homepage ? `, ${homepage}` : ''}\n\n${text.trim()}\n`
    })
  )
  return ['The Headrace console is licensed under the Apache License, Version 2.0. It contains:\n', ...texts].join(
    '\n----------------------------------------\n\n'
  )
}

export async function buildTo(directory) {
  await mkdir(directory, { recursive: true })
  await build({ ...options, outdir: directory.pathname })
  await copyFile(new URL('src/index.html', home), new URL('index.html', directory))
  await copyFile(new URL('src/icon.svg', home), new URL('icon.svg', directory))
  await writeFile(new URL('licences.txt', directory), await licences())
}

if (process.argv[1] === new URL(import.meta.url).pathname) {
  const target = process.argv[2]
    ? new URL(`file://${process.argv[2]}/`)
    : new URL('../src/main/resources/io/headrace/verticles/gateway/console/', home)
  await buildTo(target)
}
