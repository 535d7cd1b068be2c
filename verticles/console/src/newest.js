// Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository.

// Finds a stream's newest events. Streams can only be read forwards and are not indexed by event count.

import { get } from './server.js'

const PAGE = 1000
const MAX_PAGES = 10

/** The server ends a page once it reaches this size. */
const PAGE_CHARACTERS = 1 << 20

/** Successive lookback windows, up to one day. */
export const WINDOWS_SECONDS = [10, 60, 600, 3600, 86_400]

/** Overestimates the size slightly, which costs at most one more request. */
const isFull = events => events.length === PAGE || JSON.stringify(events).length >= PAGE_CHARACTERS

/** Reads to the tail or the page limit and keeps the last events. */
async function readToTail(path, from) {
  let read = { events: [], next: from, isAtEnd: false }
  for (let page = 0; page < MAX_PAGES && !read.isAtEnd; page++) {
    const { events, next } = await get(path, { from: read.next, limit: PAGE })
    read = { events: [...read.events, ...events].slice(-PAGE), next, isAtEnd: !isFull(events) }
  }
  return read
}

/**
 * Widens the lookback window until it contains enough events or exceeds the scan limit.
 *
 * @param windows lookback windows in seconds; Infinity for the entire stream
 * @returns {{events: object[], next: string, isAtEnd: boolean, lacksOlder?: boolean}} events, oldest first. If `isAtEnd` is
 * false, newer events exist and the caller must indicate that. `lacksOlder` means the scan limit cut the result short.
 */
export async function newest(path, wanted, windows) {
  let found
  for (const seconds of windows) {
    const read = await readToTail(path, seconds === Infinity ? 'earliest' : `time:${new Date(Date.now() - seconds * 1000).toISOString()}`)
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
