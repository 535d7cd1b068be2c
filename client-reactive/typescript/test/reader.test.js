// Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { fixture, settle } from './fixture.js'

const event = (segment, offset) => ({ text: 'x', segment, offset, size: 10 })

async function subscribed(t, options) {
  const context = fixture(t)
  const events = context.client.subscribe('s/t', options)
  const socket = await context.accept()
  socket.reply('subscribed', { position: 'position:2.0.0.c' })
  return { ...context, events, socket }
}

test('resumes at the original tail if no event has arrived', async t => {
  const { socket, accept } = await subscribed(t)
  socket.drop()
  assert.equal((await accept()).last.from, 'position:2.0.0.c')
})

test('resumes after the last yielded event and ignores the previous socket', async t => {
  const { events, socket, accept } = await subscribed(t)
  socket.reply('events', { events: [event(1, 0), event(1, 10)] })
  socket.reply('position', { position: 'position:2._._.c' })
  await events.next()
  socket.drop()
  const next = await accept()
  assert.equal(next.last.from, 'position:2.0.a.c')
  socket.reply('events', { events: [event(1, 20)] })
  next.reply('events', { events: [event(1, 10)] })
  next.reply('ended')
  assert.equal((await events.next()).value.offset, 10)
  assert.ok((await events.next()).done)
})

test('tracks the segments of later epochs and rejects unknown ones', async t => {
  const { events, socket } = await subscribed(t)
  socket.reply('position', { position: 'position:2._.1z141z6-0.0.d' })
  socket.reply('events', { events: [event(2 ** 32 + 3, 30), event(7, 0)] })
  await events.next()
  assert.equal(events.position, 'position:2._.1z141z6-0.14.d')
  await assert.rejects(events.next(), /segment 7/)
})

test('grants permits only for events that were taken', async t => {
  const { events, socket } = await subscribed(t, { prefetch: 4 })
  socket.reply('events', { events: [0, 10, 20, 30].map(offset => event(0, offset)) })
  await events.next()
  assert.deepEqual(
    socket.sent.map(message => message.permits),
    [4]
  )
  await events.next()
  assert.deepEqual(
    socket.sent.map(message => message.permits),
    [4, 2]
  )
})

test('reports catching up and failure after the earlier events', async t => {
  const onCaughtUp = t.mock.fn()
  const { events, socket } = await subscribed(t, { onCaughtUp })
  socket.reply('events', { events: [event(0, 0)] })
  socket.reply('caughtUp', { position: 'position:2.a.0.c' })
  socket.reply('error', { status: 410 })
  await events.next()
  await settle()
  assert.equal(onCaughtUp.mock.callCount(), 0)
  await assert.rejects(events.next(), { status: 410 })
  assert.equal(onCaughtUp.mock.callCount(), 1)
})

test('aborting ends a waiting iteration and closes the idle socket', async t => {
  const controller = new AbortController()
  const { events, socket } = await subscribed(t, { signal: controller.signal })
  const next = events.next()
  controller.abort()
  assert.ok((await next).done)
  assert.equal(socket.last.op, 'unsubscribe')
  assert.ok(socket.isClosed)
})

test('group reader answers once, survives stale answers and rejoins under its name', async t => {
  const { client, accept } = fixture(t)
  const reader = client.join('s/g')
  const socket = await accept()
  for (const delivery of ['a', 'b', 'c']) {
    socket.reply('event', { delivery })
  }
  const { value: first } = await reader.next()
  first.nack('no stock')
  first.ack()
  assert.deepEqual(socket.last, { op: 'nack', id: '1', delivery: 'a', error: 'no stock' })
  socket.reply('error', { status: 400, field: 'delivery' })
  const { value: second } = await reader.next()
  socket.drop()
  const next = await accept()
  second.ack()
  assert.deepEqual(next.sent, [{ ...socket.sent[0], id: '2' }])
  next.reply('event', { delivery: 'd' })
  next.reply('error', { status: 409 })
  await assert.rejects(reader.next(), { status: 409 })
})

test('charges only the delivery at which a loop throws', async t => {
  const { client, accept } = fixture(t)
  const deliveries = client.join('s/g')
  const socket = await accept()
  socket.reply('event', {
    delivery: 'a',
    text: '{"n":1}',
    headers: [
      { name: 'h', text: '1' },
      { name: 'h', text: '2' }
    ]
  })
  socket.reply('event', { delivery: 'b', text: 'oops' })
  socket.reply('event', { delivery: 'c', text: '{}' })
  await assert.rejects(async () => {
    for await (const delivery of deliveries) {
      assert.deepEqual([delivery.json(), delivery.header('h'), delivery.header('x')], [{ n: 1 }, '2', undefined])
      delivery.ack()
    }
  }, SyntaxError)
  assert.deepEqual(
    socket.sent.slice(1, -1).map(({ op, delivery }) => `${op} ${delivery}`),
    ['ack a', 'nack b', 'release c']
  )
})
