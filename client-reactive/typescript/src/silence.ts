// Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository.

import { MIN_BYTES_PER_SECOND, type Message } from './protocol.js'

const TICK_MILLIS = 500
const PING_TICKS = 2
const MIN_SILENT_TICKS = 5

/** How long a silence that turned out to be harmless raises the limit. */
const MEMORY_MILLIS = 600_000

export interface SilenceListener {
  isWaiting(): boolean
  onPing(): void
  /** Called at each tick beyond the limit. */
  onSilent(): void
}

/**
 * Detects a lost gateway while a producer waits for acknowledgements, which heartbeats would take 20 s to do. The limit is
 * twice the longest recent silence that a gateway ended, so that a slow link does not cause constant reconnects.
 */
export class SilenceDetector {
  #limit = MIN_SILENT_TICKS
  #raisedAt = 0
  #silentTicks = 0
  #timer?: number

  constructor(private readonly listener: SilenceListener) {}

  /** Runs until nothing is awaited. Counts ticks instead of reading the clock, like the heartbeat watchdog. */
  start(): void {
    this.#timer ??= setInterval(() => this.#tick(), TICK_MILLIS)
  }

  stop(): void {
    clearInterval(this.#timer)
    this.#timer = undefined
    this.#silentTicks = 0
  }

  onMessage(message: Message): void {
    if (2 * this.#silentTicks >= this.#limit || Date.now() - this.#raisedAt > MEMORY_MILLIS) {
      this.#limit = Math.max(MIN_SILENT_TICKS, 2 * this.#silentTicks)
      this.#raisedAt = Date.now()
    }
    this.#silentTicks = -Math.ceil((((message.nextSize ?? 0) / MIN_BYTES_PER_SECOND) * 1000) / TICK_MILLIS)
  }

  #tick(): void {
    if (!this.listener.isWaiting()) {
      this.stop()
      return
    }
    if (++this.#silentTicks === PING_TICKS) {
      this.listener.onPing()
    } else if (this.#silentTicks >= this.#limit) {
      this.listener.onSilent()
    }
  }
}
