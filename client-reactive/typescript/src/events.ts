// Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository.

/** A record header. It has neither `text` nor `base64` if its value is null. */
export interface Header {
  name: string
  text?: string
  base64?: string
}

/** An event's content. Only streams of records store the key, timestamp and headers. */
export interface Envelope {
  /** The value, if it is valid UTF-8 and not a long run of control characters. */
  text?: string
  /** The value, if it is not in `text`. */
  base64?: string
  /** True if the value is null. */
  tombstone?: boolean
  /** The routing key. Events with the same key stay in order. */
  key?: string
  keyBase64?: string
  /** Milliseconds since the Unix epoch. */
  timestamp?: number
  headers?: Header[]
}

/** The position of a stored event. `segment` and `offset` identify it within its stream. */
export interface EventLocation {
  segment: number
  offset: number
  /** The stored size in bytes, including framing. */
  size: number
}

/** A stored event. */
export interface StreamEvent extends Envelope, EventLocation {
  /** Parses the value as JSON. Returns null for a tombstone, and throws a `SyntaxError` for any other value that is not JSON. */
  json<T = any>(): T
  /** Returns the text of the last header with this name, or undefined if it is absent, null or binary. */
  header(name: string): string | undefined
}

export const EVENT_METHODS = {
  json(this: Envelope) {
    if (this.base64 !== undefined) {
      throw new SyntaxError('the value is binary instead of JSON; use bytesOf')
    }
    return JSON.parse(this.text ?? 'null')
  },
  header(this: Envelope, name: string) {
    return this.headers?.filter(header => header.name === name).at(-1)?.text
  }
}

/** Adds the methods to the fields of a message. */
export const toEvent = (fields: object): StreamEvent => Object.assign(Object.create(EVENT_METHODS), fields)

/** A text value, or an envelope whose value may also be given as `bytes`. */
export type Publishable = string | (Envelope & { bytes?: Uint8Array })

export const UTF8 = new TextEncoder()

export const toBase64 = (bytes: Uint8Array) => btoa(Array.from(bytes, byte => String.fromCharCode(byte)).join(''))

/** Returns the value of an event, header or table entry as bytes, or null if the value is null. */
export function bytesOf({ text, base64 }: Envelope | Header): Uint8Array | null {
  if (base64 !== undefined) {
    return Uint8Array.from(atob(base64), character => character.charCodeAt(0))
  }
  return text === undefined ? null : UTF8.encode(text)
}
