// Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { fixture } from './fixture.js'

test('reuses the socket for the next append, and reports the position of a conflict', async t => {
  const { client, accept, until } = fixture(t)
  const first = client.append('s/t', ['a', 'b'], { expected: 'new' })
  const socket = await accept()
  socket.reply('published', { position: 'p1' })
  const second = client.append('s/t', ['c'], { expected: await first })
  assert.equal(socket.last.expected, 'p1')
  socket.reply('error', { status: 409, position: 'p2' })
  await assert.rejects(second, { status: 409, position: 'p2' })
  await until(() => socket.isClosed)
})

test('does not repeat an append whose response was lost', async t => {
  const { client, accept, until, timers } = fixture(t)
  const stored = client.append('s/t', ['a'], { expected: 'new' })
  ;(await accept()).drop()
  await assert.rejects(stored, { status: 0 })
  await until(() => timers.size === 0)
})

test('rejects an invalid append without connecting', async t => {
  const { client } = fixture(t)
  await assert.rejects(client.append('s/t', ['a'], {}), TypeError)
  await assert.rejects(client.append('s/t', [], { expected: 'new' }), RangeError)
  await assert.rejects(client.append('s/t', ['a'.repeat(1 << 20)], { expected: 'new' }), { status: 413 })
})
