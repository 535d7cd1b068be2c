// Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository.

import { AnswerSender } from './answers.js'
import type { Channel, Connection } from './connection.js'
import { type Delivery, isAnswered, isStaleAnswer, toDelivery } from './delivery.js'
import { HeadraceError, requireRange } from './errors.js'
import type { MemberOptions } from './group.js'
import { Lease } from './lease.js'
import { errorOf, type Message, randomName } from './protocol.js'

export interface ConsumerOptions extends MemberOptions {
  /** The maximum number of calls in progress, 1 to 1,000 (default 64, or 1 for batches). */
  concurrency?: number
  /** The seconds that `close` waits for the calls in progress (default 25). */
  drainTimeout?: number
}

/** Processes an event. Unless it answers the delivery itself, its result is an `ack`, and an error a `nack`. */
export type Handler = (delivery: Delivery) => unknown

export interface BatchOptions extends ConsumerOptions {
  /** The maximum number of events in a call, 1 to 1,000 (default 100). */
  batchSize?: number
}

/** Processes events with different keys. After an error, it is called again for each of them alone. */
export type BatchHandler = (deliveries: Delivery[]) => unknown

/** Calls a handler for this member's share of a group's events. It requests only as many events as it can start. */
export class Consumer {
  /** Resolves when the consumer has been closed or the group has ended. Rejects after a permanent failure. */
  readonly completion: Promise<void>

  readonly #options: MemberOptions
  readonly #concurrency: number
  readonly #drainTimeout: number
  readonly #batchSize: number

  /** After a reconnect, a delivery waits here while a call of the previous membership has its key. */
  readonly #waiting = new Map<string, Delivery>()
  readonly #busyKeys = new Set<string>()

  /** The deliveries of failed batches. */
  readonly #isolated = new WeakSet<Delivery>()

  #settle!: (error?: HeadraceError) => void
  #state: 'running' | 'paused' | 'closing' | 'closed' = 'running'
  #id?: string
  #lease?: Lease
  #answers?: AnswerSender
  #calls = 0
  #hasJoined = false
  #permits = 0
  #error?: HeadraceError
  #drainTimer?: ReturnType<typeof setTimeout>

  readonly #channel: Channel = {
    onStart: id => {
      if (this.#state === 'closing') {
        return // joining would replace a successor with the same name
      }
      this.#id = id
      this.#lease = new Lease(this.connection, id, this.#options.sessionTimeout)
      this.#answers = new AnswerSender(id, answer => id === this.#id && this.connection.send(answer))
      this.#permits = 0
      this.connection.send({ ...this.#options, op: 'join', id, group: this.group, permits: 0 })
    },
    onMessage: message => {
      this.#receive(message)
      this.#advance()
    },
    onInterrupt: () => this.#forgetMembership(),
    onFailure: error => this.#onEnded(error),
    onClose: () => void this.close()
  }

  constructor(
    private readonly connection: Connection,
    private readonly group: string,
    private readonly handler: BatchHandler,
    { concurrency = 1, batchSize = 100, drainTimeout = 25, reader = randomName(), ...options }: BatchOptions,
    private readonly onClosed: () => void
  ) {
    this.#batchSize = requireRange('batchSize', batchSize, 1, 1000)
    this.#options = { ...options, reader }
    this.#concurrency = requireRange('concurrency', concurrency, 1, 1000)
    this.#drainTimeout = requireRange('drainTimeout', drainTimeout, 0, 86_400)
    this.completion = new Promise((resolve, reject) => (this.#settle = error => (error ? reject(error) : resolve())))
    connection.attach(this.#channel)
  }

  /** Starts no further calls until `resume`. The consumer stays in its group. */
  pause(): void {
    if (this.#state === 'running') {
      this.#state = 'paused'
      this.#advance()
    }
  }

  /** Continues after `pause`. */
  resume(): void {
    if (this.#state === 'paused') {
      this.#state = 'running'
      this.#advance()
    }
  }

  /** Starts no further calls, waits for those in progress, and leaves the group. Returns `completion`. */
  close(): Promise<void> {
    if (this.#state === 'running' || this.#state === 'paused') {
      this.#state = 'closing'
      this.#drainTimer = setTimeout(() => {
        const problem = `a call exceeded the drainTimeout of ${this.#drainTimeout} seconds`
        this.#error ??= new HeadraceError(408, `${problem}; its event will be delivered again`)
        this.#leave()
      }, this.#drainTimeout * 1000)
      this.#advance()
    }
    return this.completion
  }

  #receive(message: Message): void {
    if (message.op === 'joined') {
      this.#hasJoined = true
    } else if (message.op === 'event') {
      this.#permits--
      const answers = this.#answers!
      answers.expect(message.delivery)
      this.#waiting.set(
        message.delivery,
        toDelivery(message, answer => answers.answer(answer))
      )
    } else if (message.op === 'pong') {
      this.#lease?.onPong()
    } else if (message.op === 'recall') {
      this.#release(message.delivery)
    } else if (message.op === 'ended') {
      this.#onEnded()
    } else if (message.op === 'error' && !isStaleAnswer(message)) {
      this.connection.recover(this.#channel, errorOf(message))
    }
  }

  #release(id: string): void {
    this.#waiting.get(id)?.release()
    this.#waiting.delete(id)
  }

  #advance(): void {
    while (
      this.#state === 'running' &&
      this.#calls < this.#concurrency &&
      this.#waiting.size > 0 &&
      this.#lease?.check()
    ) {
      const batch = this.#takeBatch()
      if (batch.size === 0) {
        break
      }
      void this.#call(batch)
    }
    if (this.#state !== 'running') {
      this.#waiting.forEach((_, id) => this.#release(id))
    }
    if (this.#state === 'running' && this.#hasJoined) {
      this.#grantPermits()
    } else if (this.#state === 'closing' && this.#busyKeys.size === 0) {
      this.#leave()
    }
  }

  #keyOf(id: string, { stream, key, keyBase64, segment }: Delivery): string {
    return this.#options.keyOrder === false ? id : `${stream}/${key ?? keyBase64 ?? segment}`
  }

  #takeBatch(): Map<string, Delivery> {
    const batch = new Map<string, Delivery>()
    for (const [id, delivery] of this.#waiting) {
      const isAlone = delivery.attempt > 1 || this.#isolated.has(delivery)
      if (!this.#busyKeys.has(this.#keyOf(id, delivery)) && !(isAlone && batch.size > 0)) {
        this.#busyKeys.add(this.#keyOf(id, delivery))
        this.#waiting.delete(id)
        if (batch.set(id, delivery).size === this.#batchSize || isAlone) {
          break
        }
      }
    }
    return batch
  }

  #grantPermits(): void {
    // The next batch fills while the calls are in progress.
    const capacity = this.#batchSize === 1 ? this.#concurrency : (this.#concurrency + 1) * this.#batchSize
    const permits = capacity - this.#busyKeys.size - this.#waiting.size - this.#permits
    if (permits > this.#permits) {
      this.#permits += permits
      this.connection.send({ op: 'permit', id: this.#id!, permits })
    }
  }

  async #call(batch: Map<string, Delivery>): Promise<void> {
    const membership = this.#id
    this.#calls++
    try {
      await this.handler.call(undefined, [...batch.values()])
      batch.forEach(delivery => delivery.ack())
    } catch (error) {
      for (const [id, delivery] of batch) {
        if (this.#state === 'closing') {
          delivery.release() // the application's shutdown may have caused the error
        } else if (batch.size === 1) {
          delivery.nack(error)
        } else if (membership === this.#id && !isAnswered(delivery)) {
          this.#isolated.add(delivery)
          this.#waiting.set(id, delivery)
        }
      }
    }
    this.#calls--
    batch.forEach((delivery, id) => this.#busyKeys.delete(this.#keyOf(id, delivery)))
    this.#advance()
  }

  #forgetMembership(): void {
    this.#lease?.close()
    this.#id = undefined
    this.#hasJoined = false
    this.#waiting.clear()
  }

  #onEnded(error?: HeadraceError): void {
    this.#error = error
    this.#forgetMembership()
    this.connection.detach(this.#channel)
    void this.close()
  }

  #leave(): void {
    this.#state = 'closed'
    clearTimeout(this.#drainTimer)
    this.#answers?.flush()
    if (this.#id) {
      this.connection.send({ op: 'unsubscribe', id: this.#id })
    }
    this.#forgetMembership()
    this.connection.detach(this.#channel)
    this.onClosed()
    this.#settle(this.#error)
  }
}
