// Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository.

// The table of events, with their details and downloads.

import { useState } from 'preact/hooks'
import { bytesOf } from '/v1/client.js'
import { Code, Collapsible, Copy, PropertyList } from './components.jsx'
import { highlight } from './contents.js'
import { bytes, formatTime } from './units.js'

const MAX_CELL_CHARACTERS = 100
const COLUMNS = ['time', 'key', 'segment', 'offset', 'size', 'headers', 'value']

/** A segment ID has the epoch in its upper half and the segment number in its lower half. */
const EPOCH = 2 ** 32

/** Gives an event from a page or a subscription both a pointer and its parts, with the segment's number as `segment`. */
export function locate(stream, event) {
  const pointer =
    event.pointer ??
    `${stream}/${event.segment % EPOCH}.#epoch.${Math.floor(event.segment / EPOCH)}:${event.offset}-${event.size}`
  const [, segment, offset, size] = pointer.match(/(\d+)\.#epoch\.\d+:(\d+)-(\d+)$/).map(Number)
  return { ...event, pointer, segment, offset, size }
}

function download(name, parts) {
  const href = URL.createObjectURL(new Blob(parts, { type: 'application/octet-stream' }))
  Object.assign(document.createElement('a'), { href, download: name.replace('/', '-') }).click()
  // The browser reads the blob after the click has returned.
  setTimeout(() => URL.revokeObjectURL(href), 60_000)
}

/** Saves events as envelopes that can be published again. */
export const downloadEvents = (stream, events) =>
  download(
    `${stream}.ndjson`,
    events.map(({ position, received, segment, offset, size, ...envelope }) => `${JSON.stringify(envelope)}\n`)
  )

/** Shows a key or header value, which is text, binary or null. */
const display = (text, base64) =>
  text === '' ? '(empty)' : (text ?? (base64 === undefined ? '(null)' : `base64:${base64}`))

/** A writer can store any 64-bit timestamp, including one that is not a valid date. */
const timeOf = (millis, format) => (Number.isNaN(new Date(millis).getTime()) ? String(millis) : format(millis))

const keyOf = ({ key, keyBase64 }) => ((key ?? keyBase64) === undefined ? '' : display(key, keyBase64))
const headersOf = ({ headers = [] }) => headers.map(({ name, text, base64 }) => `${name}: ${display(text, base64)}`)
const isoTime = millis => new Date(millis).toISOString()

const Value = ({ text, isJson }) =>
  isJson ? highlight(text).map(({ kind, part }) => (kind ? <span class={`json-${kind}`}>{part}</span> : part)) : text

function Details({ event, text, isJson, stream }) {
  // The page of newest events is sorted by time, so its events have no positions.
  const { timestamp, received, position } = event
  return (
    <div class="event">
      <pre tabIndex={0}>
        <Value text={text} isJson={isJson} />
      </pre>
      <PropertyList
        of={[
          timestamp !== undefined && ['time', timeOf(timestamp, isoTime)],
          received !== undefined && ['received at about', isoTime(received)],
          keyOf(event) !== '' && ['key', keyOf(event)],
          ['pointer', event.pointer]
        ]}
      />
      {event.headers && (
        <pre class="headers" tabIndex={0} aria-label="Headers">
          {headersOf(event).join('\n')}
        </pre>
      )}
      <p>
        {!event.tombstone && (
          <>
            <Copy text={event.text ?? event.base64} label="Copy event" />
            <button
              type="button"
              class="plain"
              onClick={() =>
                download(`${stream}-${event.segment}-${event.offset}.${event.text === undefined ? 'bin' : 'txt'}`, [
                  bytesOf(event)
                ])
              }
            >
              Download value
            </button>
          </>
        )}
        {position && (
          <>
            <Copy text={position} label="Copy position" />{' '}
            <a href={`#/streams/${stream}/events?from=${encodeURIComponent(position)}`}>Read after this event</a>
          </>
        )}
      </p>
      {position && (
        <Collapsible title="CLI and JavaScript examples">
          <Code>{`./headrace read ${stream} --from ${position}`}</Code>
          <Code>{`client.subscribe('${stream}', { from: '${position}' })`}</Code>
        </Collapsible>
      )}
    </div>
  )
}

function EventRow({ event, show, stream, isExpanded }) {
  const [isOpen, open] = useState(isExpanded)
  const { line, all, value, isInvalid } = show(event)
  const isJson = value !== undefined
  return (
    <tbody>
      <tr>
        <td>
          {event.timestamp !== undefined
            ? timeOf(event.timestamp, formatTime)
            : event.received !== undefined && `≈ ${formatTime(event.received)}`}
        </td>
        <td>
          <div class="clipped">{keyOf(event).slice(0, MAX_CELL_CHARACTERS)}</div>
        </td>
        <td class="number">{event.segment}</td>
        <td class="number">{event.offset}</td>
        <td class="number">{bytes(event.size)}</td>
        <td>
          <div class="clipped">{headersOf(event).join(', ').slice(0, MAX_CELL_CHARACTERS)}</div>
        </td>
        <td class="value">
          <button type="button" class={isInvalid ? 'problem' : ''} aria-expanded={isOpen} onClick={() => open(!isOpen)}>
            {line ? <Value text={line} isJson={isJson} /> : <span class="quiet">(empty)</span>}
          </button>
        </td>
      </tr>
      {isOpen && (
        <tr class="details">
          <td colSpan={COLUMNS.length}>
            <Details event={event} text={all} isJson={isJson} stream={stream} />
          </td>
        </tr>
      )}
    </tbody>
  )
}

export const EventTable = ({ events, label, ...row }) => (
  <div class="scroll">
    <table class="events" aria-label={label}>
      <thead>
        <tr>
          {COLUMNS.map(name => (
            <th key={name} scope="col" class={['segment', 'offset', 'size'].includes(name) ? 'number' : ''}>
              {name}
            </th>
          ))}
        </tr>
      </thead>
      {events.map(event => (
        <EventRow key={event.pointer} event={event} {...row} />
      ))}
    </table>
  </div>
)
