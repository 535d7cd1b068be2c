// Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository.

import { Backoff } from './backoff.js'
import { HeadraceError, isTransient, requireRange } from './errors.js'
import type { Message } from './protocol.js'
import { Session } from './session.js'
import { SilenceDetector } from './silence.js'

export interface ClientOptions {
  /**
   * An OpenID access token or a ticket. A function is called for each connection and halfway to each expiry. If it throws
   * or its token is rejected, it is called again later; to stop reconnecting, it throws a `HeadraceError` with status 403.
   */
  token?: string | (() => string | Promise<string>)
  /** The heartbeat interval, 1 to 60 (default 10). A connection is replaced after two to three silent intervals. */
  heartbeatSeconds?: number
  /** Called after each successful connection, with the gateway's host and port. */
  onConnect?: (host: string) => void
  /** Called for each failure that the client retries. */
  onRetry?: (error: HeadraceError) => void
  /** Replaces the global `WebSocket`, for example with that of the `ws` package. */
  WebSocket?: new (url: string, protocol: string) => any
}

/** A subscription, group reader or producer, which outlives sockets. */
export interface Channel {
  readonly isProducer?: boolean
  /** Returns whether the channel awaits acknowledgements. */
  isWaiting?(): boolean
  /** Returns whether abandoning a gateway that is only slow could make the channel fail. */
  needsSocket?(): boolean
  /** Starts or resumes the work. Requests must use `id`, optionally followed by a dot and a suffix. */
  onStart(id: string): void
  onMessage(message: Message): void
  /** No more responses will arrive for the current ID. */
  onInterrupt(): void
  onFailure(error: HeadraceError): void
  /** The client is closing, and the channel must detach. */
  onClose(): void
}

/** The number of consecutive retries of a channel after which another gateway is tried. */
const RETRIES_PER_GATEWAY = 3

const PING_ID = 'ping'

const FATAL_STATUSES = [400, 403, 413]

function socketUrl(address: string, heartbeatSeconds: number): URL {
  const url = new URL(address.replace(/^http/, 'ws'))
  if (!/^wss?:$/.test(url.protocol) || url.username || url.password) {
    throw new TypeError('a gateway URL must start with http:// or https:// and must not contain credentials')
  }
  url.pathname = `${url.pathname.replace(/\/$/, '')}/v1/socket`
  url.search = `heartbeat=${heartbeatSeconds}`
  return url
}

/** Keeps a session open while there are channels, routes messages to them, and decides what to retry. */
export class Connection {
  readonly #urls: URL[]
  readonly #options: ConstructorParameters<typeof Session>[1]
  readonly #channels = new Map<Channel, { id: string; backoff: Backoff }>()
  readonly #routes = new Map<string, Channel>()
  readonly #backoff = new Backoff()
  readonly #silence = new SilenceDetector({
    isWaiting: () => [...this.#channels.keys()].some(channel => channel.isWaiting?.()),
    onPing: () => this.send({ op: 'ping', id: PING_ID }),
    onSilent: () => {
      if (this.#hasAcknowledged && ![...this.#channels.keys()].some(channel => channel.needsSocket?.())) {
        this.reconnect(new HeadraceError(0, `${this.#urls[this.#gateway].host} is not responding`))
      }
    }
  })
  #session?: Session
  /** The first batch on a socket may take any time, which measures the link. */
  #hasAcknowledged = false
  #gateway = 0
  #lastId = 0

  constructor(addresses: string[], options: ClientOptions) {
    const heartbeatSeconds = requireRange('heartbeatSeconds', options.heartbeatSeconds ?? 10, 1, 60)
    this.#options = { ...options, heartbeatSeconds, WebSocket: options.WebSocket ?? globalThis.WebSocket }
    if (!this.#options.WebSocket) {
      throw new TypeError('WebSocket is not available; use Node.js 26 or later, or set the WebSocket option')
    }
    if (addresses.length === 0) {
      throw new TypeError('at least one gateway URL is required')
    }
    this.#urls = addresses.map(address => socketUrl(address, heartbeatSeconds))
  }

  attach(channel: Channel): void {
    this.#channels.set(channel, { id: '', backoff: new Backoff() })
    if (this.#channels.size === 1) {
      this.#backoff.attempts = 0
      this.#connect()
    } else if (this.#session?.isReady) {
      this.#start(channel)
    }
  }

  detach(channel: Channel): void {
    this.#unroute(channel)
    if (this.#channels.delete(channel) && this.#channels.size === 0) {
      this.#backoff.cancel()
      this.#silence.stop()
      this.#session?.close()
    }
  }

  send(message: Message | string): void {
    this.#session?.send(typeof message === 'string' ? message : JSON.stringify(message))
  }

  /** Watches for a lost gateway while any channel is waiting. */
  expectResponse(): void {
    this.#silence.start()
  }

  /** Restarts a channel after an error response, or fails it if the error is permanent. */
  recover(channel: Channel, error: HeadraceError): void {
    const { backoff } = this.#channels.get(channel)!
    if (error.status === 401) {
      this.reconnect(error)
    } else if (!isTransient(error)) {
      this.#fail(channel, error)
    } else if (backoff.attempts >= RETRIES_PER_GATEWAY && this.#urls.length > 1) {
      // This gateway may be cut off from the rest of its cluster.
      backoff.attempts = 0
      this.reconnect(error)
    } else {
      this.#interrupt(channel)
      backoff.schedule(() => this.#start(channel))
      notify(this.#options.onRetry, error)
    }
  }

  /** Moves all channels to the next gateway, or fails them if a new socket would not help. */
  reconnect(error: HeadraceError): void {
    this.#silence.stop()
    this.#session?.close()
    const isUnauthenticated = error.status === 401 && typeof this.#options.token !== 'function'
    if (isUnauthenticated || FATAL_STATUSES.includes(error.status)) {
      this.#channels.forEach((_, channel) => this.#fail(channel, error))
      return
    }
    this.#channels.forEach((_, channel) => this.#interrupt(channel))
    this.#gateway = (this.#gateway + 1) % this.#urls.length
    this.#backoff.schedule(() => this.#connect())
    notify(this.#options.onRetry, error)
  }

  close(): void {
    this.#channels.forEach((_, channel) => channel.onClose())
  }

  #connect(): void {
    const url = this.#urls[this.#gateway]
    this.#hasAcknowledged = false
    this.#session = new Session(url, this.#options, {
      onReady: () => {
        // Readers start first, so that they see the events that were published while the socket was opening.
        const channels = [...this.#channels.keys()]
        channels.filter(channel => !channel.isProducer).forEach(channel => this.#start(channel))
        channels.filter(channel => channel.isProducer).forEach(channel => this.#start(channel))
        notify(this.#options.onConnect, url.host)
      },
      onMessage: message => this.#route(message),
      onRenewalFailure: error => notify(this.#options.onRetry, error),
      onLost: error => this.reconnect(error)
    })
  }

  #route(message: Message): void {
    this.#silence.onMessage(message)
    this.#hasAcknowledged ||= message.op === 'published'
    const channel = this.#routes.get(message.id?.split('.')[0])
    if (channel) {
      if (['events', 'event', 'changes', 'published'].includes(message.op)) {
        this.#channels.get(channel)!.backoff.attempts = 0
      }
      channel.onMessage(message)
    } else if (message.op === 'heartbeat') {
      // An overloaded gateway accepts sockets and then closes them, so opening one does not count as success.
      this.#backoff.attempts = 0
    }
  }

  /** Uses a new ID for each attempt, so that late responses to an earlier one are ignored. */
  #start(channel: Channel): void {
    const id = String(++this.#lastId)
    this.#channels.get(channel)!.id = id
    this.#routes.set(id, channel)
    channel.onStart(id)
  }

  #unroute(channel: Channel): void {
    const state = this.#channels.get(channel)
    if (state) {
      state.backoff.cancel()
      this.#routes.delete(state.id)
    }
  }

  #interrupt(channel: Channel): void {
    this.#unroute(channel)
    channel.onInterrupt()
  }

  #fail(channel: Channel, error: HeadraceError): void {
    this.detach(channel)
    channel.onFailure(error)
  }
}

/** Defers an application callback, so that it can neither interrupt nor re-enter a state change. */
export function notify<T>(callback: ((value: T) => void) | undefined, value: T): void {
  if (callback) {
    queueMicrotask(() => callback(value))
  }
}
