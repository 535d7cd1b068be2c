// Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository.

// Measures the cost of reader groups whose members use WebSockets: node groups.mjs DISTRIBUTION DATA [LARGEST_GROUP]

import { readFileSync } from 'node:fs'
import { setTimeout as sleep } from 'node:timers/promises'
import { open, request, startHeadrace } from './servers.mjs'

const WARM_UP_SECONDS = 45
const SECONDS = 30

const [home, data, largest = 500] = process.argv.slice(2)
const server = await startHeadrace(home, data)
const { host } = new URL(server.health)
let failures = 0

async function join(group, stream) {
  const socket = await open(`ws://${host}/v1/socket`)
  const fields = { op: 'join', id: 'g', group: `bench/${group}`, streams: [`bench/${stream}`], permits: 10 }
  await request(socket, JSON.stringify(fields), 'joined')
  return socket.on('message', message => (failures += message.includes('"error"')))
}

/** Linux counts CPU time in hundredths of a second. */
async function sample() {
  const stat = readFileSync(`/proc/${server.child.pid}/stat`, 'utf8').split(' ')
  const metrics = await (await fetch(`http://${host}/metrics`)).text()
  return [Number(stat[13]) + Number(stat[14]), Number(/^headrace_store_appends_total\S* (\S+)/m.exec(metrics)[1])]
}

async function measureIdle(name, groups) {
  const sockets = []
  for (const group of groups) sockets.push(await join(group, 'idle'))
  await sleep(groups.length > 0 ? WARM_UP_SECONDS * 1000 : 10_000)
  const before = await sample()
  await sleep(SECONDS * 1000)
  const [cpu, appends] = (await sample()).map((value, i) => ((value - before[i]) / SECONDS).toFixed(1))
  console.log(`${name}: ${cpu} % of a core, ${appends} appends/s, ${failures} failures so far`)
  sockets.forEach(socket => socket.close())
}

await server.create('idle', 4)
await server.create('wide', 64)
await measureIdle('empty server', [])

const member = await join('wide', 'wide')
member.on('message', message => {
  if (message.includes('"event"')) {
    console.log(`group event of 7 bytes at 64 segments: ${message.length} bytes`)
    member.close()
  }
})
member.send(JSON.stringify({ op: 'publish', id: 'p', stream: 'bench/wide', text: '7 bytes' }))

for (const size of new Set([100, Number(largest)])) {
  await measureIdle(`one group of ${size} members`, Array(size).fill(`size-${size}`))
}
await measureIdle(
  '100 groups of one member',
  Array.from({ length: 100 }, (_, i) => `single-${i}`)
)
process.exit()
