// Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository.

import type { Channel, Connection } from './connection.js'
import { HeadraceError, requireRange } from './errors.js'
import { encode, type EncodedEvent } from './encoding.js'
import type { EventLocation, Publishable } from './events.js'
import { errorOf, type Message, randomName } from './protocol.js'

export interface ProducerOptions {
  /**
   * The producer ID, which the stream remembers indefinitely. It replaces a producer with the same ID and continues its
   * sequence. By default, the producer uses random IDs that expire.
   */
  id?: string
  /**
   * Promises that this producer publishes the same events as its predecessor with the same ID, starting after the first
   * `initialSequence()`. It can then continue after a batch that was only partly stored, which otherwise fails with status 409.
   */
  replay?: boolean
  /** The limit for unacknowledged events, as JSON (default 8 MiB, at least `maxMessageBytes`). */
  maxPendingBytes?: number
  /** The server's `http-message-kib` setting in bytes (default 1 MiB, at least 4 KiB). */
  maxMessageBytes?: number
}

export const MAX_BATCH_EVENTS = 1000
const MAX_BATCH_BYTES = 128 << 10
const MAX_BATCHES_IN_FLIGHT = 8

/** Half of the time for which a gateway keeps the writer of an idle producer. */
const WRITER_IDLE_MILLIS = 20_000

/** Space for the fields of a request other than its events. */
export const REQUEST_OVERHEAD = 2048

/** The server keeps the numbers of a random ID for 14 days. This leaves a week to resend its last batches. */
const ID_RENEWAL_DAYS = 6
const ID_EXPIRY_DAYS = 13

const EPHEMERAL_PREFIX = '_'

const namedProducers = new WeakMap<Connection, Map<string, Producer>>()

class Deferred<T> {
  resolve!: (value: T) => void
  reject!: (error: Error) => void
  readonly promise = new Promise<T>((resolve, reject) => {
    this.resolve = resolve
    this.reject = reject
  })

  constructor() {
    // Nobody may be waiting. Callers receive derived promises, whose rejections are still reported.
    this.promise.catch(() => {})
  }
}

interface Batch {
  readonly events: string[]
  readonly stored: Deferred<void>
  /** Applies to all events of a batch that was formed before the stream's format was known. */
  readonly needsRecords: boolean
  wantsLocations?: boolean
  size: number
  /** The number of the first event. It is assigned on the first send, after which the batch does not change. */
  sequence?: number
  /** Whether an earlier attempt may have stored the batch. */
  isResent?: boolean
  response?: Message
}

/**
 * Stores events exactly once and in key order. After a permanent failure, all pending and later calls reject, and the
 * pending events may or may not have been stored.
 */
export class Producer {
  #id: string
  #idCreatedAt = Date.now()
  readonly #maxPendingBytes: number
  readonly #maxEventBytes: number
  readonly #initialSequence = new Deferred<number>()
  /** The unacknowledged batches, of which the first `#inFlight` have been sent with the current request ID. */
  readonly #batches: Batch[] = []
  #inFlight = 0
  #pendingBytes = 0
  #nextSequence?: number
  #requestId?: string
  #format?: string
  #mayConflictWithItself = false
  /** The time of the last successful response with the current request ID. */
  #respondedAt?: number
  #isClosing = false
  #failure?: HeadraceError

  readonly #channel: Channel = {
    isProducer: true,
    isWaiting: () => this.#inFlight > 0,
    // If a gateway has no writer for a late request, it opens one, which takes the ID back from the new socket.
    needsSocket: () =>
      this.options.id !== undefined &&
      (this.#inFlight > 0 || this.#nextSequence === undefined) &&
      (this.#respondedAt === undefined || Date.now() - this.#respondedAt > WRITER_IDLE_MILLIS),
    onStart: id => {
      this.#requestId = id
      if (this.#nextSequence === undefined) {
        this.connection.send({ op: 'producer', id, stream: this.stream, producer: this.id })
      }
      this.#send()
    },
    onMessage: message => this.#receive(message),
    onInterrupt: () => {
      this.#mayConflictWithItself ||= this.#requestId !== undefined && this.options.id === undefined
      this.#requestId = undefined
      this.#respondedAt = undefined
      this.#inFlight = 0
    },
    onFailure: error => this.#fail(error),
    onClose: () =>
      this.#fail(new HeadraceError(0, 'the client was closed; await Producer.close() first to store all events'))
  }

  constructor(
    private readonly connection: Connection,
    private readonly stream: string,
    private readonly options: ProducerOptions
  ) {
    const {
      id = EPHEMERAL_PREFIX + randomName(),
      maxMessageBytes = 1 << 20,
      maxPendingBytes = Math.max(8 << 20, maxMessageBytes)
    } = options
    if (options.id?.startsWith(EPHEMERAL_PREFIX)) {
      throw new TypeError(`producer ID ${id} is reserved for anonymous producers; remove the leading underscore`)
    }
    this.#id = id
    this.#maxEventBytes = requireRange('maxMessageBytes', maxMessageBytes, 4096, 2 ** 30) - REQUEST_OVERHEAD
    this.#maxPendingBytes = requireRange('maxPendingBytes', maxPendingBytes, maxMessageBytes, 2 ** 30)
    connection.attach(this.#channel)
    if (options.id !== undefined) {
      this.#replacePredecessor()
    }
  }

  /** The current producer ID. A random one changes every few days, and cannot be passed to another producer. */
  get id(): string {
    return this.#id
  }

  /** The server fences other sockets only, and would discard one producer's events as duplicates of the other's. */
  #replacePredecessor(): void {
    const byName = namedProducers.get(this.connection) ?? new Map<string, Producer>()
    const name = `${this.stream}/${this.id}`
    const previous = byName.get(name)
    namedProducers.set(this.connection, byName.set(name, this))
    if (previous) {
      previous.#fail(new HeadraceError(409, `producer ${this.id} was replaced by a newer one with the same ID`))
    }
  }

  /** Returns the number of events that had been stored with this producer ID before this producer started. */
  async initialSequence(): Promise<number> {
    return this.#initialSequence.promise
  }

  /**
   * Resolves once the event is durable, with its location. That is undefined if a lost connection has made the event a
   * duplicate. Concurrent calls are batched. Rejects without affecting other events if the event is invalid (`TypeError`) or
   * too large (status 413), or if `maxPendingBytes` is reached (status 429).
   */
  async publish(event: Publishable): Promise<EventLocation | undefined> {
    const batch = this.#add(encode(event))
    const index = batch.events.length - 1
    batch.wantsLocations = true
    await batch.stored.promise
    return batch.response?.locations?.[index] ?? undefined
  }

  /** Publishes events, pausing the source at `maxPendingBytes`. Resolves once all are durable. */
  async publishAll(events: Iterable<Publishable> | AsyncIterable<Publishable>): Promise<void> {
    let last: Batch | undefined
    for await (const event of events) {
      const encoded = encode(event)
      if (encoded.needsRecords) {
        await this.#initialSequence.promise // the format decides whether to stop at this event
      }
      while (this.#batches.length > 0 && this.#pendingBytes + encoded.size > this.#maxPendingBytes) {
        await this.#awaitOldest()
      }
      last = this.#add(encoded)
    }
    await last?.stored.promise
  }

  /** Rejects further events and waits until the pending ones are durable. */
  async close(): Promise<void> {
    this.#isClosing = true
    if (this.#failure) {
      throw this.#failure
    }
    while (this.#batches.length > 0) {
      await this.#awaitOldest()
    }
    this.#initialSequence.reject(new HeadraceError(0, 'the producer is closed'))
    this.connection.detach(this.#channel)
  }

  /** Rejects only if the producer has failed, because an invalid batch concerns only its callers. */
  async #awaitOldest(): Promise<void> {
    await this.#batches[0].stored.promise.catch(() => {})
    if (this.#failure) {
      throw this.#failure
    }
  }

  #formatError(): TypeError {
    return new TypeError(
      `stream ${this.stream} stores only values; omit headers, timestamp and tombstone, or use a stream of records`
    )
  }

  #setFormat(format?: string): void {
    this.#format = format
    for (const batch of this.#batches.filter(({ needsRecords }) => needsRecords && format === 'VALUES')) {
      this.#batches.splice(this.#batches.indexOf(batch), 1)
      this.#pendingBytes -= batch.size
      batch.stored.reject(this.#formatError())
    }
  }

  #add({ json, size, needsRecords }: EncodedEvent): Batch {
    if (this.#failure || this.#isClosing) {
      throw this.#failure ?? new HeadraceError(0, 'the producer is closed')
    }
    if (needsRecords && this.#format === 'VALUES') {
      throw this.#formatError()
    }
    if (size > this.#maxEventBytes) {
      throw new HeadraceError(
        413,
        `the event takes ${size} bytes as JSON, but the limit is ${this.#maxEventBytes}; raise maxMessageBytes and http-message-kib`
      )
    }
    if (this.#pendingBytes + size > this.#maxPendingBytes) {
      throw new HeadraceError(
        429,
        `${this.#pendingBytes} bytes are unacknowledged; await earlier events or use publishAll`
      )
    }
    let batch = this.#batches.at(-1)
    if (
      !batch ||
      !this.#hasRoom(batch, size) ||
      (this.#nextSequence === undefined && batch.needsRecords !== needsRecords)
    ) {
      batch = { events: [], size: 0, stored: new Deferred(), needsRecords }
      this.#batches.push(batch)
      queueMicrotask(() => this.#send())
    }
    batch.events.push(json)
    batch.size += size
    this.#pendingBytes += size
    return batch
  }

  #hasRoom(batch: Batch, size: number): boolean {
    const commas = batch.events.length
    return (
      batch.sequence === undefined &&
      batch.events.length < MAX_BATCH_EVENTS &&
      batch.size + commas + size <= Math.min(MAX_BATCH_BYTES, this.#maxEventBytes)
    )
  }

  #send(): void {
    if (this.#requestId === undefined || this.#nextSequence === undefined) {
      return
    }
    if (this.#isIdOlderThan(ID_RENEWAL_DAYS) && this.#batches[0]?.sequence === undefined) {
      this.#renewId()
      this.#nextSequence = 1
    } else if (this.#isIdOlderThan(ID_EXPIRY_DAYS)) {
      this.#fail(
        new HeadraceError(410, `producer ${this.id} expired before its events were acknowledged; create a new producer`)
      )
      return
    }
    while (this.#inFlight < Math.min(this.#batches.length, MAX_BATCHES_IN_FLIGHT)) {
      const batch = this.#batches[this.#inFlight]
      if (batch.sequence === undefined && this.#inFlight > 0 && this.#isIdOlderThan(ID_RENEWAL_DAYS)) {
        return // a new ID must wait for the batches of this one, to keep their order
      }
      this.#inFlight++
      batch.isResent = batch.sequence !== undefined
      if (batch.sequence === undefined) {
        batch.sequence = this.#nextSequence
        this.#nextSequence += batch.events.length
      }
      batch.response = undefined
      const fields = JSON.stringify({
        op: 'publish',
        id: this.#idOf(batch),
        stream: this.stream,
        producer: this.id,
        sequence: batch.sequence,
        locations: batch.wantsLocations
      })
      this.connection.send(`${fields.slice(0, -1)},"events":[${batch.events.join(',')}]}`)
    }
    if (this.#inFlight > 0) {
      this.connection.expectResponse()
    }
  }

  #renewId(): void {
    this.#id = EPHEMERAL_PREFIX + randomName()
    this.#idCreatedAt = Date.now()
  }

  #isIdOlderThan(days: number): boolean {
    return this.options.id === undefined && Date.now() - this.#idCreatedAt > days * 86_400_000
  }

  #idOf(batch: Batch): string {
    return `${this.#requestId}.${batch.sequence}`
  }

  #receive(message: Message): void {
    if (message.op !== 'error') {
      this.#respondedAt = Date.now()
    }
    const batch = this.#batches.find(candidate => this.#idOf(candidate) === message.id)
    if (batch) {
      batch.response = message
      this.#settle()
    } else if (
      message.op === 'producer' ||
      (this.options.replay && this.#nextSequence === undefined && 'last' in message)
    ) {
      this.#setFormat(message.format)
      this.#nextSequence = message.last + 1
      this.#initialSequence.resolve(message.last)
    } else if (message.op === 'error') {
      this.#recover(errorOf(message))
    }
    this.#send()
  }

  /** Handles responses in sequence order, because a batch can be rejected merely for following a failed one. */
  #settle(): void {
    while (this.#inFlight > 0 && this.#batches[0].response) {
      const { response, size, stored } = this.#batches[0]
      if (response.op === 'error') {
        const isStreamDeleted = response.status === 404 || response.last === 0
        if (isStreamDeleted && this.options.id === undefined && !this.#batches.some(batch => batch.isResent)) {
          this.#restartSequence()
        } else {
          this.#recover(errorOf(response))
        }
        return
      }
      this.#batches.shift()
      this.#inFlight--
      this.#pendingBytes -= size
      stored.resolve()
    }
  }

  /** Sequence numbers end with their stream. Claiming a new ID recreates the stream if its scope allows that, or else fails. */
  #restartSequence(): void {
    this.#renewId()
    this.#nextSequence = undefined
    this.#batches.forEach(batch => (batch.sequence = undefined))
    this.connection.recover(this.#channel, new HeadraceError(503, `stream ${this.stream} was deleted`))
  }

  #recover(error: HeadraceError): void {
    if (error.status === 409 && this.#mayConflictWithItself) {
      // Nobody else knows a random ID, but a late request on an abandoned socket can take it over.
      this.#mayConflictWithItself = false
      this.#requestId = undefined
      this.connection.reconnect(error)
    } else {
      this.connection.recover(this.#channel, error)
    }
  }

  #fail(error: HeadraceError): void {
    this.#failure = error
    this.connection.detach(this.#channel)
    this.#initialSequence.reject(error)
    this.#batches.splice(0).forEach(batch => batch.stored.reject(error))
  }
}
