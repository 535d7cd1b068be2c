// Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository.

// Tails a stream over a WebSocket.

const RECONNECT_MILLIS = 1000

/** Display update interval. Permits keep the server from sending faster than the page consumes. */
const REFRESH_MILLIS = 250

/** Number of consecutive full batches after which the subscription skips to the tail. */
const MAX_FULL_BATCHES = 8

/**
 * Delivers batches of events to `take`. Pauses while the page is hidden, resumes after a connection loss, and skips events
 * if the display cannot keep up.
 *
 * @param permits maximum batch size
 * @param onStatus receives status messages
 * @returns a function that cancels the subscription
 */
export function follow(scope, stream, from, permits, take, onStatus) {
  let socket
  let position = from
  let waiting = []
  let busy = 0
  let isCancelled = false
  let timer

  const send = message => {
    if (socket?.readyState === WebSocket.OPEN) {
      socket.send(JSON.stringify({ id: 'events', ...message }))
    }
  }
  const deliver = () => {
    timer = undefined
    if (document.hidden) {
      timer = setTimeout(deliver, REFRESH_MILLIS)
      return
    }
    const events = waiting
    waiting = []
    busy = events.length >= permits ? busy + 1 : 0
    take(events)
    if (busy >= MAX_FULL_BATCHES) {
      busy = 0
      position = 'latest'
      onStatus('Events are arriving too fast to display. Some events were skipped.')
      socket.close()
    } else {
      send({ op: 'permit', permits: events.length })
    }
  }
  const receive = message => {
    if (message.op === 'event') {
      position = message.position
      waiting.push(message)
      timer ??= setTimeout(deliver, REFRESH_MILLIS)
    } else if (message.op === 'subscribed') {
      position = message.from ?? position
    } else if (message.status === 503) {
      // Transient, for example during startup. Closing triggers a reconnect.
      socket.close()
    } else {
      isCancelled = true
      socket.close()
      onStatus(message.op === 'ended' ? 'Reached the end of the sealed stream.' : message.detail)
    }
  }
  const connect = () => {
    if (isCancelled) {
      return
    }
    const connection = new WebSocket(`${location.origin.replace(/^http/, 'ws')}/v1/socket`)
    socket = connection
    connection.onopen = () => send({ op: 'subscribe', stream: `${scope}/${stream}`, from: position, permits })
    connection.onmessage = message => isCancelled || connection !== socket || receive(JSON.parse(message.data))
    connection.onclose = () => {
      if (!isCancelled && connection === socket) {
        setTimeout(connect, position === 'latest' ? 0 : RECONNECT_MILLIS)
      }
    }
  }
  connect()
  return () => {
    isCancelled = true
    clearTimeout(timer)
    waiting = []
    socket.close()
  }
}
