// Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository.

import { Backoff } from './backoff.js'
import type { ClientOptions } from './connection.js'
import { HeadraceError } from './errors.js'
import { errorOf, type Message, MIN_BYTES_PER_SECOND, SUBPROTOCOL } from './protocol.js'

const AUTHENTICATE_ID = 'auth'
const MAX_SILENT_INTERVALS = 3
const MIN_RENEWAL_MILLIS = 1000
const MAX_RENEWAL_MILLIS = 3_600_000

/** The renewal delay if the local clock considers an accepted token expired. */
const SKEWED_RENEWAL_MILLIS = 30_000

/** Maps close codes to statuses. Any other code counts as a lost connection. */
const CLOSE_STATUSES: Record<number, number> = { 1002: 400, 1003: 400, 1007: 400, 1008: 403, 1009: 413, 4401: 401 }

export interface SessionListener {
  onReady(): void
  onMessage(message: Message): void
  onRenewalFailure(error: HeadraceError): void
  onLost(error: HeadraceError): void
}

export async function fetchToken(token: ClientOptions['token']): Promise<string | undefined> {
  try {
    return typeof token === 'function' ? await token() : token
  } catch (cause) {
    throw cause instanceof HeadraceError ? cause : new HeadraceError(0, 'the token function failed', { cause })
  }
}

/** One socket: opens it, authenticates, renews the token and detects silence. Calls no listener after it is closed. */
export class Session {
  #state: 'opening' | 'ready' | 'closed' = 'opening'
  #socket?: WebSocket
  #silentIntervals = 0
  #renewalTimer?: number
  readonly #renewalBackoff = new Backoff()
  readonly #watchdog: number

  constructor(
    private readonly url: URL,
    private readonly options: ClientOptions & Required<Pick<ClientOptions, 'heartbeatSeconds' | 'WebSocket'>>,
    private readonly listener: SessionListener
  ) {
    // Counts ticks instead of reading the clock, so that a suspended page processes its messages before it gives up.
    this.#watchdog = setInterval(() => {
      if (++this.#silentIntervals >= MAX_SILENT_INTERVALS) {
        this.#lose(new HeadraceError(0, `${this.#socket ? url.host : 'the token function'} is not responding`))
      }
    }, options.heartbeatSeconds * 1000)
    // The token comes first, because the server allows little time to authenticate.
    fetchToken(this.options.token)
      .then(
        token => this.#open(token),
        error => this.#lose(error)
      )
      .catch(cause => this.#lose(new HeadraceError(400, `cannot connect to ${url.host}: ${cause}`, { cause })))
  }

  get isReady(): boolean {
    return this.#state === 'ready'
  }

  #open(token?: string): void {
    if (this.#state === 'closed') {
      return
    }
    const socket: WebSocket = new this.options.WebSocket(this.url.href, SUBPROTOCOL)
    this.#socket = socket
    socket.onopen = () => (token === undefined ? this.#becomeReady() : this.#authenticate(token))
    socket.onmessage = ({ data }) => {
      try {
        this.#receive(JSON.parse(data))
      } catch (cause) {
        // Continuing after a message that was not processed could skip events.
        this.#lose(new HeadraceError(400, `cannot process a message from ${this.url.host}: ${cause}`, { cause }))
      }
    }
    socket.onerror = () =>
      this.#lose(
        new HeadraceError(
          0,
          `connection to ${this.url.host} failed; check the address, its certificate and the http-origins setting`
        )
      )
    socket.onclose = ({ code, reason }) =>
      this.#lose(
        new HeadraceError(
          CLOSE_STATUSES[code] ?? 0,
          `connection to ${this.url.host} closed with code ${code}${reason ? `: ${reason}` : ''}`
        )
      )
  }

  #authenticate(token?: string): void {
    this.send(JSON.stringify({ op: 'authenticate', id: AUTHENTICATE_ID, token }))
  }

  #becomeReady(): void {
    if (this.#state === 'opening') {
      this.#state = 'ready'
      this.listener.onReady()
    }
  }

  #receive(message: Message): void {
    if (this.#state === 'closed') {
      return
    }
    this.#silentIntervals = -(message.nextSize ?? 0) / MIN_BYTES_PER_SECOND / this.options.heartbeatSeconds
    if (message.id !== AUTHENTICATE_ID) {
      this.listener.onMessage(message)
    } else if (message.op === 'authenticated') {
      this.#scheduleRenewal(message.expires)
      this.#becomeReady()
    } else if (this.isReady) {
      this.#retryRenewal(errorOf(message))
    } else {
      this.#lose(errorOf(message))
    }
  }

  #scheduleRenewal(expires?: number): void {
    this.#renewalBackoff.attempts = 0
    if (expires && typeof this.options.token === 'function') {
      const remaining = expires - Date.now()
      const delay = remaining > 0 ? Math.max(MIN_RENEWAL_MILLIS, remaining / 2) : SKEWED_RENEWAL_MILLIS
      this.#renewalTimer = setTimeout(() => this.#renew(), Math.min(MAX_RENEWAL_MILLIS, delay))
    }
  }

  #renew(): void {
    fetchToken(this.options.token).then(
      token => this.#authenticate(token),
      error => this.#retryRenewal(error)
    )
  }

  /** Keeps the socket, because the previous token is still valid. */
  #retryRenewal(error: HeadraceError): void {
    if (this.isReady) {
      this.#renewalBackoff.schedule(() => this.#renew())
      this.listener.onRenewalFailure(error)
    }
  }

  send(json: string): void {
    if (this.#state !== 'closed') {
      this.#socket?.send(json)
    }
  }

  #lose(error: HeadraceError): void {
    if (this.#state !== 'closed') {
      this.close()
      this.listener.onLost(error)
    }
  }

  close(): void {
    if (this.#state !== 'closed') {
      this.#state = 'closed'
      clearInterval(this.#watchdog)
      clearTimeout(this.#renewalTimer)
      this.#renewalBackoff.cancel()
      this.#socket?.close()
    }
  }
}
