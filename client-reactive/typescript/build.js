// Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository.

// Builds the module that the gateway serves at /v1/client.js. The build is reproducible.

import { fileURLToPath } from 'node:url'
import { build } from 'esbuild'

await build({
  absWorkingDir: fileURLToPath(new URL('.', import.meta.url)),
  entryPoints: { client: 'src/index.ts' },
  outdir: process.argv[2] ?? '../../verticles/src/main/resources/io/headrace/verticles/gateway/client',
  bundle: true,
  minify: true,
  format: 'esm',
  target: 'es2022',
  banner: { js: '// Built from client-reactive/typescript. Licensed under the Apache License, Version 2.0.' }
})
