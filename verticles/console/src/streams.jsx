// Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository.

// Streams of all scopes. Only those in sight ask the server how they are.

import { useEffect, useRef, useState } from 'preact/hooks'
import { choose, go } from './address.js'
import { useAsked } from './asked.js'
import { Beginning } from './overview.jsx'
import { Commands, Field, Form, Link, More, Title, useInSight, Waiting } from './parts.jsx'
import { SettingsFields, asOptions, settingsOf } from './policy.jsx'
import { get, getInTurn, post, remove, scopePath, streamPath } from './server.js'
import { bytes, perSecond, plural } from './units.js'

const AT_FIRST = 100
const MOST = 1000
const LOOK_MILLIS = 5000

/** The second look comes soon, since there is no rate before. */
const FIRST_MILLIS = 1000
const PAUSE_MILLIS = 150

/** How a stream is, and how fast it grows: from two looks. */
export function useGrowth(scope, name, isSeen = true, millis = LOOK_MILLIS) {
  const before = useRef()
  const looks = useRef(0)
  const asked = useAsked(async () => {
    if (!isSeen) {
      return before.current?.told
    }
    const extent = await getInTurn(`${streamPath(scope, name)}/segments`)
    const now = performance.now()
    const ends = new Map(extent.segments.map(({ segment, to }) => [segment, to]))
    const last = before.current
    const passed = last ? (now - last.now) / 1000 : 0
    // One that is new has been empty.
    const segments = extent.segments.map(one => ({ ...one, rate: last ? Math.max(0, one.to - (last.ends.get(one.segment) ?? 0)) / passed : undefined }))
    const told = { ...extent, segments, rate: last ? segments.reduce((sum, one) => sum + one.rate, 0) : undefined }
    before.current = { now, ends, told }
    looks.current++
    return told
  }, [scope, name], looks.current < 1 ? FIRST_MILLIS : millis)
  useEffect(() => {
    if (isSeen) {
      asked.again()
    }
  }, [isSeen])
  return asked
}

function Row({ scope, name, readers }) {
  const [element, isInSight] = useInSight()
  const { value, error } = useGrowth(scope, name, isInSight)
  return (
    <tr ref={element}>
      <td><Link to={['streams', scope, name]}><span class="quiet">{scope}/</span>{name}</Link></td>
      <td class="number">{value ? bytes(value.bytes) : error ? '?' : ''}</td>
      <td class="number">{value?.rate === undefined ? '' : value.rate === 0 ? <span class="quiet">–</span> : perSecond(value.rate)}</td>
      <td class="number">{value ? value.state === 'sealed' ? 'sealed' : value.segments.length : ''}</td>
      <td class="number">{readers ?? ''}</td>
    </tr>
  )
}

/** How many reader groups read each stream, by its full name. */
export function useReaders() {
  return useAsked(async () => {
    const { found } = await get('/v1/search', { kind: 'group', limit: 100 })
    const all = await Promise.all(found.map(({ scope, name }) =>
      getInTurn(`${scopePath(scope)}/readergroups/${encodeURIComponent(name)}`).catch(() => ({ streamList: [] }))))
    const readers = new Map()
    all.forEach(({ streamList, scopeName, readerGroupName }) =>
      streamList.forEach(stream => readers.set(stream, [...readers.get(stream) ?? [], `${scopeName}/${readerGroupName}`])))
    return readers
  }, ['readers'], 60_000).value
}

function Create({ scope }) {
  const scopes = useAsked(() => get('/v1/scopes').catch(() => ({ scopes: [] })), ['scopes'], 0)
  const create = async ({ scopeName, streamName, ...others }) => {
    await post('/v1/scopes', { scopeName }).catch(error => {
      // It is there already, or only an administrator may make one; then the next call says what is wrong.
      if (![409, 403].includes(error.status)) {
        throw error
      }
    })
    await post(`${scopePath(scopeName)}/streams`, { streamName, ...settingsOf(others) })
    go(['streams', scopeName, streamName])
  }
  return (
    <More title="New stream">
      <Form button="Create stream" action={create}>
        <Field label="Scope" name="scopeName" list="scopes" defaultValue={scope} required hint="A new one is made." />
        <datalist id="scopes">{scopes.value?.scopes.map(one => <option key={one.scopeName} value={one.scopeName} />)}</datalist>
        <Field label="Name" name="streamName" required pattern="[A-Za-z0-9.\-]+" title="Letters, digits, dots and hyphens" />
        <SettingsFields />
      </Form>
    </More>
  )
}

/** Also those without a stream, which no search finds. */
function Scopes() {
  const asked = useAsked(() => get('/v1/scopes'), ['scopes'], 0)
  return (
    <>
      <Waiting asked={asked}>{({ scopes, continuationToken }) => (
        <p>{scopes.map(({ scopeName }, i) => <span key={scopeName}>{i > 0 && ', '}<Link to={['streams', scopeName]}>{scopeName}</Link></span>)}{continuationToken && ' and more'}</p>
      )}</Waiting>
      <Form button="Create scope" action={async ({ newScope }) => {
        await post('/v1/scopes', { scopeName: newScope })
        go(['streams', newScope])
      }}><Field label="New scope" name="newScope" required pattern="[A-Za-z0-9.\-]+" title="Letters, digits, dots and hyphens" /></Form>
    </>
  )
}

/** What is in it asks the server only when it is open. */
function ScopesWhenOpen() {
  const [isOpen, open] = useState(false)
  return <More title="Scopes" onToggle={event => open(event.currentTarget.open)}>{isOpen && <Scopes />}</More>
}

export function Streams({ scope, query }) {
  const [limit, setLimit] = useState(AT_FIRST)
  const text = query.text ?? ''
  const [typed, type] = useState(text)
  const timer = useRef()
  const input = useRef()
  const asked = useAsked(() => get('/v1/search', { kind: 'stream', text: [scope && `${scope}/`, text].filter(part => part).join(' '), limit }), [scope, text, limit], 10_000)
  const readers = useReaders()
  useEffect(() => () => clearTimeout(timer.current), [])
  const search = event => {
    const next = event.currentTarget.value
    type(next)
    clearTimeout(timer.current)
    timer.current = setTimeout(() => choose({ text: next }), PAUSE_MILLIS)
  }
  return (
    <>
      <Title>{scope ? <>Streams in {scope}</> : 'Streams'}</Title>
      <input ref={input} class="search" type="search" aria-label="Search by name or tag" placeholder="Part of a name, or tag:WORD" value={typed} onInput={search} />
      <Waiting asked={asked}>{({ found, isComplete }) => found.length === 0
        ? text || scope ? <p role="status">No stream has such a name{scope && <> in {scope}</>}.</p> : <Beginning />
        : (
          <>
            <div class="scroll">
              <table>
                <thead><tr><th scope="col">stream</th><th scope="col" class="number">size</th><th scope="col" class="number">written</th><th scope="col" class="number">segments</th><th scope="col" class="number">reader groups</th></tr></thead>
                <tbody>{found.map(one => <Row key={`${one.scope}/${one.name}`} {...one} readers={readers && (readers.get(`${one.scope}/${one.name}`)?.length ?? 0)} />)}</tbody>
              </table>
            </div>
            <p class="quiet" role="status">
              {isComplete ? plural(found.length, 'stream') : `The first ${found.length}. There are more: search for a part of the name. `}
              {!isComplete && limit < MOST && <button type="button" class="plain" onClick={() => setLimit(MOST)}>Show up to {MOST}</button>}
            </p>
          </>
        )}</Waiting>
      <Create scope={scope} />
      {!scope && <ScopesWhenOpen />}
      {scope && (
        <More title="Delete this scope">
          <Form button="Delete scope" isBad sure={`Delete the scope ${scope}? It must be empty.`} action={async () => {
            await remove(scopePath(scope))
            go(['streams'])
          }} />
        </More>
      )}
      <Commands of={[`./headrace stream list ${scope ?? 'SCOPE'}`, `./headrace stream create ${scope ?? 'SCOPE'}/STREAM ${asOptions({ scalingPolicy: { type: 'FIXED_NUM_SEGMENTS', minSegments: 2 } })}`]} />
    </>
  )
}
