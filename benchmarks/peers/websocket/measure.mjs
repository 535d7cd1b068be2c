// Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository.

// The measurements of benchmarks/run websocket.

import { execFile } from 'node:child_process'
import { readFileSync } from 'node:fs'
import { setTimeout as sleep } from 'node:timers/promises'
import { promisify } from 'node:util'
import { compare } from './comparison.mjs'
import { countEvents, cpuMicros, startHeadrace, startNats } from './servers.mjs'

const [work, rounds, home, baseline] = process.argv.slice(2)
const WARM_UP_MILLIS = 8_000
const FIRST_WARM_UP_MILLIS = 20_000
const MEASURE_MILLIS = 4_000
const BATCH = 100
const WINDOW = 5_000

const residentMib = ({ child }) => /VmRSS:\s+(\d+)/.exec(readFileSync(`/proc/${child.pid}/status`, 'utf8'))[1] / 1024

let streams = 0

/** Connects subscribers to a new stream, and returns functions that publish at a fixed rate and that disconnect. */
async function fanOut(server, subscribers, segments) {
  const stream = `s${streams++}`
  await server.create(stream, segments)
  const sockets = []
  while (sockets.length < subscribers) {
    sockets.push(
      ...(await Promise.all(Array.from({ length: Math.min(100, subscribers) }, () => server.subscribe(stream))))
    )
  }
  let delivered = 0
  const requests = []
  sockets.forEach(socket =>
    socket.on('message', message => {
      delivered += countEvents(message)
    })
  )
  const publisher = await server.publisher(stream, () => {})
  const sample = () => ({
    delivered,
    cpu: cpuMicros(server),
    bytes: sockets.reduce((sum, socket) => sum + socket._socket.bytesRead, 0)
  })
  return {
    async run(rate, millis) {
      const before = sample()
      const start = performance.now()
      let sent = 0
      for (let elapsed = 0; elapsed < millis; elapsed = performance.now() - start) {
        for (; sent < (elapsed * rate) / 1000; sent++) requests.push(publisher.publish(1))
        await sleep(1)
      }
      const after = sample()
      const count = after.delivered - before.delivered
      return {
        cpu: (after.cpu - before.cpu) / count,
        bytes: (after.bytes - before.bytes) / count,
        percent: (100 * count) / (sent * subscribers)
      }
    },
    close() {
      for (const socket of [publisher.socket, ...sockets]) socket?.terminate()
      return Promise.all(requests)
    }
  }
}

/** Publishes as fast as the server acknowledges. The messages of one refill share a system call, so that the client keeps up. */
async function measurePublishing(server, record, eventsPerMessage, warmUpMillis) {
  const stream = `s${streams++}`
  await server.create(stream, 1)
  let sent = 0
  let acknowledged = 0
  const fill = () => {
    for (; sent - acknowledged < WINDOW; sent += BATCH) {
      publisher.socket._socket.cork()
      for (let count = 0; count < BATCH; count += eventsPerMessage) publisher.publish(eventsPerMessage)
      publisher.socket._socket.uncork()
    }
  }
  const publisher = await server.publisher(stream, count => {
    acknowledged += count
    fill()
  })
  fill()
  await sleep(warmUpMillis)
  const [before, start, cpu] = [acknowledged, performance.now(), cpuMicros(server)]
  await sleep(MEASURE_MILLIS)
  const count = acknowledged - before
  const name = `Publishing on one socket, ${eventsPerMessage} per message`
  record(`${name}: acknowledged events (1,000/s)`, count / (performance.now() - start))
  record(`${name}: server CPU per event (µs)`, (cpuMicros(server) - cpu) / count)
  publisher.socket.terminate()
}

async function measureDelivery(server, record) {
  for (const segments of [4, 64]) {
    const single = await fanOut(server, 1, segments)
    record(`Bytes on the wire per event, ${segments} segments`, (await single.run(20, 1_000)).bytes)
    single.close()
  }
  const many = await fanOut(server, 1_000, 4)
  for (const rate of [20, 1_000]) {
    await many.run(rate, WARM_UP_MILLIS)
    const { cpu, percent } = await many.run(rate, MEASURE_MILLIS)
    record(`1,000 subscribers, ${rate} events/s: server CPU per delivery (µs)`, cpu)
    record(`1,000 subscribers, ${rate} events/s: delivery rate (% of the required rate)`, percent)
  }
  many.close()
}

async function measureWatchers(server, record) {
  const watchers = await fanOut({ ...server, ...server.tables }, 1_000, 4)
  await watchers.run(20, FIRST_WARM_UP_MILLIS)
  for (const rate of [20, 200]) {
    await watchers.run(rate, WARM_UP_MILLIS)
    const { cpu, percent } = await watchers.run(rate, MEASURE_MILLIS)
    record(`1,000 table watchers, ${rate} updates/s: server CPU per delivery (µs)`, cpu)
    record(`1,000 table watchers, ${rate} updates/s: delivery rate (% of the required rate)`, percent)
  }
  await watchers.close()
}

/** Probes with curl, because this process is too busy to time a request. */
async function measureTenThousand(server, record) {
  const crowd = await fanOut(server, 10_000, 4)
  let result
  crowd.run(5, 2 * MEASURE_MILLIS).then(finished => {
    result = finished
  })
  let slowest = 0
  while (!result) {
    const { stdout } = await promisify(execFile)('curl', ['-sfo', '/dev/null', '-w', '%{time_total}', server.health])
    slowest = Math.max(slowest, 1000 * stdout)
    await sleep(200)
  }
  record('10,000 subscribers, 5 events/s: delivery rate (% of the required rate)', result.percent)
  record('10,000 subscribers: slowest health probe (ms)', slowest)
  record('10,000 subscribers: resident memory (MiB)', residentMib(server))
  crowd.close()
}

const data = `${work}/data`
const servers = {
  Headrace: () => startHeadrace(home, data),
  'NATS JetStream': () => startNats(data),
  ...(baseline && { Baseline: () => startHeadrace(baseline, data) })
}
await compare(servers, rounds, data, async (server, record) => {
  if (process.env.ONLY === 'tables') await measureWatchers(server, record)
  else await measurePublishing(server, record, 1, FIRST_WARM_UP_MILLIS)
  if (!process.env.ONLY) {
    await measurePublishing(server, record, BATCH, WARM_UP_MILLIS)
    await measureDelivery(server, record)
    if (server.health) await measureTenThousand(server, record)
  }
})
