// Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository.

// Measures subscribers that each select their own key: node keys.mjs DISTRIBUTION DIRECTORY SECONDS

import { setTimeout as sleep } from 'node:timers/promises'
import { countEvents, cpuMicros, open, payload, request, startHeadrace } from './servers.mjs'

const [home, work, seconds] = process.argv.slice(2)
const CROWD = 5_000
const RATES = [1_000, 100]
const CONNECT_BATCH = 100

const server = await startHeadrace(home, `${work}/data`)
const { host } = new URL(server.health)
const connect = () => open(`ws://${host}/v1/socket`, 'headrace.json.v2')
const keyOf = user => `user-${user}/`

async function createRecords(streamName) {
  const scalingPolicy = { type: 'FIXED_NUM_SEGMENTS', minSegments: 4 }
  const response = await fetch(`http://${host}/v1/scopes/bench/streams`, {
    method: 'POST',
    headers: { 'Content-Type': 'application/json' },
    body: JSON.stringify({ streamName, format: 'RECORDS', scalingPolicy })
  })
  if (!response.ok) throw new Error(await response.text())
  return `bench/${streamName}`
}

/** Returns the server's CPU time per event at each rate. Every event has exactly one subscriber. */
async function measure(subscribers) {
  const stream = await createRecords(`s${subscribers}`)
  const publisher = await connect()
  const sockets = []
  let sent = 0
  let delivered = 0

  async function subscribe(user) {
    const filter = { [user % 2 ? 'keyPrefix' : 'key']: keyOf(user) }
    const message = JSON.stringify({ op: 'subscribe', id: 's', stream, permits: 1e9, ...filter })
    const socket = await request(await connect(), message, 'subscribed')
    return socket.on('message', data => {
      delivered += countEvents(data)
    })
  }

  async function run(rate, millis) {
    const [first, cpu, start] = [sent, cpuMicros(server), performance.now()]
    for (let elapsed = 0; elapsed < millis; elapsed = performance.now() - start) {
      for (; sent - first < (elapsed * rate) / 1000; sent++) {
        const key = keyOf(sent % subscribers)
        publisher.send(JSON.stringify({ op: 'publish', id: 'p', stream, key, text: payload() }))
      }
      await sleep(1)
    }
    while (delivered < sent) {
      if (performance.now() - start > 10 * millis) throw new Error(`only ${delivered} of ${sent} events arrived`)
      await sleep(10)
    }
    return (cpuMicros(server) - cpu) / (sent - first)
  }

  while (sockets.length < subscribers) {
    const users = Array.from({ length: Math.min(CONNECT_BATCH, subscribers) }, (_, i) => sockets.length + i)
    sockets.push(...(await Promise.all(users.map(subscribe))))
  }
  await run(2 * RATES[0], 2_000 * seconds)
  const results = []
  for (const rate of RATES) results.push(await run(rate, 1_000 * seconds))
  for (const socket of [publisher, ...sockets]) socket.terminate()
  return results
}

// The crowd runs first, so that unfinished compilation cannot improve the ratio.
const crowd = await measure(CROWD)
const single = await measure(1)
console.log(`| Events/s | CPU per event, 1 subscriber (µs) | ${CROWD} subscribers (µs) | Ratio |`)
console.log('|---:|---:|---:|---:|')
for (const [i, rate] of RATES.entries()) {
  console.log(`| ${rate} | ${single[i].toFixed(0)} | ${crowd[i].toFixed(0)} | ${(crowd[i] / single[i]).toFixed(2)} |`)
}
process.exit()
