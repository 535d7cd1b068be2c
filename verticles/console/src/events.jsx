// Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository.

// Event browser with start position, live tailing and filtering.

import { useEffect, useMemo, useRef, useState } from 'preact/hooks'
import { choose } from './address.js'
import { avro } from './avro.js'
import { matcher, reader } from './contents.js'
import { follow } from './follow.js'
import { newest, WINDOWS_SECONDS } from './newest.js'
import { Choice, Code, Commands, Copy, Empty, Field, Form, Collapsible, PropertyList } from './components.jsx'
import { get, publish, streamPath } from './server.js'
import { count, formatTime } from './units.js'

const PAGE = 100
const SCAN = 1000
const MAX_SHOWN = 1000
const MAX_LIVE = 200

/** Streams up to this size are scanned from the head to find the newest events. */
const FULL_SCAN_MAX_BYTES = 100_000

const AS = { auto: 'JSON or text', text: 'Text', hex: 'Bytes', avro: 'Avro' }
const FROM = { newest: 'Newest', earliest: 'Beginning', time: 'Time', place: 'Position' }

const kindOf = from => FROM[from] ? from : from.startsWith('time:') ? 'time' : 'place'

const MAX_KEY_CHARACTERS = 40

/** Shows a key or header value, which is text, binary or null. */
const display = (text, base64) => text === '' ? '(empty)' : text ?? (base64 === undefined ? '(null)' : `base64:${base64}`)

/** A writer can store any 64-bit timestamp, including one that is not a valid date. */
const timeOf = (millis, format) => Number.isNaN(new Date(millis).getTime()) ? String(millis) : format(millis)

function Metadata({ event: { pointer, timestamp, key, keyBase64, headers = [] } }) {
  return (
    <>
      <PropertyList of={[
        timestamp !== undefined && ['time', timeOf(timestamp, millis => new Date(millis).toISOString())],
        (key ?? keyBase64) !== undefined && ['key', display(key, keyBase64)],
        ['pointer', pointer]
      ]} />
      {headers.length > 0 && <pre class="headers" tabIndex={0} aria-label="Headers">{headers.map(({ name, text, base64 }) => `${name}: ${display(text, base64)}`).join('\n')}</pre>}
    </>
  )
}

function EventRow({ event, show, full }) {
  const [isOpen, open] = useState(false)
  const { line, all, isInvalid } = show(event)
  const bytes = event.position.replace(/^position:/, '')
  return (
    <li>
      <details open={isOpen} onToggle={toggled => open(toggled.currentTarget.open)}>
        <summary class={isInvalid ? 'problem' : ''}>
          {event.timestamp !== undefined && <span class="quiet">{timeOf(event.timestamp, formatTime)} </span>}
          {(event.key ?? event.keyBase64) !== undefined && <b>{display(event.key, event.keyBase64).slice(0, MAX_KEY_CHARACTERS)} </b>}
          {line || <span class="quiet">(empty)</span>}
        </summary>
        {isOpen && (
          <div class="event">
            <pre tabIndex={0}>{all}</pre>
            <Metadata event={event} />
            <p>{!event.tombstone && <Copy text={event.text ?? event.base64} label="Copy event" />} <Copy text={event.position} label="Copy position" /> <a href={`#/streams/${full}/events?from=${encodeURIComponent(event.position)}`}>Read after this event</a></p>
            <Collapsible title="CLI and Java examples">
              <Code>{`./headrace read ${full} --from ${event.position}`}</Code>
              <Code>{`client.reader(StreamName.of("${full}"), Serializers.utf8())
    .from(ReadFrom.position(Position.fromBytes(Base64.getUrlDecoder().decode(
        "${bytes}"))))
    .events()`}</Code>
            </Collapsible>
          </div>
        )}
      </details>
    </li>
  )
}

function Schema({ text, onChange, error }) {
  return (
    <label class="wide">
      <span>Avro schema (JSON)</span>
      <textarea rows={4} spellcheck={false} value={text} onInput={event => onChange(event.currentTarget.value)} placeholder='{"type": "record", "name": "Order", "fields": [{"name": "id", "type": "long"}]}' />
      {error && <small class="problem">{error}</small>}
    </label>
  )
}

function decoder(text) {
  if (!text) {
    return {}
  }
  try {
    return { decode: avro(JSON.parse(text)) }
  } catch (error) {
    return { error: error.message }
  }
}

export function Events({ scope, name, query, growth }) {
  const { from = 'newest', find = '', as = 'auto' } = query
  const full = `${scope}/${name}`
  const path = `${streamPath(scope, name)}/events`
  const [schema, setSchema] = useState('')
  const { decode, error: schemaError } = useMemo(() => decoder(schema), [schema])
  const show = useMemo(() => reader(as, decode), [as, decode])
  const isLive = from === 'newest'
  const [shown, setShown] = useState({ events: [] })
  const [statusText, showStatus] = useState('')
  const run = useRef(0)
  const read = useRef({})
  read.current = { show, matches: find ? matcher(find) : () => true }
  const filterEvents = events => events.filter(event => read.current.matches(event, read.current.show(event)))

  /** Reads until another page of matching events is found or the tail is reached. */
  const more = async (before, place, runId) => {
    let events = before
    let next = place
    let scanned = 0
    let isEnd = false
    while (!isEnd && events.length < before.length + PAGE && run.current === runId) {
      const page = await get(path, { from: next, limit: find ? SCAN : PAGE })
      scanned += page.events.length
      next = page.next
      isEnd = page.events.length === 0
      events = [...events, ...filterEvents(page.events)].slice(-MAX_SHOWN)
      if (run.current === runId) {
        setShown({ events, next, isEnd, isBusy: !isEnd && events.length < before.length + PAGE })
        showStatus(find ? `Scanned ${count(scanned)} events.` : '')
      }
    }
    if (run.current === runId) {
      setShown({ events, next, isEnd })
    }
  }

  useEffect(() => {
    const runId = ++run.current
    let end = () => {}
    setShown({ events: [], isBusy: true })
    showStatus('')
    const begin = async () => {
      if (!isLive) {
        await more([], from, runId)
        return
      }
      const page = await newest(path, PAGE, growth.bytes > FULL_SCAN_MAX_BYTES ? [...WINDOWS_SECONDS, Infinity] : [Infinity])
      if (run.current !== runId) {
        return
      }
      setShown({ events: filterEvents(page.events).slice(-PAGE).reverse(), hasGap: !page.isAtEnd, lacksOlder: page.lacksOlder })
      end = follow(scope, name, page.isAtEnd ? page.next : 'latest', find ? SCAN : MAX_LIVE,
        events => setShown(before => ({ ...before, events: [...filterEvents(events).slice(-MAX_LIVE).reverse(), ...before.events].slice(0, MAX_LIVE) })), showStatus)
    }
    begin().catch(error => run.current === runId && setShown({ events: [], error }))
    return () => {
      run.current++
      end()
    }
  }, [from, find, isLive])

  const kind = kindOf(from)
  const [selectedKind, setSelectedKind] = useState()
  const chosen = selectedKind ?? kind
  const pick = next => {
    setSelectedKind(next)
    if (next === 'newest' || next === 'earliest') {
      choose({ from: next })
    }
  }
  useEffect(() => setSelectedKind(undefined), [from])
  const { events, next, isEnd, isBusy, hasGap, lacksOlder, error } = shown
  return (
    <>
      <div class="tools">
        <Choice label="From" options={FROM} value={chosen} onChoose={pick} />
        <form class="inline" role="search" onSubmit={event => {
          event.preventDefault()
          choose({ find: new FormData(event.currentTarget).get('find') })
        }}>
          <input type="search" name="find" aria-label="Filter events" placeholder="Text, or field=value" defaultValue={find} key={find} />
          <button>Find</button>
        </form>
        <label class="inline">Show as <select value={as} onChange={event => choose({ as: event.currentTarget.value })}>
          {Object.entries(AS).map(([key, text]) => <option key={key} value={key}>{text}</option>)}
        </select></label>
      </div>
      {chosen === 'time' && (
        <Form button="Read" action={({ time }) => choose({ from: `time:${new Date(time).toISOString()}` })}>
          <Field label="First event at or after" name="time" type="datetime-local" step={1} required defaultValue={kind === 'time' ? new Date(Date.parse(from.slice(5)) - new Date().getTimezoneOffset() * 60_000).toISOString().slice(0, 19) : ''} />
        </Form>
      )}
      {chosen === 'place' && (
        <Form button="Read" action={({ place }) => choose({ from: place.trim() })}>
          <Field label="Event position or stream cut" name="place" required placeholder="position:… or cut:…" defaultValue={kind === 'place' ? from : ''} />
        </Form>
      )}
      {as === 'avro' && <Schema text={schema} onChange={setSchema} error={schemaError} />}
      {error && <p class="problem" role="alert">{error.message}</p>}
      {hasGap && <p role="status">Scan limit reached before the newest event. Some events between the loaded and live events are not shown.</p>}
      {lacksOlder && <p role="status">Older events exceed the scan limit. Select a start time to view them.</p>}
      {events.length > 0
        ? <ol class="events" aria-label={isLive ? 'Events, newest first' : 'Events'}>{events.map(event => <EventRow key={event.position} event={event} show={show} full={full} />)}</ol>
        : !isBusy && !error && (find
          ? isLive
            ? <p role="status">No recent events match. <button type="button" onClick={() => choose({ from: 'earliest' })}>Search from the beginning</button></p>
            : <p role="status">No matching events.</p>
          : growth.bytes > 0 ? <p role="status">No events after this position.</p> : (
            <Empty title="No events yet">
              <p>Write the first event below, or use the CLI or Java client:</p>
              <Code>{`echo hello | ./headrace write ${full}`}</Code>
              <Code>{`client.writer(StreamName.of("${full}"), Serializers.utf8())
    .write("key", "hello")`}</Code>
            </Empty>
          ))}
      <p class="quiet" role="status">{isBusy ? 'Reading… ' : ''}{statusText}</p>
      {!isLive && !error && (isBusy && find
        ? <button type="button" onClick={() => {
          run.current++
          setShown({ events, next })
        }}>Stop</button>
        : !isBusy && events.length > 0 && <button type="button" onClick={() => {
          const runId = ++run.current
          setShown({ ...shown, isBusy: true })
          more(events, next, runId).catch(failure => setShown({ ...shown, error: failure }))
        }}>{isEnd ? 'Check for new events' : 'Load more'}</button>)}
      {growth.state !== 'sealed' && (
        <Collapsible title="Write an event">
          <Form button="Write" action={async ({ key, text }, form) => {
            await publish(scope, name, key, text)
            form.reset()
            return 'Stored durably.'
          }}>
            <Field label="Event" name="text" required />
            <Field label="Routing key" name="key" hint="Events with the same key stay in order." />
          </Form>
        </Collapsible>
      )}
      <Commands of={[
        isLive ? `./headrace tail ${full}` : `./headrace read ${full} --from ${from}`,
        `curl -N -H 'Accept: text/event-stream' '${location.origin}${path}?from=${isLive ? 'latest' : encodeURIComponent(from)}'`
      ]} />
    </>
  )
}
