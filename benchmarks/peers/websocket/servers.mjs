// Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository.

// Starts each server and speaks its protocol. Subscribers count a marker instead of parsing, so that the client is not the bottleneck.

import { spawn } from 'node:child_process'
import { randomBytes } from 'node:crypto'
import { once } from 'node:events'
import { readFileSync, writeFileSync } from 'node:fs'
import WebSocket from 'ws'

const MICROS_PER_TICK = 10_000
const MARKER = '~'
// Events of 100 bytes that repeat only after 10 MB, which is more than a compression window.
const TEXT = randomBytes(7_425_000).toString('base64url')
let position = 0
export const payload = () => MARKER + TEXT.slice((position %= TEXT.length), (position += 99))

// Enough keys that neither server can skip an update because its key has changed again.
let updates = 0
const tableKey = () => `k${updates++ % 1000}`

function occurrences(buffer, text) {
  let count = 0
  for (let at = buffer.indexOf(text); at >= 0; at = buffer.indexOf(text, at + 1)) count++
  return count
}

export const countEvents = buffer => occurrences(buffer, MARKER.charCodeAt(0))

export function cpuMicros({ child }) {
  const fields = readFileSync(`/proc/${child.pid}/stat`, 'utf8').split(' ')
  return (Number(fields[13]) + Number(fields[14])) * MICROS_PER_TICK
}

/** Starts a process, and returns it with the address that it prints when it is ready. */
export function launch(command, args, addressPattern) {
  const child = spawn(command, args, { stdio: ['ignore', 'pipe', 'pipe'] })
  process.on('exit', () => child.kill('SIGKILL'))
  return new Promise((resolve, reject) => {
    let output = ''
    for (const stream of [child.stdout, child.stderr]) {
      stream.on('data', data => {
        output = (output + data).slice(-10_000)
        const match = addressPattern.exec(output)
        if (match) resolve({ child, address: match[1] })
      })
    }
    child.on('exit', () => reject(new Error(`${command} exited: ${output}`)))
  })
}

export async function open(url, protocol, options) {
  const socket = new WebSocket(url, protocol, { perMessageDeflate: false, skipUTF8Validation: true, ...options })
  await once(socket, 'open')
  return socket
}

/** Sends a message, and waits for one that contains the expected text. */
export function request(socket, message, expected) {
  return new Promise((resolve, reject) => {
    socket.on('message', function listener(data) {
      if (data.includes('"error"')) reject(new Error(String(data)))
      else if (data.includes(expected)) resolve(socket.off('message', listener))
    })
    socket.send(message)
  })
}

export const launchHeadrace = (home, data, ...options) =>
  launch(
    `${home}/headrace`,
    ['standalone', '--data', data, '--controller-port', '0', '--store-port', '0', '--http-port', '0', ...options],
    /READY .*"http":"([^"]+)"/
  )

export async function startHeadrace(home, data) {
  const { child, address } = await launchHeadrace(home, data)
  async function post(path, body) {
    const response = await fetch(`http://${address}/v1/${path}`, {
      method: 'POST',
      headers: { 'Content-Type': 'application/json' },
      body: JSON.stringify(body)
    })
    const text = await response.text()
    // The scope already exists after a restart.
    if (!response.ok && !(path === 'scopes' && response.status === 409)) throw new Error(text)
  }
  const connect = () => open(`ws://${address}/v1/socket`, 'headrace.json.v2')
  await post('scopes', { scopeName: 'bench' })
  return {
    child,
    health: `http://${address}/health/ready`,
    post,
    connect,
    create: (streamName, minSegments, retentionPolicy) =>
      post('scopes/bench/streams', {
        streamName,
        scalingPolicy: { type: 'FIXED_NUM_SEGMENTS', minSegments },
        retentionPolicy
      }),
    subscribe: async name =>
      request(
        await connect(),
        JSON.stringify({ op: 'subscribe', id: 's', stream: `bench/${name}`, permits: 1e9 }),
        'subscribed'
      ),
    tables: {
      create: (keyValueTableName, partitions) =>
        post('scopes/bench/kvtables', { keyValueTableName, partitions, primaryKeyBytes: 16 }),
      subscribe: async name =>
        request(
          await connect(),
          JSON.stringify({ op: 'watch', id: 'w', table: `bench/${name}`, permits: 1e9 }),
          'position'
        ),
      publisher: name => ({
        async publish() {
          const url = `http://${address}/v1/scopes/bench/kvtables/${name}/entries/${tableKey()}`
          const response = await fetch(url, { method: 'PUT', body: payload() })
          if (!response.ok) throw new Error(await response.text())
        }
      })
    },
    async publisher(name, onAcknowledged) {
      const socket = await connect()
      const start = `{"op":"publish","id":"p","stream":"bench/${name}",`
      let sent = 0
      socket.on('message', data => {
        const response = JSON.parse(data)
        if (response.op !== 'published') throw new Error(String(data))
        onAcknowledged(response.events ?? 1)
      })
      return {
        socket,
        publish(count) {
          const events = Array.from({ length: count }, () => `"key":"k${sent++ % 1000}","text":"${payload()}"}`)
          if (count === 1) socket.send(start + events[0])
          else socket.send(`${start}"events":[{${events.join(',{')}]}`)
        }
      }
    }
  }
}

export async function startNats(data) {
  writeFileSync(
    `${data}.conf`,
    `listen: "127.0.0.1:-1"\njetstream { store_dir: "${data}" }\nwebsocket { listen: "127.0.0.1:-1", no_tls: true }`
  )
  const { child, address } = await launch('nats-server', ['-c', `${data}.conf`], /(ws:\/\/\S+)[^]*Server is ready/)
  const pub = (subject, reply, body) => `PUB ${subject} ${reply} ${body.length}\r\n${body}\r\n`
  let inboxes = 0
  async function connect() {
    const socket = await open(address)
    const inbox = `i${inboxes++}`
    socket.on('message', message => message.includes('PING\r\n') && socket.send('PONG\r\n'))
    socket.send(`CONNECT {"verbose":false}\r\nSUB ${inbox} 1\r\n`)
    return { socket, inbox }
  }
  async function call(subject, body) {
    const { socket, inbox } = await connect()
    return request(socket, pub(`$JS.API.${subject}`, inbox, JSON.stringify(body(inbox))), 'create_response')
  }
  return {
    child,
    create: async name => (await call(`STREAM.CREATE.${name}`, () => ({ name, storage: 'file' }))).terminate(),
    subscribe: name =>
      call(`CONSUMER.CREATE.${name}`, inbox => ({
        stream_name: name,
        config: { deliver_subject: inbox, deliver_policy: 'new', ack_policy: 'none' }
      })),
    // The stream and consumer behind a key-value bucket and its watcher, without flow control and heartbeats.
    tables: {
      async create(name) {
        const config = {
          name: `KV_${name}`,
          subjects: [`$KV.${name}.>`],
          storage: 'file',
          max_msgs_per_subject: 1,
          discard: 'new',
          allow_rollup_hdrs: true,
          deny_delete: true
        }
        const socket = await call(`STREAM.CREATE.KV_${name}`, () => config)
        socket.terminate()
      },
      subscribe: name =>
        call(`CONSUMER.CREATE.KV_${name}`, inbox => ({
          stream_name: `KV_${name}`,
          config: {
            deliver_subject: inbox,
            deliver_policy: 'last_per_subject',
            filter_subject: `$KV.${name}.>`,
            ack_policy: 'none',
            max_deliver: 1,
            mem_storage: true
          }
        })),
      async publisher(name) {
        const { socket, inbox } = await connect()
        return { socket, publish: () => socket.send(pub(`$KV.${name}.${tableKey()}`, inbox, payload())) }
      }
    },
    async publisher(name, onAcknowledged) {
      const { socket, inbox } = await connect()
      socket.on('message', message => onAcknowledged(occurrences(message, '"seq"')))
      return {
        socket,
        publish: count => socket.send(Array.from({ length: count }, () => pub(name, inbox, payload())).join(''))
      }
    }
  }
}
