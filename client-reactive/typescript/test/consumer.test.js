// Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { fixture, settle } from './fixture.js'

/** Starts a consumer whose calls the test completes. */
async function consuming(t, options) {
  const context = fixture(t)
  const calls = []
  const handler = delivery => new Promise((resolve, reject) => calls.push({ delivery, resolve, reject }))
  const consumer = context.client.handle('s/g', handler, options)
  const socket = await context.accept()
  socket.reply('joined')
  return { ...context, calls, consumer, socket }
}

const answers = socket => socket.sent.filter(message => message.delivery).map(({ op, delivery }) => `${op} ${delivery}`)

test('close finishes the calls in progress and starts no others', async t => {
  const { calls, consumer, socket, timers } = await consuming(t)
  socket.reply('event', { delivery: 'a', key: 'a' })
  socket.reply('event', { delivery: 'b', key: 'b' })
  const closed = consumer.close()
  socket.reply('event', { delivery: 'c', key: 'c' })
  calls[0].resolve()
  calls[1].reject(new Error('pool is closed'))
  await closed
  assert.equal(calls.length, 2)
  assert.deepEqual(answers(socket), ['release c', 'ack a', 'release b'])
  assert.equal(socket.last.op, 'unsubscribe')
  assert.equal(timers.size, 0)
})

test('coinciding acknowledgements share a message, but never cover an unfinished call', async t => {
  const { calls, socket } = await consuming(t)
  for (const key of 'abcde') {
    socket.reply('event', { delivery: key, key })
  }
  calls.filter(call => call.delivery.key !== 'c').forEach(call => call.resolve())
  await settle()
  assert.deepEqual(
    socket.sent.filter(message => message.op === 'ack').map(({ delivery, cumulative }) => [delivery, cumulative]),
    [
      ['b', true],
      ['d', undefined],
      ['e', undefined]
    ]
  )
})

test('client stays usable until its consumers have drained', async t => {
  const { calls, client, socket } = await consuming(t)
  socket.reply('event', { delivery: 'a' })
  client.subscribe('s/a')
  const closed = client.close()
  await settle()
  assert.equal(socket.last.op, 'subscribe')
  calls[0].resolve()
  await closed
  assert.ok(socket.isClosed)
})

test('closing consumer does not rejoin', async t => {
  const { consumer, socket, accept } = await consuming(t)
  socket.reply('event', { delivery: 'a' })
  consumer.close()
  socket.drop()
  assert.deepEqual((await accept()).sent, [])
})

test('close rejects if a call never completes', async t => {
  const { consumer, socket, until } = await consuming(t, { drainTimeout: 2 })
  socket.reply('event', { delivery: 'a' })
  const rejected = assert.rejects(consumer.close(), /drainTimeout of 2 seconds/)
  assert.equal(await until(() => socket.isClosed), 2000)
  await rejected
  assert.deepEqual(answers(socket), [])
})

test('paused consumer holds no events and requests none', async t => {
  const { calls, consumer, socket } = await consuming(t, { concurrency: 1 })
  consumer.pause()
  socket.reply('event', { delivery: 'a' })
  assert.equal(socket.last.op, 'release')
  consumer.resume()
  assert.deepEqual(socket.last, { op: 'permit', id: '1', permits: 1 })
  assert.equal(calls.length, 0)
})

test('redelivery waits for the call of the previous connection', async t => {
  const { calls, socket, accept } = await consuming(t)
  socket.reply('event', { delivery: 'a', key: 'k' })
  socket.drop()
  const next = await accept()
  next.reply('joined')
  next.reply('event', { delivery: 'b', key: 'k' })
  assert.equal(calls.length, 1)
  calls[0].resolve()
  await settle()
  calls[1].reject(new Error('no stock'))
  await settle()
  assert.deepEqual(answers(next), ['nack b'])
})

test('handler can extend its time and mark an error as permanent', async t => {
  const { calls, consumer, socket } = await consuming(t)
  socket.reply('event', { delivery: 'a' })
  calls[0].delivery.extendTimeout()
  calls[0].delivery.nack('not JSON', { permanent: true })
  assert.equal(socket.last.permanent, true)
  calls[0].resolve()
  await settle()
  assert.deepEqual(answers(socket), ['extend a', 'nack a'])
  socket.reply('error', { status: 422 })
  await assert.rejects(consumer.completion, { status: 422 })
})

test('group reader releases only the recalled events that it has not yielded', async t => {
  const { client, accept } = fixture(t)
  const reader = client.join('s/g')
  const socket = await accept()
  for (const delivery of ['a', 'b', 'c']) {
    socket.reply('event', { delivery, text: delivery })
  }
  await reader.next()
  socket.reply('recall', { delivery: 'a' })
  socket.reply('recall', { delivery: 'b' })
  assert.deepEqual(answers(socket), ['release b'])
  assert.equal((await reader.next()).value.text, 'c')
})

test('confirms its membership before a call that follows a long silence', async t => {
  const { client, accept, until } = fixture(t)
  const handled = []
  client.handle('s/g', delivery => handled.push(delivery.key))
  const socket = await accept()
  socket.reply('joined')
  const { id } = socket.last
  await until(() => Date.now() >= 10_000)
  assert.equal(socket.sent.filter(({ op }) => op === 'ping').length >= 3, true)
  socket.reply('event', { id, delivery: 'a', key: 'a' })
  assert.deepEqual([handled, socket.last.op], [[], 'ping'])
  socket.reply('pong')
  assert.deepEqual(handled, ['a'])
})

test('charges only the bad event of a batch', async t => {
  const { client, accept } = fixture(t)
  const calls = []
  client.handleBatches('s/g', batch => {
    calls.push(batch.map(delivery => delivery.key).join(''))
    assert.ok(!calls.at(-1).includes('c'))
  })
  const socket = await accept()
  socket.reply('joined')
  for (const key of 'abcd') {
    socket.reply('event', { delivery: key, key })
  }
  await settle()
  assert.deepEqual(calls, ['a', 'bcd', 'b', 'c', 'd'])
  assert.deepEqual(
    socket.sent.filter(({ op }) => op === 'nack').map(({ delivery }) => delivery),
    ['c']
  )
})
