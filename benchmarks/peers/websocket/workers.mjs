// Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository.

// The measurements of benchmarks/run workers. Each system provides `fill`, which stores events with the given keys, and `work`, which
// starts a worker and returns a function that stops it. A handler receives an event's key and its index in the stream.

import { setTimeout as sleep } from 'node:timers/promises'
import { writeFileSync } from 'node:fs'
import { AckPolicy, connect } from 'nats'
import WebSocket from 'ws'
import { compare } from './comparison.mjs'
import { launch, request, startHeadrace } from './servers.mjs'

const [work, rounds, home, baseline] = process.argv.slice(2)
const data = `${work}/data`
const BATCH = 1_000
const WORKERS = 8
const JOB_MILLIS = 200
const NO_OP_EVENTS = 200_000

/** The default of the JavaScript client, which the other workers use as their batch size. */
const CONCURRENCY = 64

const events = (count, keys) => Array.from({ length: count }, (_, i) => ({ key: `k${i % keys}`, text: String(i) }))

async function fillHeadrace(server, name, minSegments, all) {
  const scalingPolicy = { type: 'FIXED_NUM_SEGMENTS', minSegments }
  await server.post('scopes/bench/streams', { streamName: name, scalingPolicy, format: 'RECORDS' })
  const socket = await server.connect()
  const stream = `bench/${name}`
  await request(socket, JSON.stringify({ op: 'join', id: 'g', group: stream, streams: [stream] }), 'joined')
  await request(socket, JSON.stringify({ op: 'unsubscribe', id: 'g' }), 'ended')
  for (let i = 0; i < all.length; i += BATCH) {
    const message = { op: 'publish', id: 'p', stream, events: all.slice(i, i + BATCH) }
    await request(socket, JSON.stringify(message), 'published')
  }
  socket.close()
}

let clients = 0

async function startWithJavaScript(distribution) {
  const server = await startHeadrace(distribution, data)
  const { origin } = new URL(server.health)
  const library = `${work}/client-${clients++}.mjs`
  writeFileSync(library, await (await fetch(`${origin}/v1/client.js`)).text())
  const { HeadraceClient } = await import(library)
  return {
    child: server.child,
    fill: (...args) => fillHeadrace(server, ...args),
    work(name, concurrency, handler) {
      const client = new HeadraceClient(origin, { WebSocket })
      client.handle(`bench/${name}`, ({ key, text }) => handler(key, Number(text)), { concurrency })
      return () => client.close()
    }
  }
}

async function startWithHttp() {
  const server = await startHeadrace(home, data)
  async function post(name, action, body) {
    const url = new URL(`/v1/scopes/bench/readergroups/${name}/${action}`, server.health)
    const response = await fetch(url, { method: 'POST', body: JSON.stringify(body) })
    if (!response.ok) throw new Error(await response.text())
    return response.json()
  }
  return {
    child: server.child,
    fill: (...args) => fillHeadrace(server, ...args),
    work(name, max, handler) {
      let isStopping = false
      async function run() {
        while (!isStopping) {
          const { events } = await post(name, 'fetch', { max, wait: 1 })
          const results = await Promise.allSettled(events.map(({ key, text }) => handler(key, Number(text))))
          for (const [action, status] of Object.entries({ ack: 'fulfilled', nack: 'rejected' })) {
            const deliveries = events.filter((_, i) => results[i].status === status).map(event => event.delivery)
            if (deliveries.length > 0) await post(name, action, { deliveries })
          }
        }
      }
      const running = run()
      return () => ((isStopping = true), running)
    }
  }
}

async function startNats() {
  const options = ['-a', '127.0.0.1', '-p', '-1', '-js', '-sd', data]
  const { child, address } = await launch('nats-server', options, /client connections on (\S+)[^]*Server is ready/)
  return {
    child,
    async fill(name, segments, all) {
      const connection = await connect({ servers: address })
      const manager = await connection.jetstreamManager()
      await manager.streams.add({ name, subjects: [`${name}.*`] })
      await manager.consumers.add(name, { durable_name: name, ack_policy: AckPolicy.Explicit })
      const stream = connection.jetstream()
      for (let i = 0; i < all.length; i += BATCH) {
        await Promise.all(all.slice(i, i + BATCH).map(({ key, text }) => stream.publish(`${name}.${key}`, text)))
      }
      await connection.close()
    },
    work(name, batch, handler) {
      let isStopping = false
      async function run() {
        const connection = await connect({ servers: address })
        const consumer = await connection.jetstream().consumers.get(name, name)
        while (!isStopping) {
          for await (const message of await consumer.fetch({ max_messages: batch, expires: 1_000 })) {
            await handler(message.subject.slice(name.length + 1), Number(message.string())).then(
              () => message.ack(),
              () => message.nak(1_000)
            )
          }
        }
        await connection.drain()
      }
      const running = run()
      return () => ((isStopping = true), running)
    }
  }
}

async function waitUntil(condition, millis) {
  const end = performance.now() + millis
  while (!condition() && performance.now() < end) await sleep(5)
}

async function measureFailingEvent(system, record) {
  const count = 4_000
  await system.fill('failing', 4, events(count, count))
  const handled = new Set()
  const stop = system.work('failing', CONCURRENCY, async key => {
    if (key === 'k0') throw new Error('this event always fails')
    handled.add(key)
  })
  await waitUntil(() => handled.size === count - 1, 15_000)
  record('Other events handled while one of 4,000 keeps failing (%)', (100 * handled.size) / (count - 1))
  await stop()
}

async function measureSlowJobs(system, record) {
  await system.fill('slow', 1, events(2_000, 50))
  const unfinishedKeys = new Set()
  const lastIndexes = new Map()
  let done = 0
  let outOfOrder = 0
  async function job(key, index) {
    outOfOrder += unfinishedKeys.has(key) || lastIndexes.get(key) >= index
    unfinishedKeys.add(key)
    lastIndexes.set(key, index)
    await sleep(JOB_MILLIS)
    unfinishedKeys.delete(key)
    done++
  }
  const stops = Array.from({ length: WORKERS }, () => system.work('slow', 1, job))
  await sleep(5_000)
  const before = done
  await sleep(10_000)
  record('Eight workers on one segment, 200 ms per job (jobs/s)', (done - before) / 10)
  record('The same: jobs out of key order', outOfOrder)
  await Promise.all(stops.map(stop => stop()))
}

/** Only the second half counts, so that the first warms up the server and the client. */
async function measureNoOp(system, record) {
  await system.fill('no-op', 4, events(NO_OP_EVENTS, 1_000))
  let done = 0
  const stop = system.work('no-op', CONCURRENCY, async () => done++)
  await waitUntil(() => done >= NO_OP_EVENTS / 2, 60_000)
  const [start, before] = [performance.now(), done]
  await waitUntil(() => done >= NO_OP_EVENTS, 60_000)
  record('One worker with a no-op handler (events/s)', (1_000 * (done - before)) / (performance.now() - start))
  await stop()
}

const systems = {
  'Headrace, HTTP': startWithHttp,
  'Headrace, JavaScript': () => startWithJavaScript(home),
  'NATS JetStream': startNats,
  ...(baseline && { 'Baseline, JavaScript': () => startWithJavaScript(baseline) })
}
await compare(systems, rounds, data, async (system, record) => {
  await measureFailingEvent(system, record)
  await measureSlowJobs(system, record)
  await measureNoOp(system, record)
})
