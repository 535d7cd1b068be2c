// Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { fixture, settle } from './fixture.js'

async function started(t, options, last = 0) {
  const context = fixture(t)
  const producer = context.client.producer('s/t', options)
  const socket = await context.accept()
  socket.reply('producer', { last })
  socket.sent.length = 0
  return { ...context, producer, socket }
}

const ranges = socket => socket.sent.map(({ sequence, events }) => [sequence, events.length])

test('batches events and continues the stored sequence', async t => {
  const { producer, socket } = await started(t, { id: 'p' }, 7)
  for (let i = 0; i < 1001; i++) {
    producer.publish({ bytes: Uint8Array.of(255) })
  }
  assert.equal(await producer.initialSequence(), 7)
  assert.deepEqual(ranges(socket), [
    [8, 1000],
    [1008, 1]
  ])
  assert.deepEqual(socket.last.events, [{ base64: '/w==' }])
})

test('resends only unacknowledged batches, unchanged', async t => {
  const { producer, socket, accept } = await started(t)
  const event = { text: 'a' }
  for (let i = 0; i < 2; i++) {
    producer.publish(event)
    await settle()
  }
  socket.reply('published', { id: socket.sent[0].id })
  socket.drop()
  event.text = 'b'
  producer.publish(event)
  const closed = producer.close()
  const next = await accept()
  assert.deepEqual(
    next.sent.map(({ sequence, events }) => [sequence, events]),
    [
      [2, [{ text: 'a' }]],
      [3, [{ text: 'b' }]]
    ]
  )
  next.sent.forEach(({ id }) => next.reply('published', { id }))
  await closed
  assert.ok(next.isClosed)
})

test('retries when a gap is reported before the transient failure that caused it', async t => {
  const { producer, socket, until } = await started(t)
  for (const text of ['a', 'b']) {
    producer.publish(text)
    await settle()
  }
  socket.reply('error', { status: 409 })
  socket.reply('error', { status: 429, id: socket.sent[0].id })
  await until(() => socket.sent.length === 4)
  assert.deepEqual(ranges(socket).slice(2), [
    [1, 1],
    [2, 1]
  ])
})

for (const [id, conflicts] of [
  ['named', 1],
  [undefined, 2]
]) {
  test(`${id ?? 'anonymous'} producer fails at conflict ${conflicts} after a reconnect`, async t => {
    const { producer, socket, accept } = await started(t, { id })
    const stored = producer.publish('a')
    socket.drop()
    for (let i = 0; i < conflicts; i++) {
      ;(await accept()).reply('error', { status: 409 })
    }
    await assert.rejects(stored, { status: 409 })
    await assert.rejects(producer.publish('b'), { status: 409 })
  })
}

test('pauses the source at the byte limit and rejects what does not fit', async t => {
  const { producer, socket } = await started(t, { maxMessageBytes: 4096, maxPendingBytes: 4096 })
  const text = 'é'.repeat(1000)
  producer.publishAll([text, text, text, text])
  await settle()
  assert.equal(socket.sent.length, 2)
  await assert.rejects(producer.publish(text), { status: 429 })
  await assert.rejects(producer.publish(text + text), { status: 413 })
  await assert.rejects(producer.publish({ value: 1 }), TypeError)
  socket.reply('published', { id: socket.sent[0].id })
  await settle()
  assert.deepEqual(ranges(socket), [
    [1, 1],
    [2, 1],
    [3, 1]
  ])
})

test('fails the earlier of two producers with the same ID on one client', async t => {
  const { client, producer, socket } = await started(t, { id: 'p' })
  client.producer('s/t', { id: 'p' })
  const stored = producer.publish('a').catch(error => error.status)
  await settle()
  assert.deepEqual(
    socket.sent.map(({ op }) => op),
    ['producer']
  )
  assert.equal(await stored, 409)
})

test('continues after an interrupted batch only if it will replay the same events', async t => {
  const { client, accept } = fixture(t)
  const [replaying, other] = [true, false].map(replay => client.producer('s/t', { id: `${replay}`, replay }))
  const socket = await accept()
  socket.sent.forEach(({ id }) => socket.reply('error', { id, status: 409, last: 5 }))
  assert.equal(await replaying.initialSequence(), 5)
  await assert.rejects(other.initialSequence(), { status: 409 })
})

test('rejects only invalid events, and locates the others', async t => {
  const { client, accept } = fixture(t)
  const producer = client.producer('s/t')
  const invalid = [
    '\ud83d',
    { routingKey: 'k', text: 'a' },
    { text: 1 },
    { base64: '!' },
    { text: 'a', headers: [{}] },
    { tombstone: true }
  ]
  const first = producer.publish('a')
  const rejections = invalid.map(event => assert.rejects(producer.publish(event), TypeError))
  const last = producer.publish('b')
  const socket = await accept()
  socket.reply('producer', { last: 0, format: 'VALUES' })
  socket.sent
    .slice(1)
    .forEach(({ id, sequence }) => socket.reply('published', { id, locations: [{ offset: sequence }] }))
  await Promise.all(rejections)
  assert.deepEqual([await first, await last], [{ offset: 1 }, { offset: 2 }])
})

test('renews a random ID once its batches are acknowledged', async t => {
  const { producer, socket, suspend } = await started(t)
  for (const text of ['a', 'b']) {
    producer.publish(text)
    await settle()
    suspend(6.25)
  }
  assert.equal(socket.sent.length, 1)
  socket.reply('published')
  socket.reply('published')
  suspend(100)
  producer.publish('c')
  await settle()
  assert.deepEqual(ranges(socket), Array(3).fill([1, 1]))
  assert.equal(new Set(socket.sent.map(request => request.producer)).size, 3)
})

test('fails instead of resending under an expired ID', async t => {
  const { producer, socket, suspend, accept, client } = await started(t)
  const rejected = assert.rejects(producer.publish('a'), { status: 410 })
  await settle()
  socket.drop()
  suspend(14)
  assert.deepEqual((await accept()).sent, [])
  await rejected
  assert.throws(() => client.producer('s/t', { id: producer.id }), TypeError)
})

test('resends under a fixed ID after any time', async t => {
  const { producer, socket, suspend, accept } = await started(t, { id: 'p' }, 7)
  producer.publish('a')
  await settle()
  socket.drop()
  suspend(100)
  assert.deepEqual(ranges(await accept()), [[8, 1]])
})

for (const error of [{ status: 404 }, { status: 409, last: 0 }]) {
  test(`starts a new sequence if status ${error.status} shows that the stream was deleted`, async t => {
    const { producer, socket, until } = await started(t, {}, 7)
    const previousId = producer.id
    const stored = producer.publish('a')
    await settle()
    socket.reply('error', error)
    await until(() => socket.last.op === 'producer')
    socket.reply('producer', { last: 0 })
    assert.equal(socket.last.sequence, 1)
    assert.notEqual(socket.last.producer, previousId)
    socket.reply('published')
    await stored
  })
}

test('fails if a deleted stream may have stored a batch', async t => {
  const { producer, socket, accept } = await started(t, {}, 7)
  const stored = producer.publish('a')
  await settle()
  socket.drop()
  ;(await accept()).reply('error', { status: 404 })
  await assert.rejects(stored, { status: 404 })
})

/** Returns a producer whose first batch has been acknowledged, after the given time. */
async function established(t, latency = 0, options = {}) {
  const context = await started(t, options)
  context.producer.publish('a')
  await settle()
  const { id } = context.socket.last
  await context.until(() => Date.now() >= latency)
  context.socket.reply('published', { id })
  return context
}

test('leaves a gateway that answers neither a batch nor a ping', async t => {
  const { producer, socket, until, accept } = await established(t)
  producer.publish('b')
  assert.equal(await until(() => socket.last.op === 'ping'), 1000)
  assert.equal(await until(() => socket.isClosed), 2500)
  const next = await accept()
  assert.deepEqual(ranges(next), [[2, 1]])
  // The link may be slow, so the first batch on a socket has more time.
  assert.ok((await until(() => next.isClosed)) > 20_000)
})

test('stays with a gateway that answers pings while a batch waits', async t => {
  const { producer, socket, until } = await established(t)
  producer.publish('b')
  for (let pings = 1; pings <= 10; pings++) {
    await until(() => socket.sent.filter(({ op }) => op === 'ping').length === pings)
    socket.reply('pong')
  }
  assert.ok(!socket.isClosed)
})

test('waits longer for a gateway whose acknowledgements are slow', async t => {
  const { producer, socket, until } = await established(t, 8000)
  producer.publish('quick')
  await settle()
  socket.reply('published')
  producer.publish('b')
  assert.equal(await until(() => socket.isClosed), 24_000)
})

test('does not ping without unacknowledged batches', async t => {
  const { socket, until } = await established(t)
  assert.equal(await until(() => socket.isClosed), 30_000)
  assert.equal(socket.last.op, 'publish')
})

test('keeps the socket of a named producer whose writer the gateway may have closed', async t => {
  const { producer, socket, until, suspend } = await established(t, 0, { id: 'p' })
  suspend(1)
  producer.publish('b')
  assert.equal(await until(() => socket.isClosed), 30_000)
})
