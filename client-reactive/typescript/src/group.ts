// Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository.

import type { Connection } from './connection.js'
import type { HeadraceError } from './errors.js'
import type { StreamEvent } from './events.js'
import { type Message, randomName } from './protocol.js'
import { Reader, type ReaderOptions } from './reader.js'

export interface JoinOptions extends ReaderOptions {
  /** Creates the group with these streams, as `scope/stream`, if it does not exist. */
  streams?: string[]
  /** Where a new group starts (default `earliest`). */
  from?: 'earliest' | 'latest'
  /** The reader's name, random by default. It replaces a reader with the same name. */
  reader?: string
  /** The seconds of silence after which other readers take over, 2 to 600 (default 10). */
  sessionTimeout?: number
  /** The attempts for each event (default 5). */
  maxAttempts?: number
  /** What happens after the last attempt (default `fail`). */
  onFailure?: 'fail' | 'skip' | 'deadLetter'
  deadLetterStream?: string
}

/** An event that must be answered. Only the first answer counts. If it is lost, the group delivers the event again. */
export interface Delivery extends StreamEvent {
  stream: string
  /** Starts at 1. */
  attempt: number
  /** Marks the event as processed. */
  ack(): void
  /** Counts a failed attempt. */
  nack(error?: unknown): void
}

const MAX_ERROR_CHARACTERS = 1000

/** Yields this reader's share of a group's events, at least once. Rejoins under the same name after a failure. */
export class GroupReader extends Reader<Delivery> {
  readonly #request: { op: string; group: string } & JoinOptions
  #buffer: Delivery[] = []

  constructor(
    connection: Connection,
    group: string,
    { prefetch, signal, reader = randomName(), ...fields }: JoinOptions
  ) {
    super(connection, { prefetch, signal })
    this.#request = { ...fields, op: 'join', group, reader }
    this.start()
  }

  protected request(): { op: string } {
    return this.#request
  }

  protected override receive(message: Message): void {
    // A stale answer does not end the membership, and its event is delivered again.
    const isStaleAnswer = message.op === 'error' && message.field === 'delivery'
    if (message.op === 'event') {
      this.#buffer.push(this.#toDelivery(message))
    } else if (!isStaleAnswer) {
      super.receive(message)
    }
  }

  #toDelivery({ op: _, id, delivery, ...event }: Message): Delivery {
    let isAnswered = false
    const answer = (op: string, error?: string) => {
      if (!isAnswered && id === this.id) {
        isAnswered = true
        this.connection.send({ op, id, delivery, error })
      }
    }
    return {
      ...(event as Delivery),
      ack: () => answer('ack'),
      nack: error => answer('nack', String(error || 'processing failed').slice(0, MAX_ERROR_CHARACTERS))
    }
  }

  protected override finish(error?: HeadraceError): void {
    // The buffered events now belong to other readers.
    this.discard()
    super.finish(error)
  }

  protected take(): Delivery | undefined {
    return this.#buffer.shift()
  }

  protected discard(): void {
    this.#buffer = []
  }
}
