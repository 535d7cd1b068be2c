// Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository.

// Reader groups: who is behind, where, and why.

import { useRef, useState } from 'preact/hooks'
import { go } from './address.js'
import { useAsked, usePlan } from './asked.js'
import { short } from './changes.js'
import { Chart } from './chart.jsx'
import { useHistory } from './history.js'
import { Code, Commands, Empty, Facts, Field, Form, Link, More, Table, Title, useInSight, Waiting } from './parts.jsx'
import { get, getInTurn, groupPath, post, remove, scopePath } from './server.js'
import { bytes, count, plural, seconds } from './units.js'

const MOST = 200
const POINTS = 360
const SEGMENTS = 100

/** A row asks by itself if the server has not measured the group, or may not tell. */
function Row({ group, lag }) {
  const [element, isInSight] = useInSight()
  const [scope, name] = group.split('/')
  const own = useAsked(() => lag || !isInSight ? undefined : getInTurn(`${groupPath(scope, name)}/lag`), [group, !lag && isInSight], 15_000)
  const known = lag ?? own.value
  return (
    <tr ref={element}>
      <td><Link to={['groups', scope, name]}><span class="quiet">{scope}/</span>{name}</Link></td>
      <td class="number">{known ? known.unreadBytes === 0 ? <span class="quiet">nothing</span> : seconds(known.behindSeconds) : own.error ? '?' : ''}</td>
      <td class="number">{known ? bytes(known.unreadBytes) : ''}</td>
    </tr>
  )
}

const Beginning = () => (
  <Empty title="There is no reader group yet">
    <p>Readers of a group share the segments of its streams, and go on where they were. This makes one:</p>
    <Code>./headrace reader-group create tour/readers tour/letters</Code>
    <Code>{'client.readerGroups("tour").group("readers").reader("one", Serializers.utf8()).events()'}</Code>
  </Empty>
)

function Create({ scope }) {
  return (
    <More title="New reader group">
      <Form button="Create group" action={async ({ scope, name, streams }) => {
        await post(`${scopePath(scope)}/readergroups`, { readerGroupName: name, streamList: streams.split(/[\s,]+/).filter(stream => stream) })
        go(['groups', scope, name])
      }}>
        <Field label="Scope" name="scope" defaultValue={scope} required />
        <Field label="Name" name="name" required />
        <Field label="Streams" name="streams" required placeholder="SCOPE/STREAM SCOPE/STREAM" hint="It begins with their oldest events, and retention keeps what it has not read." />
      </Form>
    </More>
  )
}

export function Groups({ scope, me }) {
  const history = useAsked(() => me.seesServer ? get('/metrics/history', { since: Date.now() }) : { lags: [] }, ['lags'], 10_000)
  const asked = useAsked(() => get('/v1/search', { kind: 'group', text: scope && `${scope}/`, limit: MOST }), [scope], 15_000)
  const lags = new Map(history.value?.lags.map(one => [one.group, one]))
  const behind = group => lags.get(group) ? lags.get(group).behindSeconds + lags.get(group).unreadBytes / 1e12 : -1
  return (
    <>
      <Title>Reader groups{scope && ` in ${scope}`}</Title>
      <Waiting asked={asked}>{({ found, isComplete }) => found.length === 0 ? <Beginning /> : history.value && (
        <>
          <div class="scroll">
            <table>
              <thead><tr><th scope="col">group, the slowest first</th><th scope="col" class="number">behind</th><th scope="col" class="number">not read</th></tr></thead>
              <tbody>{found.map(one => `${one.scope}/${one.name}`).sort((one, other) => behind(other) - behind(one)).map(group => <Row key={group} group={group} lag={lags.get(group)} />)}</tbody>
            </table>
          </div>
          {!isComplete && <p class="quiet">The first {found.length}. There are more.</p>}
        </>
      )}</Waiting>
      <Create scope={scope} />
      <Commands of={[`./headrace reader-group list ${scope ?? 'SCOPE'}`, `./headrace reader-group create ${scope ?? 'SCOPE'}/GROUP SCOPE/STREAM`]} />
    </>
  )
}

const MISSING = {
  events: 'Events were deleted that the group had not read. Its next reader fails once, and then goes on with the oldest that are left.',
  stream: 'The stream was deleted. A reset drops it from the group.',
  former_stream: 'The stream was deleted and created again. All of it is unread.'
}

/** Lag since the page was opened, or of the last hour where the server may tell. */
function useLags(full, value, me) {
  const history = useHistory(undefined, full)
  const own = useRef({ times: [], bytes: [] })
  const group = me.seesServer ? history.value?.groups.find(one => one.group === full) : undefined
  if (value && own.current.last !== value) {
    own.current.last = value
    own.current.times = [...own.current.times, Date.now()].slice(-POINTS)
    own.current.bytes = [...own.current.bytes, value.unreadBytes].slice(-POINTS)
  }
  return group && history.value.times.length > own.current.times.length
    ? { times: history.value.times, bytes: group.unreadBytes }
    : own.current
}

const PLACES = { earliest: 'the beginning: read everything again', latest: 'the end: skip what is unread', time: 'a time', cut: 'a stream cut' }

function Reset({ path, full, again }) {
  const [place, setPlace] = useState('earliest')
  const { plan, preview, forget } = usePlan()
  const to = ({ time, cut }) => place === 'time' ? `time:${new Date(time).toISOString()}` : place === 'cut' ? cut : place
  return (
    <More title="Read from another place">
      <Form button="Show what would change" onInput={forget} action={values => preview(async () => {
        const place = to(values)
        return { place, ...await post(`${path}/reset`, { to: place, preview: true }) }
      })}>
        <Field label="Go to" value={place} onInput={event => setPlace(event.currentTarget.value)}>
          {Object.entries(PLACES).map(([key, text]) => <option key={key} value={key}>{text}</option>)}
        </Field>
        {place === 'time' && <Field label="First event at or after" name="time" type="datetime-local" step={1} required />}
        {place === 'cut' && <Field label="Cut" name="cut" required placeholder="cut:…" />}
      </Form>
      {plan && (
        <>
          <Table caption="What would change" headings={['stream', '#not read', '#not read then', 'so readers']} rows={plan.streams.map(one => {
            const more = one.unreadBytesThen - one.unreadBytes
            return {
              key: one.stream,
              cells: [one.stream, bytes(one.unreadBytes), bytes(one.unreadBytesThen),
                one.isDropped ? 'leave it: it was deleted' : more === 0 ? 'go on as they are' : more > 0 ? `read ${bytes(more)} again` : `skip ${bytes(-more)}`]
            }
          })} />
          <Form button="Reset the group" isBad sure={`Reset ${full}? Its readers end, and have to join again.`} action={async () => {
            await post(`${path}/reset`, { to: plan.place })
            forget()
            again()
          }} />
          <Code>{`./headrace reader-group reset ${full} --to ${plan.place}`}</Code>
        </>
      )}
    </More>
  )
}

export function Group({ scope, name, me }) {
  const path = groupPath(scope, name)
  const full = `${scope}/${name}`
  const asked = useAsked(() => get(`${path}/lag`), [full], 4000)
  const lags = useLags(full, asked.value, me)
  return (
    <>
      <Title><Link to={['groups', scope]}>{scope}</Link>/{name}</Title>
      <Waiting asked={asked}>{group => {
        const waiting = group.pendingCheckpoints.filter(one => one.waitingFor.length > 0)
        return (
          <>
            <ul class="findings">
              {group.unreadBytes > 0 && group.readers.length === 0 && <li class="bad"><strong>Nobody reads.</strong> The group has {bytes(group.unreadBytes)} to read, and no reader.</li>}
              {waiting.map(one => <li key={one.checkpoint}><strong>A checkpoint waits for {one.waitingFor.join(', ')}.</strong> Until {one.waitingFor.length > 1 ? 'they pass' : 'it passes'} it, no segment changes hands.</li>)}
              {group.missing.map(one => <li key={one.stream} class="bad"><strong>{one.stream}</strong> {MISSING[one.deleted]}</li>)}
            </ul>
            <Facts of={[
              ['behind', group.unreadBytes === 0 ? 'everything is read' : seconds(group.behindSeconds)],
              ['not read', bytes(group.unreadBytes)],
              ['events', group.unreadEvents === 0 ? '0' : `about ${count(group.unreadEvents)}`],
              ['readers', group.readers.length],
              ['streams', group.streams.map((stream, i) => <span key={stream}>{i > 0 && ', '}<Link to={['streams', ...stream.split('/')]}>{stream}</Link></span>)]
            ]} />
            <Chart title="Not read" times={lags.times} format={bytes} lines={[{ name: 'in all segments', values: lags.bytes }]} />
            <h2>Segments</h2>
            <Table caption="Segments" headings={['segment', 'reader', '#not read', '#events']} rows={group.segments.slice(0, SEGMENTS).map(one => ({
              key: `${one.stream} ${one.segment}`,
              cells: [`${one.stream}, ${short(one.segment)}`, one.reader ?? <span class="quiet">none</span>, bytes(one.unreadBytes), one.unreadEvents === undefined ? '' : count(one.unreadEvents)]
            }))} />
            {group.segments.length > SEGMENTS && <p class="quiet">{plural(group.segments.length - SEGMENTS, 'segment')} with less to read not shown.</p>}
          </>
        )
      }}</Waiting>
      <Reset path={path} full={full} again={asked.again} />
      <More title="Delete this group">
        <Form button="Delete group" isBad sure={`Delete ${full}? Its readers fail, and nobody knows any more what was read.`} action={async () => {
          await remove(path)
          go(['groups'])
        }} />
      </More>
      <Commands of={[`./headrace reader-group describe ${full}`, `./headrace reader-group reset ${full} --to latest --dry-run`]} />
    </>
  )
}
