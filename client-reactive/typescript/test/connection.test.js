// Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { HeadraceClient } from '../dist/index.js'
import { fixture } from './fixture.js'

test('alternates between gateways and backs off until a heartbeat arrives', async t => {
  const { client, accept } = fixture(t)
  client.subscribe('s/t')
  const sockets = []
  for (const code of [1001, 1011, 1013, 1012, 1006]) {
    const socket = await accept()
    sockets.push(socket)
    if (code === 1012) {
      socket.reply('heartbeat', { id: '' })
    }
    socket.drop(code)
  }
  assert.deepEqual(
    sockets.map(socket => socket.createdAt),
    [0, 250, 750, 1750, 2000]
  )
  assert.equal(sockets[1].url, 'wss://b/base/v1/socket?heartbeat=10')
  assert.equal(sockets[2].url, 'wss://a/v1/socket?heartbeat=10')
})

for (const [code, status] of [
  [1002, 400],
  [1003, 400],
  [1007, 400],
  [1008, 403],
  [1009, 413],
  [4401, 401]
]) {
  test(`fails on close code ${code} and leaves no timer`, async t => {
    const { client, accept, timers } = fixture(t, { token: 'fixed' })
    const events = client.subscribe('s/t')
    const socket = await accept()
    socket.drop(code)
    await assert.rejects(events.next(), { status })
    assert.equal(timers.size, 0)
  })
}

test('replaces a socket when its heartbeats stop', async t => {
  const { client, accept, until } = fixture(t)
  client.subscribe('s/t')
  const socket = await accept()
  await until(() => Date.now() >= 20_000)
  socket.reply('heartbeat', { id: '' })
  assert.equal(await until(() => socket.isClosed), 50_000)
  assert.equal((await accept()).last.op, 'subscribe')
})

test('authenticates first and renews on the same socket despite a failing token function', async t => {
  let calls = 0
  const { client, accept, until } = fixture(t, {
    token: () => (++calls === 2 ? Promise.reject(new Error()) : `t${calls}`)
  })
  client.subscribe('s/t')
  const socket = await accept()
  assert.deepEqual(
    socket.sent.map(message => message.token),
    ['t1']
  )
  socket.reply('authenticated', { expires: 8000 })
  assert.equal(await until(() => socket.last.token === 't3'), 4250)
  socket.reply('authenticated')
  assert.deepEqual(
    socket.sent.map(message => message.op),
    ['authenticate', 'subscribe', 'authenticate']
  )
  socket.drop(4401)
  assert.equal((await accept()).last.token, 't4')
})

test('keeps asking for tokens while they are rejected', async t => {
  const { client, accept } = fixture(t, { token: () => 'bad' })
  client.subscribe('s/t')
  for (let i = 0; i < 10; i++) {
    ;(await accept()).reply('error', { status: 401 })
  }
  const socket = await accept()
  socket.reply('authenticated')
  assert.equal(socket.last.op, 'subscribe')
})

test('waits for an announced large message', async t => {
  const { client, accept, until } = fixture(t)
  client.subscribe('s/t')
  const socket = await accept()
  socket.reply('heartbeat', { id: '', nextSize: 900_000 })
  assert.equal(await until(() => socket.isClosed), 250_000)
})

test('retries an unavailable stream before trying another gateway', async t => {
  const { client, accept, until } = fixture(t)
  client.subscribe('s/t')
  const socket = await accept()
  for (let i = 1; i <= 4; i++) {
    await until(() => socket.sent.length === i)
    socket.reply('error', { status: 503 })
    // The response to a permit that crossed the error.
    socket.reply('error', { status: 400 })
  }
  assert.ok(socket.isClosed)
  assert.equal((await accept()).last.op, 'subscribe')
})

test('closing during an outage ends readers and rejects pending events', async t => {
  const { client, accept, timers } = fixture(t)
  const next = client.subscribe('s/t').next()
  const stored = client.producer('s/t').publish('a')
  const socket = await accept()
  socket.drop()
  client.close()
  await assert.rejects(stored, /client was closed/)
  assert.ok((await next).done)
  assert.equal(timers.size, 0)
})

test('rejects a URL with credentials', () => {
  assert.throws(() => new HeadraceClient('https://user:password@a', { WebSocket: class {} }), /credentials/)
})
