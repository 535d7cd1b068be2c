// Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository.

import type { Connection } from './connection.js'

/**
 * Tracks for how long a membership is certain to be valid. Deliveries can wait in a socket while the process is suspended
 * or the link is down, and another member may meanwhile have taken over. The server recalls them or reports the removal
 * before it answers a later ping, so each answer extends the lease.
 */
export class Lease {
  readonly #millis: number
  readonly #keepAlive: ReturnType<typeof setInterval>
  #confirmedAt = Date.now()
  #pingedAt?: number

  /** Must be called when the join request is sent. */
  constructor(
    private readonly connection: Connection,
    private readonly id: string,
    sessionTimeoutSeconds = 10
  ) {
    this.#millis = (sessionTimeoutSeconds * 1000) / 2
    // On a slow link, the server's own pings wait behind the deliveries for longer than the session timeout.
    this.#keepAlive = setInterval(() => connection.send({ op: 'ping', id: '' }), this.#millis / 2)
  }

  /** Returns whether a call may start, and requests an extension if one is due. */
  check(): boolean {
    // Unlike `performance.now`, the wall clock also advances while the machine sleeps.
    const age = Math.abs(Date.now() - this.#confirmedAt)
    if (age >= this.#millis / 2 && this.#pingedAt === undefined) {
      this.#pingedAt = Date.now()
      this.connection.send({ op: 'ping', id: this.id })
    }
    return age < this.#millis
  }

  close(): void {
    clearInterval(this.#keepAlive)
  }

  onPong(): void {
    this.#confirmedAt = this.#pingedAt ?? this.#confirmedAt
    this.#pingedAt = undefined
  }
}
