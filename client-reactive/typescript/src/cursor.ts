// Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository.

import { HeadraceError } from './errors.js'
import type { StreamEvent } from './events.js'

const PREFIX = 'position:2.'
const RADIX = 36

/** A position that the client advances itself, because events do not carry one. */
export class Cursor {
  /** The entries of the text form by segment ID, in ascending order. */
  readonly #entries = new Map<number, { label: string; offset: string }>()
  readonly #check: string

  constructor(text: string) {
    const entries = text.slice(PREFIX.length).split('.')
    if (!text.startsWith(PREFIX) || entries.length < 2) {
      throw new HeadraceError(500, `unsupported position "${text}"; upgrade the client`)
    }
    this.#check = entries.pop()!
    let segment = -1
    for (const entry of entries) {
      const label = entry.slice(0, entry.indexOf('-') + 1)
      segment = label ? parseInt(label, RADIX) : segment + 1
      if (!Number.isSafeInteger(segment)) {
        throw new HeadraceError(500, `position "${text}" has a segment ID that JavaScript cannot represent`)
      }
      this.#entries.set(segment, { label, offset: entry.slice(label.length) })
    }
  }

  /** Moves past an event. Returns false if its segment is unknown. */
  advance({ segment, offset, size }: StreamEvent): boolean {
    const entry = this.#entries.get(segment)
    if (entry) {
      entry.offset = (offset + size).toString(RADIX)
    }
    return entry !== undefined
  }

  toString(): string {
    return (
      PREFIX + Array.from(this.#entries.values(), ({ label, offset }) => `${label}${offset}.`).join('') + this.#check
    )
  }
}
