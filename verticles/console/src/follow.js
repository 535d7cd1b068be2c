// Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository.

// Events of a stream as they come, over a WebSocket.

const RECONNECT_MILLIS = 1000

/** Nobody reads faster than this. The server sends no more than the page has asked for. */
const LOOK_MILLIS = 250

/** So many looks in a row that could not take all that was there: it is better to go on at the end. */
const BUSY_LOOKS = 8

/**
 * Hands events to `take`, some at a time; a page that nobody looks at asks for none. Goes on where it was after a lost connection.
 * If more come than can be shown, some are left out.
 *
 * @param permits most events in a look
 * @param tell gets words on how it is
 * @returns what ends it
 */
export function follow(scope, stream, from, permits, take, tell) {
  let socket
  let place = from
  let waiting = []
  let busy = 0
  let isOver = false
  let timer

  const send = message => {
    if (socket?.readyState === WebSocket.OPEN) {
      socket.send(JSON.stringify({ id: 'events', ...message }))
    }
  }
  const hand = () => {
    timer = undefined
    if (document.hidden) {
      timer = setTimeout(hand, LOOK_MILLIS)
      return
    }
    const events = waiting
    waiting = []
    busy = events.length >= permits ? busy + 1 : 0
    take(events)
    if (busy >= BUSY_LOOKS) {
      busy = 0
      place = 'latest'
      tell('More comes than can be shown. Some events are left out.')
      socket.close()
    } else {
      send({ op: 'permit', permits: events.length })
    }
  }
  const receive = message => {
    if (message.op === 'event') {
      place = message.position
      waiting.push(message)
      timer ??= setTimeout(hand, LOOK_MILLIS)
    } else if (message.op === 'subscribed') {
      place = message.from ?? place
    } else if (message.status === 503) {
      // Such as while the server starts: comes again.
      socket.close()
    } else {
      isOver = true
      socket.close()
      tell(message.op === 'ended' ? 'The stream is sealed. This is its end.' : message.detail)
    }
  }
  const connect = () => {
    if (isOver) {
      return
    }
    const mine = new WebSocket(`${location.origin.replace(/^http/, 'ws')}/v1/socket`)
    socket = mine
    mine.onopen = () => send({ op: 'subscribe', stream: `${scope}/${stream}`, from: place, permits })
    mine.onmessage = message => isOver || mine !== socket || receive(JSON.parse(message.data))
    mine.onclose = () => {
      if (!isOver && mine === socket) {
        setTimeout(connect, place === 'latest' ? 0 : RECONNECT_MILLIS)
      }
    }
  }
  connect()
  return () => {
    isOver = true
    clearTimeout(timer)
    waiting = []
    socket.close()
  }
}
