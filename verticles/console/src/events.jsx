// Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository.

// Events of a stream: from anywhere, live or not, all or those that fit.

import { useEffect, useMemo, useRef, useState } from 'preact/hooks'
import { choose } from './address.js'
import { avro } from './avro.js'
import { matcher, reader } from './contents.js'
import { follow } from './follow.js'
import { newest, WINDOWS_SECONDS } from './newest.js'
import { Choice, Code, Commands, Copy, Empty, Field, Form, More } from './parts.jsx'
import { get, publish, streamPath } from './server.js'
import { count } from './units.js'

const PAGE = 100
const SCAN = 1000
const MOST_SHOWN = 1000
const MOST_LIVE = 200

/** A stream with so little in it is read from its beginning to find the newest events. */
const LITTLE_BYTES = 100_000

const AS = { auto: 'JSON or text', text: 'Text', hex: 'Bytes', avro: 'Avro' }
const FROM = { newest: 'Newest', earliest: 'Beginning', time: 'A time', place: 'A position' }

const kindOf = from => FROM[from] ? from : from.startsWith('time:') ? 'time' : 'place'

function One({ event, show, full }) {
  const [isOpen, open] = useState(false)
  const { line, all, isWrong } = show(event)
  const bytes = event.position.replace(/^position:/, '')
  return (
    <li>
      <details open={isOpen} onToggle={toggled => open(toggled.currentTarget.open)}>
        <summary class={isWrong ? 'problem' : ''}>{line || <span class="quiet">(empty)</span>}</summary>
        {isOpen && (
          <div class="event">
            <pre tabIndex={0}>{all}</pre>
            <p><Copy text={event.text ?? event.base64} label="Copy event" /> <Copy text={event.position} label="Copy position" /> <a href={`#/streams/${full}/events?from=${encodeURIComponent(event.position)}`}>Read on behind it</a></p>
            <More title="As a command, and in Java">
              <Code>{`./headrace read ${full} --from ${event.position}`}</Code>
              <Code>{`client.reader(StreamName.of("${full}"), Serializers.utf8())
    .from(ReadFrom.position(Position.fromBytes(Base64.getUrlDecoder().decode(
        "${bytes}"))))
    .events()`}</Code>
            </More>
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
  const [said, say] = useState('')
  const run = useRef(0)
  const read = useRef({})
  read.current = { show, fits: find ? matcher(find) : () => true }
  const fitting = events => events.filter(event => read.current.fits(event, read.current.show(event)))

  /** Reads on until there is another page of events that fit, or no more at all. */
  const more = async (before, place, mine) => {
    let events = before
    let next = place
    let looked = 0
    let isEnd = false
    while (!isEnd && events.length < before.length + PAGE && run.current === mine) {
      const page = await get(path, { from: next, limit: find ? SCAN : PAGE })
      looked += page.events.length
      next = page.next
      isEnd = page.events.length === 0
      events = [...events, ...fitting(page.events)].slice(-MOST_SHOWN)
      if (run.current === mine) {
        setShown({ events, next, isEnd, isBusy: !isEnd && events.length < before.length + PAGE })
        say(find ? `Looked at ${count(looked)} events.` : '')
      }
    }
    if (run.current === mine) {
      setShown({ events, next, isEnd })
    }
  }

  useEffect(() => {
    const mine = ++run.current
    let end = () => {}
    setShown({ events: [], isBusy: true })
    say('')
    const begin = async () => {
      if (!isLive) {
        await more([], from, mine)
        return
      }
      const page = await newest(path, PAGE, growth.bytes > LITTLE_BYTES ? [...WINDOWS_SECONDS, Infinity] : [Infinity])
      if (run.current !== mine) {
        return
      }
      setShown({ events: fitting(page.events).slice(-PAGE).reverse(), hasGap: !page.isAtEnd, lacksOlder: page.lacksOlder })
      end = follow(scope, name, page.isAtEnd ? page.next : 'latest', find ? SCAN : MOST_LIVE,
        events => setShown(before => ({ ...before, events: [...fitting(events).slice(-MOST_LIVE).reverse(), ...before.events].slice(0, MOST_LIVE) })), say)
    }
    begin().catch(error => run.current === mine && setShown({ events: [], error }))
    return () => {
      run.current++
      end()
    }
  }, [from, find, isLive])

  const kind = kindOf(from)
  const [asked, ask] = useState()
  const chosen = asked ?? kind
  const pick = next => {
    ask(next)
    if (next === 'newest' || next === 'earliest') {
      choose({ from: next })
    }
  }
  useEffect(() => ask(undefined), [from])
  const { events, next, isEnd, isBusy, hasGap, lacksOlder, error } = shown
  return (
    <>
      <div class="tools">
        <Choice label="From" options={FROM} value={chosen} onChoose={pick} />
        <form class="inline" role="search" onSubmit={event => {
          event.preventDefault()
          choose({ find: new FormData(event.currentTarget).get('find') })
        }}>
          <input type="search" name="find" aria-label="Only events with" placeholder="Text, or field=value" defaultValue={find} key={find} />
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
          <Field label="Behind an event, or at a cut" name="place" required placeholder="position:… or cut:…" defaultValue={kind === 'place' ? from : ''} />
        </Form>
      )}
      {as === 'avro' && <Schema text={schema} onChange={setSchema} error={schemaError} />}
      {error && <p class="problem" role="alert">{error.message}</p>}
      {hasGap && <p role="status">There were too many events to read through to the newest. Some are left out between those that were read and those that come now.</p>}
      {lacksOlder && <p role="status">Before these there are too many events to read through. Begin at a time to see them.</p>}
      {events.length > 0
        ? <ol class="events" aria-label={isLive ? 'Events, the newest first' : 'Events'}>{events.map(event => <One key={event.position} event={event} show={show} full={full} />)}</ol>
        : !isBusy && !error && (find
          ? isLive
            ? <p role="status">None of the newest events fits. <button type="button" onClick={() => choose({ from: 'earliest' })}>Search from the beginning</button></p>
            : <p role="status">No event fits.</p>
          : growth.bytes > 0 ? <p role="status">There is no event from here on.</p> : (
            <Empty title="Nothing has been written yet">
              <p>Write the first event below, or here:</p>
              <Code>{`echo hello | ./headrace write ${full}`}</Code>
              <Code>{`client.writer(StreamName.of("${full}"), Serializers.utf8())
    .write("key", "hello")`}</Code>
            </Empty>
          ))}
      <p class="quiet" role="status">{isBusy ? 'Reading… ' : ''}{said}</p>
      {!isLive && !error && (isBusy && find
        ? <button type="button" onClick={() => {
          run.current++
          setShown({ events, next })
        }}>Stop</button>
        : !isBusy && events.length > 0 && <button type="button" onClick={() => {
          const mine = ++run.current
          setShown({ ...shown, isBusy: true })
          more(events, next, mine).catch(failure => setShown({ ...shown, error: failure }))
        }}>{isEnd ? 'Look for newer ones' : 'Read on'}</button>)}
      {growth.state !== 'sealed' && (
        <More title="Write an event">
          <Form button="Write" action={async ({ key, text }, form) => {
            await publish(scope, name, key, text)
            form.reset()
            return 'Stored durably.'
          }}>
            <Field label="Event" name="text" required />
            <Field label="Routing key" name="key" hint="Events with the same key stay in order." />
          </Form>
        </More>
      )}
      <Commands of={[
        isLive ? `./headrace tail ${full}` : `./headrace read ${full} --from ${from}`,
        `curl -N -H 'Accept: text/event-stream' '${location.origin}${path}?from=${isLive ? 'latest' : encodeURIComponent(from)}'`
      ]} />
    </>
  )
}
