// Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository.

// Stream list across all scopes. Only visible rows poll the server.

import { useEffect, useRef, useState } from 'preact/hooks'
import { choose, go } from './address.js'
import { usePolling } from './polling.js'
import { SEARCH_STOPPED } from './finder.jsx'
import { GettingStarted } from './overview.jsx'
import { Commands, Field, Form, Link, Collapsible, Title, useInViewport, Loader } from './components.jsx'
import { SettingsFields, asOptions, settingsOf } from './policy.jsx'
import { get, getQueued, post, put, remove, scopePath, streamPath } from './server.js'
import { bytes, perSecond, plural } from './units.js'

const INITIAL_LIMIT = 100
const MAX_RESULTS = 1000
const REFRESH_MILLIS = 5000

/** The first interval is short because a rate requires two samples. */
const FIRST_MILLIS = 1000
const DEBOUNCE_MILLIS = 150

/** Polls a stream's state and derives its write rate from consecutive samples. */
export function useStreamStats(scope, name, isVisible = true, millis = REFRESH_MILLIS) {
  const before = useRef()
  const sampleCount = useRef(0)
  const result = usePolling(
    async () => {
      if (!isVisible) {
        return before.current?.stats
      }
      const extent = await getQueued(`${streamPath(scope, name)}/segments`)
      const now = performance.now()
      const ends = new Map(extent.segments.map(({ segment, to }) => [segment, to]))
      const last = before.current
      const passed = last ? (now - last.now) / 1000 : 0
      // A new segment starts at offset 0.
      const segments = extent.segments.map(one => ({
        ...one,
        rate: last ? Math.max(0, one.to - (last.ends.get(one.segment) ?? 0)) / passed : undefined
      }))
      const stats = { ...extent, segments, rate: last ? segments.reduce((sum, one) => sum + one.rate, 0) : undefined }
      before.current = { now, ends, stats }
      sampleCount.current++
      return stats
    },
    [scope, name],
    sampleCount.current < 1 ? FIRST_MILLIS : millis
  )
  useEffect(() => {
    if (isVisible) {
      result.refresh()
    }
  }, [isVisible])
  return result
}

function Row({ scope, name, readers }) {
  const [element, isInViewport] = useInViewport()
  const { value, error } = useStreamStats(scope, name, isInViewport)
  return (
    <tr ref={element}>
      <td>
        <Link to={['streams', scope, name]}>
          <span class="quiet">{scope}/</span>
          {name}
        </Link>
      </td>
      <td class="number">{value ? bytes(value.bytes) : error ? '?' : ''}</td>
      <td class="number">
        {value?.rate === undefined ? '' : value.rate === 0 ? <span class="quiet">–</span> : perSecond(value.rate)}
      </td>
      <td class="number">{value ? (value.state === 'sealed' ? 'sealed' : value.segments.length) : ''}</td>
      <td class="number">{readers ?? ''}</td>
    </tr>
  )
}

const countReaders = ({ byStream, isComplete }, stream) =>
  `${byStream.get(stream)?.length ?? 0}${isComplete ? '' : '+'}`

/** Returns the reader groups of each stream, keyed by qualified stream name, and whether all groups were examined. */
export function useReaders() {
  return usePolling(
    async () => {
      const { found, isComplete } = await get('/v1/search', { kind: 'group', limit: 100 })
      const all = await Promise.all(
        found.map(({ scope, name }) =>
          getQueued(`${scopePath(scope)}/readergroups/${encodeURIComponent(name)}`).catch(() => ({ streamList: [] }))
        )
      )
      const readers = new Map()
      all.forEach(({ streamList, scopeName, readerGroupName }) =>
        streamList.forEach(stream =>
          readers.set(stream, [...(readers.get(stream) ?? []), `${scopeName}/${readerGroupName}`])
        )
      )
      return { byStream: readers, isComplete }
    },
    ['readers'],
    60_000
  ).value
}

function Create({ scope }) {
  const scopes = usePolling(() => get('/v1/scopes').catch(() => ({ scopes: [] })), ['scopes'], 0)
  const create = async ({ scopeName, streamName, format, ...others }) => {
    await post('/v1/scopes', { scopeName }).catch(error => {
      // The scope already exists or the user cannot create scopes. The next call reports any real problem.
      if (![409, 403].includes(error.status)) {
        throw error
      }
    })
    await post(`${scopePath(scopeName)}/streams`, { streamName, format, ...settingsOf(others) })
    go(['streams', scopeName, streamName])
  }
  return (
    <Collapsible title="New stream">
      <Form button="Create stream" action={create}>
        <Field
          label="Scope"
          name="scopeName"
          list="scopes"
          defaultValue={scope}
          required
          hint="Created if it does not exist."
        />
        <datalist id="scopes">
          {scopes.value?.scopes.map(one => (
            <option key={one.scopeName} value={one.scopeName} />
          ))}
        </datalist>
        <Field
          label="Name"
          name="streamName"
          required
          pattern="[A-Za-z0-9.\-][A-Za-z0-9._\-]*"
          title="Letters, digits, dots, hyphens and inner underscores"
        />
        <Field
          label="Format"
          name="format"
          hint="Records also store a key, time and headers. Plain Pravega readers need values. Cannot be changed later."
        >
          <option value="RECORDS">records</option>
          <option value="VALUES">values</option>
        </Field>
        <SettingsFields />
      </Form>
    </Collapsible>
  )
}

/** Lists all scopes, including empty ones, which search does not return. */
function Scopes() {
  const result = usePolling(() => get('/v1/scopes'), ['scopes'], 0)
  return (
    <>
      <Loader result={result}>
        {({ scopes, continuationToken }) => (
          <p>
            {scopes.map(({ scopeName }, i) => (
              <span key={scopeName}>
                {i > 0 && ', '}
                <Link to={['streams', scopeName]}>{scopeName}</Link>
              </span>
            ))}
            {continuationToken && ' and more'}
          </p>
        )}
      </Loader>
      <Form
        button="Create scope"
        action={async ({ newScope, combinedStream, combinedSegments }) => {
          await post('/v1/scopes', { scopeName: newScope })
          if (combinedStream) {
            await put(`${scopePath(newScope)}/settings`, {
              createOnAppend: { scalingPolicy: { type: 'FIXED_NUM_SEGMENTS', minSegments: 1 } },
              combinedStream: { name: combinedStream, segments: Number(combinedSegments) }
            })
          }
          go(['streams', newScope])
        }}
      >
        <Field
          label="New scope"
          name="newScope"
          required
          pattern="[A-Za-z0-9.\-][A-Za-z0-9._\-]*"
          title="Letters, digits, dots, hyphens and inner underscores"
        />
        <Field
          label="Combined stream"
          name="combinedStream"
          maxLength="250"
          pattern="[A-Za-z0-9.\-][A-Za-z0-9._\-]*"
          title="Letters, digits, dots, hyphens and inner underscores"
          hint="Optional. Appends then create the scope's streams, and this one receives a copy of all their events."
        />
        <Field
          label="Its segments"
          name="combinedSegments"
          type="number"
          min="1"
          max="1024"
          defaultValue="1"
          required
        />
      </Form>
    </>
  )
}

/** Loads the scopes only when expanded. */
function LazyScopes() {
  const [isOpen, open] = useState(false)
  return (
    <Collapsible title="Scopes" onToggle={event => open(event.currentTarget.open)}>
      {isOpen && <Scopes />}
    </Collapsible>
  )
}

export function Streams({ scope, query }) {
  const [limit, setLimit] = useState(INITIAL_LIMIT)
  const text = query.text ?? ''
  const [typed, type] = useState(text)
  const timer = useRef()
  const input = useRef()
  const result = usePolling(
    () =>
      get('/v1/search', { kind: 'stream', text: [scope && `${scope}/`, text].filter(part => part).join(' '), limit }),
    [scope, text, limit],
    10_000
  )
  const readers = useReaders()
  useEffect(() => () => clearTimeout(timer.current), [])
  const search = event => {
    const next = event.currentTarget.value
    type(next)
    clearTimeout(timer.current)
    timer.current = setTimeout(() => choose({ text: next }), DEBOUNCE_MILLIS)
  }
  return (
    <>
      <Title>{scope ? <>Streams in {scope}</> : 'Streams'}</Title>
      <input
        ref={input}
        class="search"
        type="search"
        aria-label="Search by name or tag"
        placeholder="Part of a name, or tag:WORD"
        value={typed}
        onInput={search}
      />
      <Loader result={result}>
        {({ found, isComplete }) =>
          found.length === 0 && !isComplete ? (
            <p role="status">{SEARCH_STOPPED}</p>
          ) : found.length === 0 ? (
            text || scope ? (
              <p role="status">No matching streams{scope && <> in {scope}</>}.</p>
            ) : (
              <GettingStarted />
            )
          ) : (
            <>
              <div class="scroll">
                <table>
                  <thead>
                    <tr>
                      <th scope="col">stream</th>
                      <th scope="col" class="number">
                        size
                      </th>
                      <th scope="col" class="number">
                        written
                      </th>
                      <th scope="col" class="number">
                        segments
                      </th>
                      <th scope="col" class="number">
                        reader groups
                      </th>
                    </tr>
                  </thead>
                  <tbody>
                    {found.map(one => (
                      <Row
                        key={`${one.scope}/${one.name}`}
                        {...one}
                        readers={readers && countReaders(readers, `${one.scope}/${one.name}`)}
                      />
                    ))}
                  </tbody>
                </table>
              </div>
              <p class="quiet" role="status">
                {isComplete
                  ? plural(found.length, 'stream')
                  : found.length < limit
                    ? SEARCH_STOPPED
                    : `Showing the first ${found.length}. Search by name to narrow the results. `}
                {!isComplete && found.length === limit && limit < MAX_RESULTS && (
                  <button type="button" class="plain" onClick={() => setLimit(MAX_RESULTS)}>
                    Show up to {MAX_RESULTS}
                  </button>
                )}
              </p>
            </>
          )
        }
      </Loader>
      <Create scope={scope} />
      {!scope && <LazyScopes />}
      {scope && (
        <Collapsible title="Delete this scope">
          <Form
            button="Delete scope"
            isCritical
            confirmation={`Delete the scope ${scope}? It must be empty.`}
            action={async () => {
              await remove(scopePath(scope))
              go(['streams'])
            }}
          />
        </Collapsible>
      )}
      <Commands
        of={[
          `./headrace stream list ${scope ?? 'SCOPE'}`,
          `./headrace stream create ${scope ?? 'SCOPE'}/STREAM ${asOptions({ scalingPolicy: { type: 'FIXED_NUM_SEGMENTS', minSegments: 2 } })}`
        ]}
      />
    </>
  )
}
