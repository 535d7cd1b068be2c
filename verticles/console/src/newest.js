// Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository.

// The newest events of a stream. Streams are read forwards only, and nobody knows where the last hundred events begin.

import { get } from './server.js'

const PAGE = 1000
const MOST_PAGES = 10

/** The server ends a page with the event that brings it to this size. */
const PAGE_CHARACTERS = 1 << 20

/** How far to look back, one after the other, up to a day. */
export const WINDOWS_SECONDS = [10, 60, 600, 3600, 86_400]

const isFull = events => events.length === PAGE
  || events.reduce((sum, { position, text, base64 }) => sum + position.length + (text ?? base64).length, 0) >= PAGE_CHARACTERS

/** Reads to the end, unless that is too far, and keeps the last events. */
async function toEnd(path, from) {
  let read = { events: [], next: from, isAtEnd: false }
  for (let page = 0; page < MOST_PAGES && !read.isAtEnd; page++) {
    const { events, next } = await get(path, { from: read.next, limit: PAGE })
    read = { events: [...read.events, ...events].slice(-PAGE), next, isAtEnd: !isFull(events) }
  }
  return read
}

/**
 * Looks further and further back until there are enough events, or too many to read through.
 *
 * @param windows seconds to look back; Infinity for the whole stream
 * @returns {{events: object[], next: string, isAtEnd: boolean, lacksOlder?: boolean}} the oldest event first. Without `isAtEnd` there
 *   are newer ones, and the page has to say so. With `lacksOlder` they are fewer than wanted, although there are more.
 */
export async function newest(path, wanted, windows) {
  let found
  for (const seconds of windows) {
    const read = await toEnd(path, seconds === Infinity ? 'earliest' : `time:${new Date(Date.now() - seconds * 1000).toISOString()}`)
    if (!read.isAtEnd) {
      return found?.events.length > 0 ? { ...found, lacksOlder: true } : read
    }
    found = read
    if (found.events.length >= wanted) {
      break
    }
  }
  return found
}
