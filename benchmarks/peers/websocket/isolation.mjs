// Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository.

// The measurements of benchmarks/run isolation: node isolation.mjs DIRECTORY 'PART ...' DISTRIBUTION ...

import { fork } from 'node:child_process'
import { randomBytes, randomUUID } from 'node:crypto'
import { once } from 'node:events'
import { readdirSync, readFileSync, rmSync } from 'node:fs'
import { setTimeout as sleep } from 'node:timers/promises'
import { entryPath, eventsPath, LOADS, openSocket, scaled } from './loads.mjs'
import { cpuMicros, launchHeadrace, payload, request } from './servers.mjs'

const [work, selection, ...homes] = process.argv.slice(2)
const DATA = `${work}/data`
const PARTS = [...Object.keys(LOADS), 'idle']
const WINDOW_MILLIS = 1_000 * (process.env.WINDOW ?? 6)
const PAUSE_MILLIS = 200
const TIMEOUT_MILLIS = 30_000
const SETTLE_SECONDS = 15
const IDLE_MICROS_PER_SECOND = 200_000
const STREAM_MEGABYTES = scaled(25)
const IDLE_SUBSCRIBERS = scaled(400)

const range = length => [...Array(length).keys()]
const kilobyte = () => randomBytes(750).toString('base64url')
const isAlive = ({ child }) => child.exitCode === null && child.signalCode === null

async function call({ address, authorization }, method, target, body, type = 'application/json') {
  const headers = { authorization, 'Content-Type': type }
  const signal = AbortSignal.timeout(TIMEOUT_MILLIS)
  const response = await fetch(`http://${address}${target}`, { method, headers, body, signal })
  const text = await response.text()
  if (!response.ok) throw new Error(`${response.status} ${text.replace(/\s+/g, ' ')}`)
  return text
}

const callJson = (user, method, path, body) => call(user, method, `/v1/${path}`, JSON.stringify(body))

function createStream(account, streamName, minSegments = 1) {
  const scalingPolicy = { type: 'FIXED_NUM_SEGMENTS', minSegments }
  return callJson(account, 'POST', `scopes/${account.scope}/streams`, { streamName, format: 'RECORDS', scalingPolicy })
}

async function issueTicket(account, subject, grants) {
  const { ticket } = JSON.parse(await callJson(account, 'POST', 'tickets', { lifetime: 3_600, subject, grants }))
  return { ...account, name: subject, authorization: `Bearer ${ticket}` }
}

/** Starts an empty server with the accounts `site` and `other`, each of which owns the scope of its name. */
async function start(home) {
  const { child, address } = await launchHeadrace(home, DATA, '--security', 'proxy')
  const login = (name, password) => ({
    address,
    name,
    scope: name,
    authorization: `Basic ${btoa(`${name}:${password}`)}`
  })
  const admin = login('admin', readFileSync(`${DATA}/security/admin-password`, 'utf8').trim())
  const server = { child }
  for (const user of ['site', 'other']) {
    const password = randomUUID()
    await callJson(admin, 'POST', 'scopes', { scopeName: user })
    await callJson(admin, 'POST', 'accounts', { user, password })
    await callJson(admin, 'PUT', `accounts/${user}/permissions`, {
      resource: `prn::/scope:${user}*`,
      level: 'READ_UPDATE'
    })
    server[user] = login(user, password)
  }
  // The server reloads its accounts periodically.
  while (!(await call(admin, 'GET', '/v1/accounts')).includes('scope:other')) await sleep(PAUSE_MILLIS)
  return server
}

async function stop(server) {
  if (isAlive(server)) {
    server.child.kill('SIGKILL')
    await once(server.child, 'exit')
  }
  rmSync(DATA, { recursive: true })
}

/** Waits for the server to finish earlier work, and returns whether it did. */
async function settle(server) {
  for (let i = 0; i < SETTLE_SECONDS && isAlive(server); i++) {
    const before = cpuMicros(server)
    await sleep(1_000)
    if (isAlive(server) && cpuMicros(server) - before < IDLE_MICROS_PER_SECOND) return true
  }
  return false
}

/** Adds data and the subjects `ann` and `bob`, who share the stream and table of `site`, and warms up the server. */
async function prepare(server) {
  const { site, other } = server
  for (const account of [site, other]) {
    await createStream(account, 'events')
    const table = { keyValueTableName: 'state', partitions: 1, primaryKeyBytes: 16 }
    await callJson(account, 'POST', `scopes/${account.scope}/kvtables`, table)
  }
  await createStream(site, 'wide', 1_000)
  const [ann, bob] = await Promise.all(
    ['ann', 'bob'].map(subject => {
      const keys = { keyPrefix: `${subject}/`, allow: ['read', 'write'] }
      return issueTicket(site, subject, [
        { stream: 'site/events', ...keys },
        { stream: 'site/wide', ...keys },
        { table: 'site/state', ...keys }
      ])
    })
  )
  function append(user, key, events) {
    const lines = range(events).map(() => `"${kilobyte()}"\n`)
    return call(
      user,
      'POST',
      `${eventsPath(user.scope)}?key=${user.name}/${key}`,
      lines.join(''),
      'application/x-ndjson'
    )
  }
  for (const user of [bob, other, ann]) {
    await append(user, 'rare', 10)
    await call(user, 'PUT', entryPath(user.scope, `${user.name}/small`), payload())
  }
  await Promise.all(range(20).map(i => call(ann, 'PUT', entryPath('site', `ann/${i}`), kilobyte())))
  for (let i = 0; i < STREAM_MEGABYTES; i++) await append(ann, 0, 1_000)
  const { errors } = await probe([bob, other], 2 * WINDOW_MILLIS, 0)
  if (errors.length > 0) throw new Error(`the warm-up failed: ${errors[0]}`)
  await settle(server)
  return { ...server, ann, bob }
}

async function readFirstValue(user, fields) {
  const timeout = sleep(TIMEOUT_MILLIS, 'timed out')
  const socket = await openSocket(user, { handshakeTimeout: TIMEOUT_MILLIS })
  const failure = Promise.race([timeout, once(socket, 'close').then(([code]) => `closed with code ${code}`)])
  try {
    await Promise.race([
      request(socket, JSON.stringify({ id: 'r', permits: 5, ...fields }), '"text"'),
      failure.then(reason => Promise.reject(new Error(reason)))
    ])
  } finally {
    socket.terminate()
  }
}

const OPERATIONS = {
  append: user => call(user, 'POST', `${eventsPath(user.scope)}?key=${user.name}/0`, payload()),
  'table update': user => call(user, 'PUT', entryPath(user.scope, `${user.name}/small`), payload()),
  page: user => call(user, 'GET', `${eventsPath(user.scope)}?keyPrefix=${user.name}/&limit=5`),
  watch: user => readFirstValue(user, { op: 'watch', table: `${user.scope}/state`, prefix: `${user.name}/` }),
  subscription: user =>
    readFirstValue(user, {
      op: 'subscribe',
      stream: `${user.scope}/events`,
      keyPrefix: `${user.name}/`,
      from: 'earliest'
    })
}

/** Repeats each operation of each user independently, so that a slow one does not hide the others. */
async function probe(users, millis, pauseMillis) {
  const end = performance.now() + millis
  const result = { requests: 0, errors: [], slowest: {} }
  async function repeat(user, operation) {
    const name = `${user.name} ${operation}`
    for (let start = performance.now(); start < end; start = performance.now()) {
      await OPERATIONS[operation](user).catch(error => result.errors.push(`${name}: ${(error.cause ?? error).message}`))
      result.slowest[name] = Math.max(result.slowest[name] ?? 0, Math.ceil(performance.now() - start))
      result.requests++
      await sleep(pauseMillis)
    }
  }
  await Promise.all(users.flatMap(user => Object.keys(OPERATIONS).map(operation => repeat(user, operation))))
  return result
}

async function probeBeside({ ann, bob, other }, part) {
  const load = fork(new URL('loads.mjs', import.meta.url)).on('exit', status => {
    if (status) throw new Error(`the load ${part} exited with status ${status}`)
  })
  load.send({ part, user: ann })
  await once(load, 'message')
  const result = await probe([bob, other], WINDOW_MILLIS, PAUSE_MILLIS)
  load.send('report')
  const [outcomes] = await once(load, 'message')
  load.kill()
  await once(load, 'exit')
  console.error(`${part}: outcomes for ann: ${JSON.stringify(outcomes)}`)
  console.error(`${part}: slowest of ${result.requests} requests (ms): ${JSON.stringify(result.slowest)}`)
  for (const error of [...new Set(result.errors)].slice(0, 10)) console.error(`${part}: ${error}`)
  return result
}

async function measureLoads(home, parts, record) {
  let server
  let slowestOfAll = 0
  for (const part of parts) {
    server ??= await prepare(await start(home))
    const { slowest, errors } = await probeBeside(server, part)
    const millis = Math.max(...Object.values(slowest))
    record(`${part}: slowest request (ms)`, millis)
    record(`${part}: errors`, errors.length)
    slowestOfAll = Math.max(slowestOfAll, millis)
    if (!(await settle(server))) {
      console.error(`${part}: the server ${isAlive(server) ? 'is still busy' : 'has exited'}, and is replaced`)
      await stop(server)
      server = undefined
    }
  }
  record('All loads: slowest request (ms)', slowestOfAll)
  if (server) await stop(server)
}

/** Returns the CPU time of each thread but the JIT compiler's. The process's total is too coarse for an idle server. */
function threadNanos({ child }) {
  const nanos = new Map()
  for (const thread of readdirSync(`/proc/${child.pid}/task`)) {
    const read = file => readFileSync(`/proc/${child.pid}/task/${thread}/${file}`, 'utf8')
    try {
      if (!read('comm').includes('Compiler')) nanos.set(thread, parseInt(read('schedstat')))
    } catch {
      // The thread has ended.
    }
  }
  if (nanos.size === 0) throw new Error('the idle part needs a kernel that provides /proc/PID/schedstat')
  return nanos
}

/** Subscribes each user to a stream of its own, and returns the server's CPU usage in percent of a core. */
async function idlePercent(server, users) {
  const sockets = []
  let failures = 0
  for (const [i, user] of users.entries()) {
    const message = JSON.stringify({ op: 'subscribe', id: 's', stream: `site/s${i}`, permits: 10 })
    const socket = await request(await openSocket(user), message, 'position')
    sockets.push(socket.on('message', data => (failures += data.includes('"error"'))).on('close', () => failures++))
  }
  await settle(server)
  const [before, start] = [threadNanos(server), performance.now()]
  await sleep(2 * WINDOW_MILLIS)
  let millis = 0
  for (const [thread, nanos] of threadNanos(server)) millis += (nanos - (before.get(thread) ?? 0)) / 1e6
  const percent = (100 * millis) / (performance.now() - start)
  if (failures > 0) throw new Error(`idle subscribers saw ${failures} errors or disconnections`)
  for (const socket of sockets) socket.terminate()
  return percent
}

async function measureIdle(home, record) {
  const server = await start(home)
  const users = { account: Array(IDLE_SUBSCRIBERS).fill(server.site), tickets: [] }
  for (const i of range(IDLE_SUBSCRIBERS)) {
    await createStream(server.site, `s${i}`)
    users.tickets.push(await issueTicket(server.site, `user-${i}`, [{ stream: `site/s${i}`, allow: ['read'] }]))
  }
  const samples = { account: [], tickets: [] }
  // Tickets come first, so that a cold server cannot improve the ratio.
  for (const login of ['tickets', 'account', 'account', 'tickets', 'account', 'tickets', 'tickets', 'account']) {
    const percent = await idlePercent(server, users[login])
    console.error(`idle: ${login}: ${percent.toFixed(2)} % of a core`)
    samples[login].push(percent)
  }
  // The lower median, because the cold start and the scrubber's first pass each add half to one sample.
  const [account, tickets] = [samples.account, samples.tickets].map(values => values.sort((a, b) => a - b)[1])
  record(`${IDLE_SUBSCRIBERS} idle subscribers with an account: CPU (% of a core)`, account)
  record(`${IDLE_SUBSCRIBERS} idle subscribers with tickets: CPU (% of a core)`, tickets)
  record('Idle CPU with tickets, relative to an account', tickets / account)
  await stop(server)
}

const selected = selection ? selection.split(' ') : PARTS
const unknown = selected.find(part => !PARTS.includes(part))
if (unknown) {
  console.error(
    `unknown part ${unknown}: expected the directories of distributions, and then any of ${PARTS.join(', ')}`
  )
  process.exit(2)
}
const loads = Object.keys(LOADS).filter(part => selected.includes(part))
const results = {}
process.setMaxListeners(0)
process.on('SIGTERM', () => process.exit(143))
for (const home of homes) {
  console.error(`Measuring ${home}`)
  const record = (measurement, value) => (results[measurement] ??= []).push(value)
  if (loads.length > 0) await measureLoads(home, loads, record)
  if (selected.includes('idle')) await measureIdle(home, record)
}

const format = value => (Number.isFinite(value) ? value.toLocaleString('en-US', { maximumSignificantDigits: 3 }) : '')
const columns = [homes[0], ...homes.slice(1).flatMap(home => [home, 'Ratio'])]
console.log(`| Measurement | ${columns.join(' | ')} |\n|---|${'---:|'.repeat(columns.length)}`)
for (const [measurement, [first, ...others]] of Object.entries(results)) {
  const cells = [first, ...others.flatMap(value => [value, value / first])]
  console.log(`| ${measurement} | ${cells.map(format).join(' | ')} |`)
}
process.exit()
