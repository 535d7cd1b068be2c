// Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository.

// Tails a stream at a rate that the page can display.

import { HeadraceClient } from '/v1/client.js'

/** Display update interval. */
const REFRESH_MILLIS = 250

/** Number of consecutive full batches after which the subscription skips to the tail. */
const MAX_FULL_BATCHES = 8

/**
 * Delivers batches of events to `take`. Pauses while the page is hidden, and skips events if the display cannot keep up.
 *
 * @param page the page of events to continue
 * @param prefetch maximum batch size
 * @param onStatus receives status messages
 * @returns a function that cancels the subscription
 */
export function follow(stream, page, prefetch, take, onStatus) {
  const cancellation = new AbortController()
  const { signal } = cancellation
  let subscription
  let waiting = []
  let fullBatches = 0
  let isBehind = !page.caughtUp
  let resume
  let timer
  const client = new HeadraceClient(location.origin, {
    onConnect: () => onStatus(''),
    onRetry: error => {
      isBehind = true
      if (error.status === 0) {
        onStatus('The connection for live events was lost. Reconnecting…')
      }
    }
  })

  const deliver = () => {
    if (document.hidden) {
      timer = setTimeout(deliver, REFRESH_MILLIS)
      return
    }
    timer = undefined
    isBehind = waiting.length >= prefetch
    fullBatches = isBehind ? fullBatches + 1 : 0
    take(waiting)
    waiting = []
    if (fullBatches >= MAX_FULL_BATCHES) {
      fullBatches = 0
      onStatus('Events are arriving too fast to display. Some events were skipped.')
      const previous = subscription
      read('latest')
      previous.close()
    }
    resume?.()
  }
  const read = async start => {
    const events = (subscription = client.subscribe(stream, { from: start, prefetch, signal }))
    try {
      for await (const event of events) {
        // At the tail, an event arrives here at about the time that the server received it.
        waiting.push({ ...event, position: events.position, received: isBehind ? undefined : Date.now() })
        timer ??= setTimeout(deliver, REFRESH_MILLIS)
        if (waiting.length >= prefetch) {
          await new Promise(resolve => {
            resume = resolve
          })
        }
      }
      if (events === subscription && !signal.aborted) {
        onStatus('Reached the end of the sealed stream.')
      }
    } catch (error) {
      onStatus(error.message)
    }
  }
  read(page.next)
  return () => {
    cancellation.abort()
    clearTimeout(timer)
  }
}
