// Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository.

import { requireRange } from './errors.js'
import { type StreamEvent, toEvent } from './events.js'
import type { Message } from './protocol.js'

/** Overrides the retry policy for one failed attempt. */
export interface NackOptions {
  /** Applies `onFailure` without further attempts. */
  permanent?: boolean
  /** The delay before the next attempt, up to one day. Ignored if the error is permanent. */
  delayMillis?: number
}

/** An event that must be answered. Only the first answer counts. If it is lost, the group delivers the event again. */
export interface Delivery extends StreamEvent {
  stream: string
  /** Starts at 1. */
  attempt: number
  /** Marks the event as processed. */
  ack(): void
  /** Counts a failed attempt. */
  nack(error?: unknown, options?: NackOptions): void
  /** Returns the event without counting an attempt. */
  release(): void
  /** Restarts the `ackTimeout`. */
  extendTimeout(): void
}

const MAX_ERROR_CHARACTERS = 1000
const MAX_DELAY_MILLIS = 86_400_000

const unanswered = new WeakSet<Delivery>()

export const isAnswered = (delivery: Delivery) => !unanswered.has(delivery)

/** A stale answer does not end the membership, and its event is delivered again. */
export const isStaleAnswer = (message: Message) => message.op === 'error' && message.field === 'delivery'

/** Replaces unpaired surrogates, which the server rejects and which shortening can create. */
const describe = (error: unknown) =>
  String(error || 'processing failed')
    .slice(0, MAX_ERROR_CHARACTERS)
    .replace(/\p{Cs}/gu, '?')

/** @param send must drop the messages of a membership that has ended */
export function toDelivery({ op: _, id, delivery, ...event }: Message, send: (message: Message) => void): Delivery {
  const request = (op: string, fields?: object) => {
    if (op === 'extend' ? unanswered.has(result) : unanswered.delete(result)) {
      send({ op, id, delivery, ...fields })
    }
  }
  const answers: Pick<Delivery, 'ack' | 'nack' | 'release' | 'extendTimeout'> = {
    ack: () => request('ack'),
    nack: (error, { permanent, delayMillis } = {}) => {
      requireRange('delayMillis', delayMillis ?? 0, 0, MAX_DELAY_MILLIS)
      request('nack', { error: describe(error), ...(permanent ? { permanent: true } : { delayMillis }) })
    },
    release: () => request('release'),
    extendTimeout: () => request('extend')
  }
  const result: Delivery = Object.assign(toEvent(event) as Delivery, answers)
  unanswered.add(result)
  return result
}
