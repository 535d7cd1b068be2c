// Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository.

// Serves the console from source and proxies all other requests: npm run dev [http://127.0.0.1:10081]

import { mkdtemp, readFile } from 'node:fs/promises'
import { createServer, request } from 'node:http'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { buildTo } from './build.js'

const PORT = Number(process.env.PORT ?? 8081)
const TYPES = { html: 'text/html', js: 'text/javascript', css: 'text/css', svg: 'image/svg+xml', txt: 'text/plain' }

const server = new URL(process.argv[2] ?? 'http://127.0.0.1:10081')
const built = pathToFileURL(`${await mkdtemp(join(tmpdir(), 'console-'))}/`)

/** Rewrites Host and Origin because the server rejects cross-origin requests. */
const forward = ({ url, method, headers }) =>
  request(new URL(url, server), { method, headers: { ...headers, host: server.host, origin: server.origin } })

async function handle(incoming, response) {
  const name = incoming.url === '/' ? 'index.html' : incoming.url.match(/^\/console\/([a-z]+\.[a-z]+)$/)?.[1]
  if (name) {
    if (name === 'index.html') {
      await buildTo(built)
    }
    response.setHeader('Content-Type', TYPES[name.split('.')[1]])
    response.end(await readFile(new URL(name, built)))
    return
  }
  const call = forward(incoming)
  call.on('response', from => {
    response.writeHead(from.statusCode, from.headers)
    from.pipe(response)
  })
  call.on('error', error => response.writeHead(502).end(String(error)))
  incoming.pipe(call)
}

createServer((incoming, response) =>
  handle(incoming, response).catch(error => response.writeHead(500).end(String(error)))
)
  .on('upgrade', (incoming, socket) => {
    const call = forward(incoming)
    call.on('upgrade', (from, other, head) => {
      const lines = Object.entries(from.headers).map(([name, value]) => `${name}: ${value}`)
      socket.write(['HTTP/1.1 101 Switching Protocols', ...lines, '', ''].join('\r\n'))
      socket.write(head)
      other.pipe(socket).pipe(other)
      other.on('error', () => socket.destroy())
      socket.on('error', () => other.destroy())
    })
    call.on('error', () => socket.destroy())
    call.end()
  })
  .listen(PORT, '127.0.0.1', () => console.log(`http://127.0.0.1:${PORT}/ proxying to ${server}`))
