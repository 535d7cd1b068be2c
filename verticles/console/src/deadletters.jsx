// Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository.

// Lists and replays the pending dead letters of a stream.

import { useState } from 'preact/hooks'
import { Commands, Empty, Field, Form, Link, Loader, Table } from './components.jsx'
import { usePolling } from './polling.js'
import { get, post, streamPath } from './server.js'
import { formatTime, plural } from './units.js'

const MAX_CHARACTERS = 200

const shorten = (text = '') => (text.length > MAX_CHARACTERS ? `${text.slice(0, MAX_CHARACTERS)}…` : text)

const header = (event, name) => event.headers?.findLast(one => one.name === `headrace.dead-letter.${name}`)?.text

function row(event, resolve) {
  const time = Date.parse(header(event, 'time'))
  const value = event.tombstone ? 'tombstone' : (event.text ?? 'binary data')
  return {
    key: event.pointer,
    cells: [
      Number.isNaN(time) ? '' : formatTime(time),
      ...[
        header(event, 'origin'),
        header(event, 'group'),
        event.key,
        value,
        header(event, 'attempts'),
        header(event, 'error') ?? 'not a dead letter'
      ].map(shorten),
      <>
        <Form button="Retry" action={() => resolve('replay', event)} />
        <Form
          button="Discard"
          isCritical
          confirmation="Discard this dead letter?"
          action={() => resolve('discard', event)}
        />
      </>
    ]
  }
}

/** A list item for a group's page. It is omitted if there are no letters, or if the user may not read them. */
export function PendingDeadLetters({ stream }) {
  const result = usePolling(() => get(`${streamPath(...stream.split('/'))}/dead-letters`), [stream], 10_000)
  return (
    result.value?.events.length > 0 && (
      <li>
        <strong>Dead letters are pending in {stream}.</strong>{' '}
        <Link to={['streams', ...stream.split('/'), 'dead-letters']}>Show them</Link>
      </li>
    )
  )
}

export function DeadLetters({ scope, name }) {
  const path = `${streamPath(scope, name)}/dead-letters`
  const full = `${scope}/${name}`
  const [after, setAfter] = useState('')
  const result = usePolling(
    () => get(after ? `${path}?${new URLSearchParams({ after })}` : path),
    [full, after],
    10_000
  )
  const resolve = async (action, event) => {
    await post(`${path}/${action}`, { letter: event.pointer })
    result.refresh()
  }
  const replay = async ({ to, invalid }) => {
    try {
      const { replayed, skipped, isComplete } = await post(`${path}/replay`, {
        to: to.trim() || undefined,
        skipInvalid: invalid === 'skip'
      })
      return `Replayed ${plural(replayed, 'event')}${skipped > 0 ? ` and skipped ${skipped}` : ''}.${isComplete ? '' : ' Replay again to continue.'}`
    } finally {
      setAfter('')
      result.refresh()
    }
  }
  return (
    <>
      <Loader result={result}>
        {({ events, isComplete }) => (
          <>
            {after && (
              <button type="button" onClick={() => setAfter('')}>
                First page
              </button>
            )}
            {events.length === 0 ? (
              <Empty title={after ? 'No more dead letters' : 'No pending dead letters'}>
                <p>Consumers with a dead-letter policy for this stream add the events that they cannot process.</p>
              </Empty>
            ) : (
              <>
                <Table
                  caption="Pending dead letters"
                  headings={['failed at', 'origin', 'group', 'key', 'value', '#attempts', 'error', 'actions']}
                  rows={events.map(event => row(event, resolve))}
                />
                {!isComplete && (
                  <button type="button" onClick={() => setAfter(events.at(-1).pointer)}>
                    Next page
                  </button>
                )}
              </>
            )}
            <Form
              button="Replay dead letters"
              confirmation={`Replay the dead letters in ${full}? Consumers will process them again.`}
              action={replay}
            >
              <Field
                label="Write to"
                name="to"
                placeholder="SCOPE/STREAM"
                hint="Leave empty to return each event to the group that failed."
              />
              <Field label="At other events" name="invalid">
                <option value="stop">stop</option>
                <option value="skip">skip them</option>
              </Field>
            </Form>
          </>
        )}
      </Loader>
      <Commands of={[`./headrace dead-letter list ${full}`, `./headrace dead-letter replay ${full}`]} />
    </>
  )
}
