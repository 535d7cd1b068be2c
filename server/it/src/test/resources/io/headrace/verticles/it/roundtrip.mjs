// Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository.

// Uses the client that the gateway serves. The process must exit without closing the client.

import assert from 'node:assert/strict'

const [url, scope] = process.argv.slice(2)
const source = await (await fetch(new URL('/v1/client.js', url))).text()
const { HeadraceClient, bytesOf } = await import(`data:text/javascript,${encodeURIComponent(source)}`)
const client = new HeadraceClient(url)
const stream = `${scope}/plain`
const texts = Array.from({ length: 2500 }, (_, i) => String(i))

async function take(events, count) {
  const taken = []
  for await (const event of events) {
    if (taken.push(event) === count) {
      return taken
    }
  }
}

const first = client.producer(stream, { id: 'importer' })
await first.publishAll(texts.map(text => ({ key: 'k', text })))
await first.close()
const second = client.producer(stream, { id: 'importer' })
assert.equal(await second.initialSequence(), texts.length)
await second.publish({ key: 'k', bytes: Uint8Array.of(0, 255) })
await second.close()

const events = client.subscribe(stream, { from: 'earliest' })
assert.deepEqual(
  (await take(events, texts.length)).map(event => event.text),
  texts
)
for (const from of [events.position, 'last:1']) {
  assert.deepEqual((await take(client.subscribe(stream, { from }), 1)).map(bytesOf), [Uint8Array.of(0, 255)])
}

for await (const delivery of client.join(`${scope}/workers`, { streams: [stream] })) {
  if (delivery.attempt > 1) {
    assert.equal(delivery.text, '3')
    break
  } else if (delivery.text === '3') {
    delivery.nack(new Error('try again'))
  } else {
    delivery.ack()
  }
}

// Three consumers in turn, whose handlers fail now and then, apply each event once and in order.
const applied = []
for (const count of [50, 100, 150]) {
  const apply = async ({ text, attempt }) => {
    if (text.endsWith('25') && attempt === 1) {
      throw new Error('try again')
    }
    if (applied.push(text) === count) {
      consumer.close()
    }
  }
  const consumer = client.handle(`${scope}/handlers`, apply, { streams: [stream] })
  await consumer.completion
}
assert.deepEqual(applied, texts.slice(0, 150))

await assert.rejects(client.subscribe(`${scope}/missing`).next(), { status: 404 })

const api = (method, path, body) =>
  fetch(new URL(`/v1/scopes/${scope}/${path}`, url), {
    method,
    headers: { 'Content-Type': 'application/json' },
    body: JSON.stringify(body)
  })
await api('PUT', 'settings', { createOnAppend: { scalingPolicy: { type: 'FIXED_NUM_SEGMENTS', minSegments: 1 } } })
const order = `${scope}/order-1`
const position = await client.append(order, ['placed', 'paid'], { expected: 'new' })
await assert.rejects(client.append(order, ['placed'], { expected: 'new' }), { status: 409, position })
const history = client.subscribe(order, { from: 'earliest' })
await take(history, 2)
await client.append(order, ['shipped'], { expected: history.position })

const device = client.producer(`${scope}/device-1`)
await device.publish('before')
await api('PUT', 'streams/device-1/state', { streamState: 'SEALED' })
await api('DELETE', 'streams/device-1')
assert.equal((await device.publish('after')).offset, 0)
await device.close()
console.log('passed')
