// Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository.

// The misbehaving user of isolation.mjs. It runs as a child process, so that it cannot delay the event loop that times requests.

import { once } from 'node:events'
import { get } from 'node:http'
import { createConnection } from 'node:net'
import { finished } from 'node:stream/promises'
import { setTimeout as sleep } from 'node:timers/promises'
import { open, payload } from './servers.mjs'

const RECONNECT_MILLIS = 100
const WATCHES_PER_SOCKET = 64
const UNREAD_PAGES = 10
const PUBLISH_WINDOW = 1_000
const BATCH = 100

export const scaled = count => Math.ceil(count * (process.env.SCALE ?? 1))
export const eventsPath = scope => `/v1/scopes/${scope}/streams/events/events`
export const entryPath = (scope, key) => `/v1/scopes/${scope}/kvtables/state/entry?key=${key}`
export const openSocket = ({ address, authorization }, options) =>
  open(`ws://${address}/v1/socket`, 'headrace.json.v2', { headers: { authorization }, ...options })

const FULL_PAGE = `${eventsPath('site')}?keyPrefix=ann/&limit=1000`
const SEARCH = `${eventsPath('site')}?keyPrefix=ann/rare&from=last:50`
const WIDE_PAGE = '/v1/scopes/site/streams/wide/events?keyPrefix=ann/'

// Shows whether a load reached its operation or was refused.
const outcomes = {}
const count = outcome => (outcomes[outcome] = (outcomes[outcome] ?? 0) + 1)

function countMessage(data) {
  const { op, status } = JSON.parse(data)
  count(status ?? op)
}

const head = ({ address, authorization }, method, target, length = 0) =>
  `${method} ${target} HTTP/1.1\r\nHost: ${address}\r\nAuthorization: ${authorization}\r\nContent-Length: ${length}\r\n\r\n`

function send({ address }, text) {
  const { hostname, port } = new URL(`http://${address}`)
  const socket = createConnection(port, hostname, () => count('connected'))
  socket.write(text)
  return socket
}

function countResponses(socket, onResponse) {
  let rest = ''
  return socket.setEncoding('latin1').on('data', data => {
    const lines = (rest + data).split('\r\n')
    rest = lines.pop()
    for (const line of lines) {
      const status = /HTTP\/1\.1 (\d+)/.exec(line)?.[1]
      if (!status) continue
      count(status)
      onResponse?.()
    }
  })
}

async function readRepeatedly({ address, authorization }, target) {
  for (;;) {
    const [response] = await once(get(`http://${address}${target}`, { headers: { authorization } }), 'response')
    await finished(response.resume())
    count(response.statusCode)
  }
}

const stallBody = user =>
  once(countResponses(send(user, head(user, 'POST', `${eventsPath('site')}?key=ann/0`, 1_000_000))), 'close')

const leavePagesUnread = user => once(send(user, head(user, 'GET', FULL_PAGE).repeat(UNREAD_PAGES)), 'close')

async function stallWatches(user) {
  const socket = (await openSocket(user)).on('message', countMessage)
  for (let i = 0; i < WATCHES_PER_SOCKET; i++) {
    socket.send(JSON.stringify({ op: 'watch', id: `w${i}`, table: 'site/state', prefix: 'ann/', permits: 1 }))
  }
  await once(socket, 'close')
}

async function pipeline(user) {
  const batch = head(user, 'GET', entryPath('site', 'ann/small')).repeat(BATCH)
  let responses = 0
  const socket = countResponses(send(user, batch), () => {
    if (++responses % BATCH === 0) socket.write(batch)
  })
  await once(socket, 'close')
}

async function publish(user) {
  const socket = await openSocket(user)
  let inFlight = 0
  function fill() {
    for (; inFlight + BATCH <= PUBLISH_WINDOW; inFlight += BATCH) {
      socket._socket.cork()
      for (let i = 0; i < BATCH; i++) {
        socket.send(`{"op":"publish","id":"p","stream":"site/events","key":"ann/0","text":"${payload()}"}`)
      }
      socket._socket.uncork()
    }
  }
  socket.on('message', data => {
    countMessage(data)
    inFlight--
    fill()
  })
  fill()
  await once(socket, 'close')
}

/** Each `run` uses one connection until it closes. Publishing comes last, because it would lengthen the searches. */
export const LOADS = {
  none: { connections: 0 },
  bodies: { connections: 100, run: stallBody },
  watches: { connections: 10, run: stallWatches },
  searches: { connections: 100, run: user => readRepeatedly(user, SEARCH) },
  unread: { connections: 150, run: leavePagesUnread },
  pages: { connections: 1_000, run: user => readRepeatedly(user, FULL_PAGE) },
  segments: { connections: 200, run: user => readRepeatedly(user, WIDE_PAGE) },
  pipelining: { connections: 100, run: pipeline },
  publishes: { connections: 100, run: publish }
}

async function keepConnected(run, user) {
  for (;;) {
    await run(user).then(
      () => count('closed'),
      error => count(error.code ?? error.message)
    )
    await sleep(RECONNECT_MILLIS)
  }
}

// Only a child process has a channel to its parent.
if (process.send) {
  process.on('disconnect', () => process.exit())
  const [{ part, user }] = await once(process, 'message')
  const { connections, run } = LOADS[part]
  for (let i = 0; i < scaled(connections); i++) keepConnected(run, user)
  process.on('message', () => process.send(outcomes))
  process.send('started')
}
