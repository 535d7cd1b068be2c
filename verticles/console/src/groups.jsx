// Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository.

// Reader group list and detail views.

import { useRef, useState } from 'preact/hooks'
import { go } from './address.js'
import { usePolling, usePlan } from './polling.js'
import { short } from './changes.js'
import { Chart } from './chart.jsx'
import { PendingDeadLetters } from './deadletters.jsx'
import { SEARCH_STOPPED } from './finder.jsx'
import { STALLED_SECONDS } from './findings.js'
import { useHistory } from './history.js'
import {
  Code,
  Commands,
  Empty,
  PropertyList,
  Field,
  Form,
  Link,
  Collapsible,
  Table,
  Title,
  useInViewport,
  Loader
} from './components.jsx'
import { get, getQueued, groupPath, post, remove, scopePath } from './server.js'
import { ago, bytes, count, plural, seconds } from './units.js'

const MAX_RESULTS = 200
const POINTS = 360
const SEGMENTS = 100
const MAX_BLOCKING_EVENTS = 5

/** Fetches the group's lag if the server metrics omit it or the user cannot access them. */
function Row({ group, lag }) {
  const [element, isInViewport] = useInViewport()
  const [scope, name] = group.split('/')
  const own = usePolling(
    () => (lag || !isInViewport ? undefined : getQueued(`${groupPath(scope, name)}/lag`)),
    [group, !lag && isInViewport],
    15_000
  )
  const known = lag ?? own.value
  return (
    <tr ref={element}>
      <td>
        <Link to={['groups', scope, name]}>
          <span class="quiet">{scope}/</span>
          {name}
        </Link>
      </td>
      <td class="number">
        {known ? (
          known.unreadBytes === 0 ? (
            <span class="quiet">none</span>
          ) : (
            seconds(known.behindSeconds)
          )
        ) : own.error ? (
          '?'
        ) : (
          ''
        )}
      </td>
      <td class="number">{known ? bytes(known.unreadBytes) : ''}</td>
    </tr>
  )
}

const GettingStarted = () => (
  <Empty title="No reader groups yet">
    <p>Readers of a group share the segments of its streams and resume from their last position. To create a group:</p>
    <Code>./headrace reader-group create tour/readers tour/letters</Code>
    <Code>
      {
        'client.readerGroups("tour").group("readers").reader("one", Serializers.utf8()).handle(event -> save(event.value()))'
      }
    </Code>
  </Empty>
)

function Create({ scope }) {
  return (
    <Collapsible title="New reader group">
      <Form
        button="Create group"
        action={async ({ scope, name, streams }) => {
          await post(`${scopePath(scope)}/readergroups`, {
            readerGroupName: name,
            streamList: streams.split(/[\s,]+/).filter(stream => stream)
          })
          go(['groups', scope, name])
        }}
      >
        <Field label="Scope" name="scope" defaultValue={scope} required />
        <Field label="Name" name="name" required />
        <Field
          label="Streams"
          name="streams"
          required
          placeholder="SCOPE/STREAM SCOPE/STREAM"
          hint="The group starts at the oldest events. Unread data is retained."
        />
      </Form>
    </Collapsible>
  )
}

export function Groups({ scope, me }) {
  const history = usePolling(
    () => (me.seesServer ? get('/metrics/history', { since: Date.now() }) : { lags: [] }),
    ['lags'],
    10_000
  )
  const result = usePolling(
    () => get('/v1/search', { kind: 'group', text: scope && `${scope}/`, limit: MAX_RESULTS }),
    [scope],
    15_000
  )
  const lags = new Map(history.value?.lags.map(one => [one.group, one]))
  const behind = group => (lags.get(group) ? lags.get(group).behindSeconds + lags.get(group).unreadBytes / 1e12 : -1)
  return (
    <>
      <Title>Reader groups{scope && ` in ${scope}`}</Title>
      <Loader result={result}>
        {({ found, isComplete }) =>
          found.length === 0 && !isComplete ? (
            <p role="status">{SEARCH_STOPPED}</p>
          ) : found.length === 0 ? (
            <GettingStarted />
          ) : (
            history.value && (
              <>
                <div class="scroll">
                  <table>
                    <thead>
                      <tr>
                        <th scope="col">group (slowest first)</th>
                        <th scope="col" class="number">
                          lag
                        </th>
                        <th scope="col" class="number">
                          unread
                        </th>
                      </tr>
                    </thead>
                    <tbody>
                      {found
                        .map(one => `${one.scope}/${one.name}`)
                        .sort((one, other) => behind(other) - behind(one))
                        .map(group => (
                          <Row key={group} group={group} lag={lags.get(group)} />
                        ))}
                    </tbody>
                  </table>
                </div>
                {!isComplete && <p class="quiet">Showing the first {found.length} results.</p>}
              </>
            )
          )
        }
      </Loader>
      <Create scope={scope} />
      <Commands
        of={[
          `./headrace reader-group list ${scope ?? 'SCOPE'}`,
          `./headrace reader-group create ${scope ?? 'SCOPE'}/GROUP SCOPE/STREAM`
        ]}
      />
    </>
  )
}

const MISSING = {
  events: 'Unread events were deleted. The next reader fails once, then resumes at the oldest remaining event.',
  stream: 'The stream was deleted. A reset drops it from the group.',
  former_stream: 'The stream was deleted and recreated. All of its data is unread.'
}

/** Returns the lag for the last hour if server metrics are accessible, otherwise since the page was opened. */
function useLags(full, value, me, history) {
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

const PLACES = {
  earliest: 'the beginning: read everything again',
  latest: 'the end: skip unread events',
  time: 'a time',
  cut: 'a stream cut'
}

function Reset({ path, full, refresh }) {
  const [place, setPlace] = useState('earliest')
  const { plan, preview, clear } = usePlan()
  const to = ({ time, cut }) =>
    place === 'time' ? `time:${new Date(time).toISOString()}` : place === 'cut' ? cut : place
  return (
    <Collapsible title="Reset position">
      <Form
        button="Preview reset"
        onInput={clear}
        action={values =>
          preview(async () => {
            const place = to(values)
            return { place, ...(await post(`${path}/reset`, { to: place, preview: true })) }
          })
        }
      >
        <Field label="Reset to" value={place} onInput={event => setPlace(event.currentTarget.value)}>
          {Object.entries(PLACES).map(([key, text]) => (
            <option key={key} value={key}>
              {text}
            </option>
          ))}
        </Field>
        {place === 'time' && (
          <Field label="First event at or after" name="time" type="datetime-local" step={1} required />
        )}
        {place === 'cut' && <Field label="Cut" name="cut" required placeholder="cut:…" />}
      </Form>
      {plan && (
        <>
          <Table
            caption="Reset preview"
            headings={['stream', '#unread', '#unread after reset', 'effect']}
            rows={plan.streams.map(one => {
              const more = one.unreadBytesThen - one.unreadBytes
              return {
                key: one.stream,
                cells: [
                  one.stream,
                  bytes(one.unreadBytes),
                  bytes(one.unreadBytesThen),
                  one.isDropped
                    ? 'drop deleted stream'
                    : more === 0
                      ? 'no change'
                      : more > 0
                        ? `read ${bytes(more)} again`
                        : `skip ${bytes(-more)}`
                ]
              }
            })}
          />
          <Form
            button="Reset the group"
            isCritical
            confirmation={`Reset ${full}? Pravega readers must then be restarted.`}
            action={async () => {
              await post(`${path}/reset`, { to: plan.place })
              clear()
              refresh()
            }}
          />
          <Code>{`./headrace reader-group reset ${full} --to ${plan.place}`}</Code>
        </>
      )}
    </Collapsible>
  )
}

function Readers({ path, members, workers = [], refresh }) {
  const heartbeat = ({ lastHeartbeat, sessionTimeoutSeconds }) =>
    lastHeartbeat !== undefined ? (
      ago(lastHeartbeat)
    ) : (
      <span class="quiet">{sessionTimeoutSeconds === undefined ? 'sends none' : 'unknown'}</span>
    )
  return members.length === 0 ? null : (
    <>
      <h2>Readers</h2>
      <Table
        caption="Readers"
        headings={['reader', '#segments', 'last heartbeat']}
        rows={members.slice(0, MAX_RESULTS).map((one, i) => ({
          key: i,
          cells: [one.reader, one.segments, heartbeat(one)]
        }))}
      />
      {members.length > MAX_RESULTS && <p class="quiet">{plural(members.length - MAX_RESULTS, 'reader')} not shown.</p>}
      {workers.length > 0 && (
        <Table
          caption="Workers"
          headings={['worker', 'shares reader', '#unanswered events']}
          rows={workers.slice(0, MAX_RESULTS).map((one, i) => ({
            key: i,
            cells: [one.reader, one.member, one.unanswered]
          }))}
        />
      )}
      {workers.length > MAX_RESULTS && <p class="quiet">{plural(workers.length - MAX_RESULTS, 'worker')} not shown.</p>}
      <Collapsible title="Remove a reader">
        <Form
          button="Remove reader"
          isCritical
          confirmation="Remove this reader? Events since its last commit or checkpoint will be read again."
          action={async ({ reader }) => {
            await post(`${path}/remove-reader`, { reader })
            refresh()
          }}
        >
          <Field
            label="Reader"
            name="reader"
            hint="Stop its process first. Readers that send heartbeats are removed automatically after a crash."
          >
            {[...new Set(members.map(one => one.reader))].map(reader => (
              <option key={reader} value={reader}>
                {reader}
              </option>
            ))}
          </Field>
        </Form>
      </Collapsible>
    </>
  )
}

const hasNextEvent = segment => segment.unreadBytes > 0 && segment.committedOffset !== undefined

/** Links to the first event of a segment that the group has not committed. */
const NextEvent = ({ group, segment, children }) => (
  <Link
    to={['streams', ...segment.stream.split('/'), 'events']}
    query={{ from: group.committedPositions?.[segment.stream], segment: short(segment.segment) }}
  >
    {children}
  </Link>
)

/** The server reports that a group is stalled, but not where, so this rules out the segments that it sees advance. */
function Stalled({ group, duration }) {
  const placeOf = one => `${one.stream} ${one.segment} ${one.committedOffset}`
  const [initial] = useState(() => new Set(group.segments.filter(hasNextEvent).map(placeOf)))
  return (
    <li class="bad">
      <strong>Stalled for {seconds(duration)}.</strong>
      {group.segments
        .filter(one => initial.has(placeOf(one)))
        .slice(0, MAX_BLOCKING_EVENTS)
        .map(one => (
          <div key={placeOf(one)}>
            Segment {short(one.segment)} of {one.stream} is at offset {one.committedOffset}.{' '}
            <NextEvent group={group} segment={one}>
              Show the blocking event
            </NextEvent>
          </div>
        ))}
    </li>
  )
}

export function Group({ scope, name, me }) {
  const path = groupPath(scope, name)
  const full = `${scope}/${name}`
  const result = usePolling(() => get(`${path}/lag`), [full], 4000)
  const history = useHistory(undefined, full)
  const lags = useLags(full, result.value, me, history)
  const stalledSeconds = history.value?.lags.find(one => one.group === full)?.stalledSeconds
  return (
    <>
      <Title>
        <Link to={['groups', scope]}>{scope}</Link>/{name}
      </Title>
      <Loader result={result}>
        {group => {
          const waiting = group.pendingCheckpoints.filter(one => one.waitingFor.length > 0)
          return (
            <>
              <ul class="findings">
                {group.unreadBytes > 0 && group.readers.length === 0 && (
                  <li class="bad">
                    <strong>No active readers.</strong> The group has {bytes(group.unreadBytes)} of unread data.
                  </li>
                )}
                {stalledSeconds >= STALLED_SECONDS && <Stalled group={group} duration={stalledSeconds} />}
                {group.deadLetterStream && <PendingDeadLetters stream={group.deadLetterStream} />}
                {waiting.map(one => (
                  <li key={one.checkpoint}>
                    <strong>A checkpoint is waiting for {one.waitingFor.join(', ')}.</strong> Until{' '}
                    {one.waitingFor.length > 1 ? 'they pass' : 'it passes'} it, segments cannot be reassigned.
                  </li>
                ))}
                {group.missing.map(one => (
                  <li key={one.stream} class="bad">
                    <strong>{one.stream}</strong> {MISSING[one.deleted]}
                  </li>
                ))}
              </ul>
              <PropertyList
                of={[
                  ['lag', group.unreadBytes === 0 ? 'caught up' : seconds(group.behindSeconds)],
                  ['unread', bytes(group.unreadBytes)],
                  ['events', group.unreadEvents === 0 ? '0' : `about ${count(group.unreadEvents)}`],
                  ['readers', group.readers.length],
                  [
                    'streams',
                    group.streams.map((stream, i) => (
                      <span key={stream}>
                        {i > 0 && ', '}
                        <Link to={['streams', ...stream.split('/')]}>{stream}</Link>
                      </span>
                    ))
                  ]
                ]}
              />
              <Chart
                title="Unread data"
                times={lags.times}
                format={bytes}
                lines={[{ name: 'in all segments', values: lags.bytes }]}
              />
              <Readers path={path} members={group.members} workers={group.workers} refresh={result.refresh} />
              <h2>Segments</h2>
              <Table
                caption="Segments"
                headings={['segment', 'reader', '#committed offset', '#unread', '#events', 'next event']}
                rows={group.segments.slice(0, SEGMENTS).map(one => ({
                  key: `${one.stream} ${one.segment}`,
                  cells: [
                    `${one.stream}, ${short(one.segment)}`,
                    one.reader ?? <span class="quiet">none</span>,
                    one.committedOffset ?? '',
                    bytes(one.unreadBytes),
                    one.unreadEvents === undefined ? '' : count(one.unreadEvents),
                    hasNextEvent(one) ? (
                      <NextEvent group={group} segment={one}>
                        Show
                      </NextEvent>
                    ) : (
                      ''
                    )
                  ]
                }))}
              />
              {group.segments.length > SEGMENTS && (
                <p class="quiet">
                  {plural(group.segments.length + group.omittedSegments - SEGMENTS, 'segment')} with less lag not shown.
                </p>
              )}
            </>
          )
        }}
      </Loader>
      <Reset path={path} full={full} refresh={result.refresh} />
      <Collapsible title="Delete this group">
        <Form
          button="Delete group"
          isCritical
          confirmation={`Delete ${full}? Its readers will fail and its read positions will be lost.`}
          action={async () => {
            await remove(path)
            go(['groups'])
          }}
        />
      </Collapsible>
      <Commands
        of={[
          `./headrace reader-group describe ${full}`,
          `./headrace reader-group remove-reader ${full} READER`,
          `./headrace reader-group reset ${full} --to latest --dry-run`
        ]}
      />
    </>
  )
}
