// Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository.

const INITIAL_MILLIS = 500
const MAX_MILLIS = 15_000

/** Exponential backoff with full jitter, so that the clients of a failed node do not all return at once. */
export class Backoff {
  /** The number of retries since the last success. */
  attempts = 0
  #timer?: number

  schedule(retry: () => void): void {
    this.cancel()
    this.#timer = setTimeout(retry, Math.random() * Math.min(MAX_MILLIS, INITIAL_MILLIS * 2 ** this.attempts++))
  }

  cancel(): void {
    clearTimeout(this.#timer)
  }
}
