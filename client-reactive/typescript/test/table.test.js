// Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { fixture, settle } from './fixture.js'

const put = (key, offset) => ({ key, text: String(offset), version: `0:${offset}` })
const next = async watch =>
  Object.fromEntries([...(await watch.next()).value].map(([key, entry]) => [key, entry.json()]))
const SNAPSHOT = { snapshotStart: true, snapshotEnd: true }

test('yields an empty table, and merges changes while the loop is busy', async t => {
  const { client, accept } = fixture(t)
  const watch = client.watch('s/t', { prefix: 'a' })
  const socket = await accept()
  assert.equal(socket.last.prefix, 'a')
  socket.reply('changes', { ...SNAPSHOT, changes: [] })
  const { value } = await watch.next()
  socket.reply('changes', { changes: Array.from({ length: 3000 }, (_, i) => put('a', i)) })
  socket.reply('changes', { changes: [put('ab', 1), { key: 'ab', removed: true, version: '0:2' }] })
  assert.equal(value.size, 0)
  assert.equal(socket.last.op, 'permit')
  assert.deepEqual(await next(watch), { a: 2999 })
  assert.deepEqual(watch.changed, ['a'])
})

test('resumes at its position and never shows a partial snapshot', async t => {
  const { client, accept } = fixture(t)
  const watch = client.watch('s/t')
  let socket = await accept()
  socket.reply('changes', { ...SNAPSHOT, changes: [put('a', 1), put('b', 2)], position: 'p' })
  socket.drop()
  socket = await accept()
  assert.equal(socket.last.position, 'p')
  assert.deepEqual(await next(watch), { a: 1, b: 2 })

  const after = next(watch)
  socket.reply('changes', { snapshotStart: true, changes: [put('c', 3)] })
  await settle()
  socket.drop()
  socket = await accept()
  assert.equal(socket.last.position, undefined)
  socket.reply('changes', { ...SNAPSHOT, changes: [put('b', 2), put('d', 5)] })
  assert.deepEqual(await after, { b: 2, d: 5 })
  assert.deepEqual(watch.changed, ['a', 'd'])

  socket.reply('error', { status: 404, detail: 'recreated' })
  await assert.rejects(watch.next(), { status: 404 })
})

test('renews a rejected token, and repeats only reads on another gateway', async t => {
  let tokens = 0
  const table = fixture(t, { token: () => `t${++tokens}` }).client.table('s/t')
  const statuses = [401, 503, 200, 503]
  const requests = []
  t.mock.method(globalThis, 'fetch', async (url, { method, headers }) => {
    requests.push(`${method} ${new URL(url).host} ${headers.Authorization}`)
    return new Response('1', { status: statuses.shift(), headers: { ETag: 'W/"0:7"' } })
  })
  assert.deepEqual({ ...(await table.get('k')) }, { key: 'k', text: '1', version: '0:7' })
  await assert.rejects(table.put('k', '2'), { status: 503 })
  assert.deepEqual(requests, ['GET a Bearer t1', 'GET a Bearer t2', 'GET b Bearer t2', 'PUT b Bearer t2'])
})

test('numbers updates, and gives concurrent ones different writers', async t => {
  const { client } = fixture(t)
  const queries = []
  t.mock.method(globalThis, 'fetch', async url => {
    queries.push(Object.fromEntries(new URL(url).searchParams))
    return new Response(null, { status: 204 })
  })
  await Promise.all([client.table('s/t').put('a', '1'), client.table('s/t').remove('b')])
  await client.table('s/t').put('c', '1')
  assert.deepEqual(
    queries.map(query => query.sequence),
    ['1', '2', '3']
  )
  assert.notEqual(queries[0].writer, queries[1].writer)
  assert.equal(new Set(queries.map(query => query.writer)).size, 2)
})

test('omits the number of an update for a gateway of version 0.4.0', async t => {
  const table = fixture(t).client.table('s/t')
  const fetch = t.mock.method(globalThis, 'fetch', async url =>
    new URL(url).searchParams.has('writer')
      ? Response.json({ detail: 'writer is not a known query parameter; expected one of key' }, { status: 400 })
      : new Response(null, { status: 204, headers: { ETag: '"0:7"' } })
  )
  assert.equal(await table.put('k', '1'), '0:7')
  assert.equal(fetch.mock.callCount(), 2)
})

test('rejects conditions that would not be applied', async t => {
  const table = fixture(t).client.table('s/t')
  await assert.rejects(table.put('k', 'v', { version: '0:1' }), TypeError)
  await assert.rejects(table.put('k', 'v', { ifVersion: undefined }), TypeError)
  await assert.rejects(table.remove('k', { ifAbsent: true }), TypeError)
})
