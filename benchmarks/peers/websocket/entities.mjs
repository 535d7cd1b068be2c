// Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository.

// The measurements of benchmarks/run entities. Each system provides `open`, which prepares a scope of entities. Its `append` takes the
// result of the entity's previous append, and its `follow` starts a consumer of all entities and returns a function that stops it.

import { writeFileSync } from 'node:fs'
import { setTimeout as sleep } from 'node:timers/promises'
import { AckPolicy, connect } from 'nats'
import WebSocket from 'ws'
import { compare } from './comparison.mjs'
import { cpuMicros, launch, launchHeadrace, payload } from './servers.mjs'

const [work, rounds, home, baseline] = process.argv.slice(2)
const data = `${work}/data`
const IN_FLIGHT = 64
const MANY = 20_000
const ORDERS = 20_000
const EVENTS_PER_ORDER = 3
const FOLLOWED_EVENTS = 100_000
const WARM_UP_MILLIS = 15_000
const MEASURE_MILLIS = 8_000

let clients = 0

async function startHeadrace(distribution, hasCombinedStreams) {
  const { child, address } = await launchHeadrace(distribution, data)
  async function call(method, path, body) {
    const headers = { 'Content-Type': 'application/json' }
    const response = await fetch(`http://${address}/v1/${path}`, { method, headers, body: JSON.stringify(body) })
    if (!response.ok) throw new Error(await response.text())
  }
  const library = `${work}/client-${clients++}.mjs`
  writeFileSync(library, await (await fetch(`http://${address}/v1/client.js`)).text())
  const { HeadraceClient } = await import(library)
  return {
    child,
    canFollow: hasCombinedStreams,
    hasProducers: true,
    async open(scope, isFollowed) {
      await call('POST', 'scopes', { scopeName: scope })
      await call('PUT', `scopes/${scope}/settings`, {
        createOnAppend: { scalingPolicy: { type: 'FIXED_NUM_SEGMENTS', minSegments: 1 }, format: 'RECORDS' },
        combinedStream: isFollowed ? { name: 'all', segments: 4 } : undefined
      })
      const client = new HeadraceClient(`http://${address}`, { WebSocket })
      const producers = []
      return {
        append: (entity, expected = 'new') => client.append(`${scope}/e${entity}`, [{ text: payload() }], { expected }),
        publish: entity => (producers[entity] ??= client.producer(`${scope}/e${entity}`)).publish({ text: payload() }),
        async follow(handler) {
          const consumer = client.handle(`${scope}/totals`, handler, { streams: [`${scope}/all`] })
          return () => consumer.close()
        },
        close: () => client.close()
      }
    }
  }
}

async function startNats() {
  const args = ['-js', '-sd', data, '-a', '127.0.0.1', '-p', '-1']
  const { child, address } = await launch('nats-server', args, /connections on (\S+)[^]*Server is ready/)
  return {
    child,
    canFollow: true,
    async open(name) {
      const connection = await connect({ servers: address })
      const manager = await connection.jetstreamManager()
      const stream = connection.jetstream({ timeout: 60_000 })
      await manager.streams.add({ name, subjects: [`${name}.>`] })
      return {
        append: async (entity, lastSubjectSequence = 0) =>
          (await stream.publish(`${name}.e${entity}`, payload(), { expect: { lastSubjectSequence } })).seq,
        async follow(handler) {
          await manager.consumers.add(name, { durable_name: 'totals', ack_policy: AckPolicy.Explicit })
          const messages = await (
            await stream.consumers.get(name, 'totals')
          ).consume({
            callback: message => handler().then(() => message.ack())
          })
          return () => messages.close()
        },
        close: () => connection.close()
      }
    }
  }
}

const inParallel = worker => Promise.all(Array.from({ length: IN_FLIGHT }, (_, i) => worker(i)))

/** An entity always belongs to the same worker, so it has at most one write in flight. */
const forEachEntity = (count, action) =>
  inParallel(async worker => {
    for (let entity = worker; entity < count; entity += IN_FLIGHT) await action(entity)
  })

async function waitUntil(condition) {
  while (!condition()) await sleep(5)
}

/** Returns the server's CPU time per write. The entities exist before the measurement starts. */
async function roundRobin(system, method, entities) {
  const scope = await system.open(`${method}${entities}`)
  const positions = []
  const write = async entity => (positions[entity] = await scope[method](entity, positions[entity]))
  await forEachEntity(entities, write)
  let isStopping = false
  let writes = 0
  const running = inParallel(async worker => {
    for (let entity = worker; !isStopping; entity = entity + IN_FLIGHT < entities ? entity + IN_FLIGHT : worker) {
      await write(entity)
      writes++
    }
  })
  await sleep(WARM_UP_MILLIS)
  const [before, cpu] = [writes, cpuMicros(system)]
  await sleep(MEASURE_MILLIS)
  const result = (cpuMicros(system) - cpu) / (writes - before)
  isStopping = true
  await running
  await scope.close()
  return result
}

async function measureRoundRobin(system, record, method, name) {
  const few = await roundRobin(system, method, IN_FLIGHT)
  const many = await roundRobin(system, method, MANY)
  record(`${name}, ${IN_FLIGHT} streams: server CPU (µs)`, few)
  record(`${name}, 20,000 streams: server CPU (µs)`, many)
  record(`${name}: ratio`, many / few)
}

/** Only the second half counts, so that the first warms up the server. */
async function measureOrders(system, record) {
  const scope = await system.open('orders', true)
  let projected = 0
  const stop = await scope.follow(async () => projected++)
  let cpu
  for (const first of [0, ORDERS]) {
    cpu = cpuMicros(system)
    await forEachEntity(ORDERS, async order => {
      for (let i = 0, position; i < EVENTS_PER_ORDER; i++) position = await scope.append(first + order, position)
    })
    await waitUntil(() => projected >= (first + ORDERS) * EVENTS_PER_ORDER)
  }
  record(
    'Creating, writing and following an order of three events: server CPU (µs)',
    (cpuMicros(system) - cpu) / ORDERS
  )
  await stop()
  await scope.close()
}

/** This process does nothing else while it consumes. */
async function measureConsumer(system, record, entities) {
  const scope = await system.open(`followed${entities}`, true)
  await forEachEntity(entities, async entity => {
    for (let i = 0, position; i < FOLLOWED_EVENTS / entities; i++) position = await scope.append(entity, position)
  })
  let handled = 0
  const before = process.cpuUsage()
  const stop = await scope.follow(async () => handled++)
  await waitUntil(() => handled >= FOLLOWED_EVENTS)
  const { user, system: kernel } = process.cpuUsage(before)
  record(`Consumer CPU per event, ${entities.toLocaleString('en-US')} streams (µs)`, (user + kernel) / FOLLOWED_EVENTS)
  await stop()
  await scope.close()
}

const systems = {
  Headrace: () => startHeadrace(home, true),
  'NATS JetStream': startNats,
  ...(baseline && { Baseline: () => startHeadrace(baseline, false) })
}
const isSelected = name => !process.env.ONLY || process.env.ONLY.split(',').includes(name)
await compare(systems, rounds, data, async (system, record) => {
  if (isSelected('append')) await measureRoundRobin(system, record, 'append', 'Append at an expected position')
  if (isSelected('producer') && system.hasProducers) await measureRoundRobin(system, record, 'publish', 'Producer')
  if (isSelected('orders') && system.canFollow) await measureOrders(system, record)
  if (isSelected('consumer') && system.canFollow) {
    await measureConsumer(system, record, 500)
    await measureConsumer(system, record, FOLLOWED_EVENTS)
  }
})
