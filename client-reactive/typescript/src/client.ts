// Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository.

import { append, type AppendOptions } from './append.js'
import { type ClientOptions, Connection } from './connection.js'
import { type BatchHandler, type BatchOptions, Consumer, type ConsumerOptions, type Handler } from './consumer.js'
import type { Publishable } from './events.js'
import { GroupReader, type JoinOptions } from './group.js'
import { HttpSender } from './http.js'
import { Producer, type ProducerOptions } from './producer.js'
import { type SubscribeOptions, Subscription } from './subscription.js'
import { Table } from './table.js'
import { TableWatch, type WatchOptions } from './watch.js'

/** A client whose subscriptions, watches, group readers and producers share one WebSocket, which is open while any of them is. */
export class HeadraceClient {
  readonly #connection: Connection
  readonly #http: HttpSender
  readonly #consumers = new Set<Consumer>()

  /** @param urls one or more gateways of a cluster, such as `https://example.org:10081`, which are tried in turn */
  constructor(urls: string | string[], options: ClientOptions = {}) {
    this.#connection = new Connection([urls].flat(), options)
    this.#http = new HttpSender([urls].flat(), options.token)
  }

  /** Follows the stream `scope/stream`. */
  subscribe(stream: string, options: SubscribeOptions = {}): Subscription {
    return new Subscription(this.#connection, stream, { ...options })
  }

  /** Joins the reader group `scope/group`, and calls a handler for each event: concurrently, but in order for each key. */
  handle(group: string, handler: Handler, options: ConsumerOptions = {}): Consumer {
    requireFunction(handler)
    return this.handleBatches(group, ([delivery]) => handler(delivery), {
      ...options,
      concurrency: options.concurrency ?? 64,
      batchSize: 1
    })
  }

  /** Like `handle`, but passes the events that have arrived during the previous call together. */
  handleBatches(group: string, handler: BatchHandler, options: BatchOptions = {}): Consumer {
    requireFunction(handler)
    const consumer: Consumer = new Consumer(this.#connection, group, handler, options, () =>
      this.#consumers.delete(consumer)
    )
    this.#consumers.add(consumer)
    return consumer
  }

  /** Joins the reader group `scope/group`, for a loop that answers each delivery itself. */
  join(group: string, options: JoinOptions = {}): GroupReader {
    return new GroupReader(this.#connection, group, options)
  }

  /** Creates a producer for the stream `scope/stream`. Reuse it, because opening one takes several round trips. */
  producer(stream: string, options: ProducerOptions = {}): Producer {
    return new Producer(this.#connection, stream, { ...options })
  }

  /**
   * Appends 1 to 1,000 events atomically if the one-segment stream `scope/stream` ends at the expected position. Resolves with
   * the position after them, or rejects with a `PositionConflictError`. After status 0 or 503, they may have been stored.
   */
  append(stream: string, events: Publishable[], options: AppendOptions): Promise<string> {
    return append(this.#connection, stream, events, options)
  }

  /** Follows the entries of the key-value table `scope/table`, across reconnects. */
  watch(table: string, options: WatchOptions = {}): TableWatch {
    return new TableWatch(this.#connection, table, options)
  }

  /** Returns the key-value table `scope/table`, for reading and updating single entries over HTTP. */
  table(name: string): Table {
    return new Table(this.#http, name)
  }

  /** Drains all consumers. Then ends all iterations, rejects unacknowledged events and closes the socket. */
  async close(): Promise<void> {
    if (this.#consumers.size > 0) {
      await Promise.allSettled([...this.#consumers].map(consumer => consumer.close()))
    }
    this.#connection.close()
  }
}

function requireFunction(handler: unknown): void {
  if (typeof handler !== 'function') {
    throw new TypeError(`the handler must be a function, got ${typeof handler}`)
  }
}
