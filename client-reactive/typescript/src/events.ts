// Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository.

/** A record header. It has neither `text` nor `base64` if its value is null. */
export interface Header {
  name: string
  text?: string
  base64?: string
}

/** An event's content. Only streams of records store the key, timestamp and headers. */
export interface Envelope {
  /** The value, if it is valid UTF-8. */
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

/** A stored event. `segment` and `offset` identify it within its stream. */
export interface StreamEvent extends Envelope {
  segment: number
  offset: number
  /** The stored size in bytes, including framing. */
  size: number
}

/** A text value, or an envelope whose value may also be given as `bytes`. */
export type Publishable = string | (Envelope & { bytes?: Uint8Array })

const UTF8 = new TextEncoder()

/** Returns the value of an event or header as bytes, or null if the value is null. */
export function bytesOf({ text, base64 }: Envelope | Header): Uint8Array | null {
  if (base64 !== undefined) {
    return Uint8Array.from(atob(base64), character => character.charCodeAt(0))
  }
  return text === undefined ? null : UTF8.encode(text)
}

/** Encodes an event at once, so that a resend is unaffected by later changes to the object. */
export function encode(event: Publishable): { json: string; size: number } {
  const fields: Exclude<Publishable, string> = typeof event === 'string' ? { text: event } : event
  const { text, bytes, tombstone, key, keyBase64, timestamp, headers } = fields
  if ([text, bytes, fields.base64, tombstone || undefined].filter(value => value !== undefined).length !== 1) {
    throw new TypeError('an event must have exactly one of text, bytes, base64 and tombstone')
  }
  const base64 = bytes ? btoa(Array.from(bytes, byte => String.fromCharCode(byte)).join('')) : fields.base64
  const json = JSON.stringify({ text, base64, tombstone, key, keyBase64, timestamp, headers })
  return { json, size: UTF8.encode(json).length }
}
