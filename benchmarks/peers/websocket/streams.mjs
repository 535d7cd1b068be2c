// Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository.

// Measures the cost of many small streams: node streams.mjs DISTRIBUTION DIRECTORY STREAMS [BASELINE]

import { execFileSync } from 'node:child_process'
import { once } from 'node:events'
import { readdirSync, readFileSync, statSync } from 'node:fs'
import { setTimeout as sleep } from 'node:timers/promises'
import { startHeadrace, startNats } from './servers.mjs'

const [home, work, count, baseline] = process.argv.slice(2)
const CONCURRENCY = 64
const WRITTEN = Math.min(5_000, count)
const RETENTION = { type: 'LIMITED_DAYS', value: 30 }
const SETTLE_MILLIS = 15_000

/** Linux counts CPU time in hundredths of a second. */
function cpuSeconds({ child }) {
  const stat = readFileSync(`/proc/${child.pid}/stat`, 'utf8').split(' ')
  return (Number(stat[13]) + Number(stat[14])) / 100
}

const liveHeap = ({ child }) => /^Total +\d+ +(\d+)/m.exec(execFileSync('jcmd', [child.pid, 'GC.class_histogram']))[1]
const resident = ({ child }) => /VmRSS:\s+(\d+)/.exec(readFileSync(`/proc/${child.pid}/status`, 'utf8'))[1] * 1024

/** Returns the size of each file, by path. */
function files(directory) {
  const sizes = new Map()
  for (const name of readdirSync(directory, { recursive: true })) {
    const stat = statSync(`${directory}/${name}`, { throwIfNoEntry: false })
    if (stat?.isFile()) sizes.set(name, stat.size)
  }
  return sizes
}

async function forEachStream(streams, action) {
  let next = 0
  const worker = async () => {
    while (next < streams) await action(`device-${next++}`)
  }
  await Promise.all(Array.from({ length: CONCURRENCY }, worker))
}

async function writeOneEvent(server, stream) {
  let onAcknowledged
  const acknowledged = new Promise(resolve => (onAcknowledged = resolve))
  const publisher = await server.publisher(stream, events => events > 0 && onAcknowledged())
  publisher.publish(1)
  await acknowledged
  publisher.socket.terminate()
}

async function stop({ child }) {
  child.kill('SIGTERM')
  await once(child, 'exit')
}

/** Returns the bytes that the next checkpoint of the stream metadata adds. */
async function checkpointAfterOneChange(server, data) {
  const before = files(`${data}/chunks`)
  const added = () => [...files(`${data}/chunks`)].filter(([name]) => /streams-/.test(name) && !before.has(name))
  await server.create('one-more', 1, RETENTION)
  while (added().length === 0) await sleep(1000)
  await sleep(SETTLE_MILLIS)
  return added().reduce((sum, [, size]) => sum + size, 0)
}

async function measure(name, start, streams, memory) {
  const data = `${work}/${name}`
  const print = (measurement, value) => console.log(`${name}, ${streams} streams: ${measurement}: ${value.toFixed(2)}`)
  let server = await start(data)
  async function restart() {
    await stop(server)
    server = await start(data)
    await sleep(SETTLE_MILLIS)
    return { cpu: cpuSeconds(server), memory: memory(server) }
  }
  const empty = await restart()
  const emptyFiles = files(data).size

  const before = cpuSeconds(server)
  await forEachStream(streams, stream => server.create(stream, 1, RETENTION))
  print('CPU per creation (ms)', ((cpuSeconds(server) - before) * 1000) / streams)
  await forEachStream(WRITTEN, stream => writeOneEvent(server, stream))
  await sleep(2 * SETTLE_MILLIS)

  const full = await restart()
  print(`restart CPU, relative to ${empty.cpu} s when empty`, full.cpu / empty.cpu)
  print(`${memory.name} bytes per stream after the restart`, (full.memory - empty.memory) / streams)
  if (server.health) print('checkpoint after one change (KB)', (await checkpointAfterOneChange(server, data)) / 1000)
  await stop(server)
  print('files per 100 written streams', ((files(data).size - emptyFiles) * 100) / WRITTEN)
}

await measure('Headrace', data => startHeadrace(home, data), Number(count), liveHeap)
await measure('NATS', startNats, WRITTEN, resident)
if (baseline) await measure('Baseline', data => startHeadrace(baseline, data), Number(count), liveHeap)
process.exit()
