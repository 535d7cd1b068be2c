// Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository.

import type { Connection } from './connection.js'
import { type Delivery, isStaleAnswer, toDelivery } from './delivery.js'
import type { HeadraceError } from './errors.js'
import { Lease } from './lease.js'
import { type Message, randomName } from './protocol.js'
import { Reader, type ReaderOptions } from './reader.js'

export interface MemberOptions {
  /** Creates the group with these streams, as `scope/stream`, if it does not exist. */
  streams?: string[]
  /** Where a new group starts (default `earliest`). */
  from?: 'earliest' | 'latest'
  /** The reader's name, random by default. It replaces a reader with the same name. */
  reader?: string
  /** The seconds of silence after which other readers take over, 2 to 600 (default 10). */
  sessionTimeout?: number
  /** The seconds within which each delivery must be answered (default 300). */
  ackTimeout?: number
  /** Whether an event waits until the previous one with its key has been acknowledged (default true). */
  keyOrder?: boolean
  /** The attempts for each event (default 20, in about six minutes). */
  maxAttempts?: number
  /** What happens after the last attempt (default `fail`). */
  onFailure?: 'fail' | 'skip' | 'deadLetter'
  deadLetterStream?: string
}

export interface JoinOptions extends MemberOptions, ReaderOptions {}

/** Yields this reader's share of a group's events, at least once. Rejoins under the same name after a failure. */
export class GroupReader extends Reader<Delivery> {
  readonly #request: { op: string; group: string } & JoinOptions
  readonly #buffer = new Map<string, Delivery>()
  #lease?: Lease
  #current?: Delivery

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
    this.#lease = new Lease(this.connection, this.id!, this.#request.sessionTimeout)
    return this.#request
  }

  protected override receive(message: Message): void {
    if (message.op === 'event') {
      this.#buffer.set(
        message.delivery,
        toDelivery(message, answer => answer.id === this.id && this.connection.send(answer))
      )
    } else if (message.op === 'pong') {
      this.#lease?.onPong()
    } else if (message.op === 'recall') {
      this.#buffer.get(message.delivery)?.release()
      if (this.#buffer.delete(message.delivery)) {
        this.returnPermit()
      }
    } else if (!isStaleAnswer(message)) {
      super.receive(message)
    }
  }

  protected override finish(error?: HeadraceError): void {
    // The buffered events now belong to other readers.
    this.discard()
    super.finish(error)
  }

  protected take(): Delivery | undefined {
    const [oldest] = this.#buffer
    this.#current = undefined
    if (oldest && this.#lease?.check()) {
      this.#buffer.delete(oldest[0])
      this.#current = oldest[1]
    }
    return this.#current
  }

  /** Called when a loop throws or breaks. Without a failed attempt, a bad event would end every later loop too. */
  override return(): Promise<IteratorResult<Delivery, undefined>> {
    this.#current?.nack('the loop ended without answering the delivery')
    return super.return()
  }

  override close(): void {
    this.#buffer.forEach(delivery => delivery.release())
    super.close()
  }

  protected discard(): void {
    this.#lease?.close()
    this.#buffer.clear()
  }
}
