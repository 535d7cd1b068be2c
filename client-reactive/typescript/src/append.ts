// Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository.

import type { Channel, Connection } from './connection.js'
import { encode } from './encoding.js'
import { HeadraceError, PositionConflictError, requireRange } from './errors.js'
import type { Publishable } from './events.js'
import { MAX_BATCH_EVENTS, REQUEST_OVERHEAD } from './producer.js'
import { errorOf } from './protocol.js'

export interface AppendOptions {
  /** `new`, or the position at which the stream must end: the result of an `append`, or a `Subscription.position`. */
  expected: string
  /** The server's `http-message-kib` setting in bytes (default 1 MiB, at least 4 KiB). */
  maxMessageBytes?: number
}

/** Sends the request only once, because a repetition would conflict with its own events. */
export async function append(
  connection: Connection,
  stream: string,
  events: Publishable[],
  options: AppendOptions
): Promise<string> {
  const { expected, maxMessageBytes = 1 << 20 } = options ?? {}
  if (typeof expected !== 'string') {
    throw new TypeError(`expected must be 'new' or a position, got ${expected}`)
  }
  const batch = encodeBatch(events, requireRange('maxMessageBytes', maxMessageBytes, 4096, 2 ** 30) - REQUEST_OVERHEAD)
  return new Promise((resolve, reject) => {
    let isSent = false
    // The delay keeps the socket open for an append that directly follows this one.
    const detach = () => setTimeout(() => connection.detach(channel), 0)
    const channel: Channel = {
      isProducer: true,
      onStart: id => {
        if (!isSent) {
          isSent = true
          connection.send(
            `${JSON.stringify({ op: 'publish', id, stream, expected }).slice(0, -1)},"events":[${batch}]}`
          )
        }
      },
      onMessage: message => {
        detach()
        if (message.op === 'published') {
          resolve(message.position)
        } else {
          reject(message.position ? new PositionConflictError(message.detail, message.position) : errorOf(message))
        }
      },
      onInterrupt: () => {
        if (isSent) {
          detach()
          reject(new HeadraceError(0, `the connection was lost; read ${stream} to see whether the events were stored`))
        }
      },
      onFailure: reject,
      onClose: () => {
        connection.detach(channel)
        reject(new HeadraceError(0, 'the client was closed before the append was acknowledged'))
      }
    }
    connection.attach(channel)
  })
}

/** Checks the size, because an oversized message would close the socket for all its users. */
function encodeBatch(events: Publishable[], maxBytes: number): string {
  requireRange('the number of events', events.length, 1, MAX_BATCH_EVENTS)
  const encoded = events.map(event => encode(event))
  const bytes = encoded.reduce((sum, { size }) => sum + size + 1, 0)
  if (bytes > maxBytes) {
    throw new HeadraceError(
      413,
      `the events take ${bytes} bytes as JSON, but the limit is ${maxBytes}; raise maxMessageBytes and http-message-kib`
    )
  }
  return encoded.map(({ json }) => json).join(',')
}
