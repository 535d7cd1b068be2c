// Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository.

import type { ClientOptions } from './connection.js'
import { randomName } from './protocol.js'
import { fetchToken } from './session.js'

/** Longer than the server's deadlines, so that its own errors are reported. */
const TIMEOUT_MILLIS = 70_000

interface HttpRequest {
  method: string
  headers: Record<string, string>
  body?: BodyInit
}

export interface HttpResult {
  status: number
  etag: string
  body: Uint8Array
  /** The fields of an error response. */
  problem?: Record<string, string | undefined>
}

/** Sends HTTP requests to one gateway until it fails. Only reads are repeated, once on each other gateway. */
export class HttpSender {
  readonly #bases: string[]
  readonly #tokenSource: ClientOptions['token']
  #token?: Promise<string | undefined>
  #gateway = 0
  /** The server remembers the last table update of each writer, so concurrent updates need different ones. */
  readonly #idleWriters: string[] = []
  #sequence = 0

  constructor(addresses: string[], token: ClientOptions['token']) {
    this.#bases = addresses.map(address => address.replace(/^ws/, 'http').replace(/\/?([?#].*)?$/, ''))
    this.#tokenSource = token
  }

  async send(path: string, request: HttpRequest): Promise<HttpResult> {
    let attempts = request.method === 'GET' ? this.#bases.length : 1
    let mayRenew = typeof this.#tokenSource === 'function'
    for (;;) {
      const gateway = this.#gateway
      const token = (this.#token ??= fetchToken(this.#tokenSource))
      token.catch(() => this.#forget(token))
      const result = await exchange(this.#bases[gateway] + path, request, await token)
      if (result.status === 401 && mayRenew) {
        mayRenew = false
        this.#forget(token)
      } else if ([0, 502, 503, 504].includes(result.status)) {
        this.#gateway = (gateway + 1) % this.#bases.length
        if (--attempts === 0) {
          return result
        }
      } else {
        return result
      }
    }
  }

  /** Numbers a table update, because a browser repeats a request whose connection closes. The path must have a query. */
  async update(path: string, request: HttpRequest): Promise<HttpResult> {
    const writer = this.#idleWriters.pop() ?? randomName()
    try {
      const result = await this.send(`${path}&writer=${writer}&sequence=${++this.#sequence}`, request)
      // A gateway of version 0.4.0 rejects the parameters before it changes anything.
      const isUnsupported =
        result.status === 400 && /^(writer|sequence) is not a known/.test(result.problem?.detail ?? '')
      return isUnsupported ? await this.send(path, request) : result
    } finally {
      this.#idleWriters.push(writer)
    }
  }

  /** Keeps a token that a concurrent request has already renewed. */
  #forget(token: Promise<unknown>): void {
    if (this.#token === token) {
      this.#token = undefined
    }
  }
}

/** Reports a lost connection as status 0. */
async function exchange(url: string, request: HttpRequest, token?: string): Promise<HttpResult> {
  const headers = { ...request.headers, ...(token && { Authorization: `Bearer ${token}` }) }
  try {
    const response = await fetch(url, { ...request, headers, signal: AbortSignal.timeout(TIMEOUT_MILLIS) })
    const result = { status: response.status, etag: response.headers.get('ETag') ?? '', body: new Uint8Array() }
    return response.ok
      ? { ...result, body: new Uint8Array(await response.arrayBuffer()) }
      : { ...result, problem: { ...(await response.json().catch(() => ({}))) } }
  } catch {
    const detail = `no response from ${new URL(url).host}; check the address, its certificate and the http-origins setting`
    return { status: 0, etag: '', body: new Uint8Array(), problem: { detail } }
  }
}
