// Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository.

import type { Message } from './protocol.js'

/** Sends the answers of one membership. Acknowledgements of the oldest deliveries that coincide share one message. */
export class AnswerSender {
  /** In delivery order, including the acknowledged ones that have not been sent. */
  readonly #unanswered = new Set<string>()
  readonly #acknowledged = new Set<string>()

  constructor(
    private readonly id: string,
    private readonly send: (message: Message) => void
  ) {}

  /** Must be called for every delivery, in the order of arrival. */
  expect(delivery: string): void {
    this.#unanswered.add(delivery)
  }

  answer(message: Message): void {
    if (message.op === 'ack') {
      if (this.#acknowledged.add(message.delivery).size === 1) {
        queueMicrotask(() => this.flush())
      }
      return
    }
    this.flush()
    if (message.op !== 'extend') {
      this.#unanswered.delete(message.delivery)
    }
    this.send(message)
  }

  flush(): void {
    const oldest: string[] = []
    for (const delivery of this.#unanswered) {
      if (!this.#acknowledged.delete(delivery)) {
        break
      }
      this.#unanswered.delete(delivery)
      oldest.push(delivery)
    }
    if (oldest.length > 0) {
      this.send({ op: 'ack', id: this.id, delivery: oldest.at(-1), ...(oldest.length > 1 && { cumulative: true }) })
    }
    for (const delivery of this.#acknowledged) {
      this.#unanswered.delete(delivery)
      this.send({ op: 'ack', id: this.id, delivery })
    }
    this.#acknowledged.clear()
  }
}
