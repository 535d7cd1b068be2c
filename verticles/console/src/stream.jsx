// Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository.

// Stream view with tabs for key space, events, dead letters, transactions and settings.

import { useState } from 'preact/hooks'
import { go } from './address.js'
import { usePolling, usePlan } from './polling.js'
import { changes, describeChange, short } from './changes.js'
import { DeadLetters } from './deadletters.jsx'
import { Events } from './events.jsx'
import { KeySpace } from './keyspace.jsx'
import { Commands, PropertyList, Field, Form, Link, Collapsible, Problem, Table, Title, Loader } from './components.jsx'
import { SettingsFields, asOptions, retention, scaling, settingsOf } from './policy.jsx'
import { get, post, put, remove, streamPath } from './server.js'
import { useStreamStats, useReaders } from './streams.jsx'
import { Transactions } from './transactions.jsx'
import { bytes, count, formatTime, perSecond, seconds } from './units.js'

const TABS = {
  '': 'Key space',
  events: 'Events',
  'dead-letters': 'Dead letters',
  transactions: 'Transactions',
  settings: 'Settings'
}
const HOUR = 3600
const STEPS = [1, 2, 5, 10, 60, 300, 3600, 21600, 86400]
const MAX_COLUMNS = 130
const CHANGES = 20
const SEGMENTS = 100

const stepOf = millis => STEPS.find(step => millis / 1000 / step <= MAX_COLUMNS) ?? 30 * 86400

/** Fetches epochs and writes for a time range, starting no earlier than the stream's creation. */
async function fetchHistory(path, { from, to, span = HOUR }) {
  const end = to ? Number(to) : Date.now()
  const begin = from ? Number(from) : end - Number(span) * 1000
  const epochs = await get(`${path}/scaling-events`, { from: begin, to: end })
  const first = Math.max(begin, epochs[0]?.timestamp ?? begin)
  const step = stepOf(end - first)
  return {
    from: Math.min(first, end - 1000),
    to: end,
    epochs,
    writes: await get(`${path}/writes`, { from: first, to: end, step })
  }
}

const WINDOWS = ['short', 'medium', 'long']

const rule = ({ policy, limits }) =>
  limits ? (
    <p class="quiet">
      A segment splits when its load exceeds{' '}
      {WINDOWS.map((window, i) => [
        i > 0 && ' or ',
        `${count(limits[window].splitAbove)} ${policy.unit} for ${seconds(limits[window].windowSeconds)}`
      ])}
      . Adjacent segments merge when their load stays below {count(limits.longest.coldBelow)} {policy.unit} for{' '}
      {seconds(limits.longest.windowSeconds)}.
    </p>
  ) : null

const part = key => Number(key.toFixed(4))

function Segments({ scope, name, growth, state }) {
  const known = new Map(state.segments.map(one => [one.segment, one]))
  const isFixed = !state.limits
  return (
    <Table
      caption="Current segments"
      headings={['segment', 'keys', '#size', '#written', ...(isFixed ? [] : [`#load, ${state.policy.unit}`, 'next'])]}
      rows={growth.segments.slice(0, SEGMENTS).map(one => {
        const { latest, now } = known.get(one.segment) ?? {}
        return {
          key: one.segment,
          cells: [
            <span title={one.segment}>{short(one.segment)}</span>,
            <Link class="keys" to={['streams', scope, name]} query={{ low: one.low, high: one.high }}>
              {part(one.low)} to {part(one.high)}
            </Link>,
            bytes(one.to - one.from),
            one.rate === undefined ? '' : perSecond(one.rate),
            ...(isFixed
              ? []
              : [
                  latest ? count(latest.load.short) : '–',
                  now ? `${now.decision === 'none' ? 'no change' : now.decision}: ${now.because}` : ''
                ])
          ]
        }
      })}
    />
  )
}

function History({ data, state }) {
  const all = changes(data.epochs, state)
  return all.length === 0 ? (
    <p class="quiet">No splits or merges in this time range.</p>
  ) : (
    <>
      <Table
        caption="Splits and merges"
        headings={['time', 'change', 'reason']}
        rows={all
          .slice(0, CHANGES)
          .map(one => ({ key: `${one.at} ${one.low}`, cells: [formatTime(one.at), describeChange(one), one.because] }))}
      />
      {all.length > CHANGES && <p class="quiet">{all.length - CHANGES} more not shown. Choose a shorter time range.</p>}
    </>
  )
}

function Scale({ path, config, growth, refresh }) {
  if (growth.state === 'sealed') {
    return null
  }
  const minimum = config.scalingPolicy.type === 'FIXED_NUM_SEGMENTS' ? 1 : config.scalingPolicy.minSegments
  return (
    <Collapsible title="Scale manually">
      <Form
        button="Scale"
        action={async ({ segments }) => {
          await post(`${path}/scale`, { segments: Number(segments) })
          refresh()
          return 'Done.'
        }}
      >
        <Field
          label="Segments"
          name="segments"
          type="number"
          min={minimum}
          max={10000}
          defaultValue={growth.segments.length}
          required
          hint="The key space is divided evenly."
        />
      </Form>
    </Collapsible>
  )
}

function Keys({ scope, name, query, growth, config }) {
  const path = streamPath(scope, name)
  const isLive = !query.to
  const data = usePolling(() => fetchHistory(path, query), [query.from, query.to, query.span], isLive ? 10_000 : 0)
  const state = usePolling(() => get(`${path}/scaling`), ['scaling'], 10_000)
  const full = `${scope}/${name}`
  return (
    <>
      <Loader result={data}>
        {past =>
          state.value ? (
            <KeySpace data={past} scaling={state.value} present={growth.segments} query={query} />
          ) : (
            <Problem error={state.error} />
          )
        }
      </Loader>
      {state.value && (
        <>
          <h2>Current segments</h2>
          {rule(state.value)}
          {growth.state === 'sealed' ? (
            <p>The stream is sealed: it accepts no more events.</p>
          ) : (
            <Segments scope={scope} name={name} growth={growth} state={state.value} />
          )}
          {growth.segments.length > SEGMENTS && (
            <p class="quiet">
              Showing the first {SEGMENTS} of {growth.segments.length}.
            </p>
          )}
          <h2>Splits and merges</h2>
          {data.value && <History data={data.value} state={state.value} />}
        </>
      )}
      <Scale path={path} config={config} growth={growth} refresh={data.refresh} />
      <Commands
        of={[
          `./headrace stream describe ${full}`,
          `./headrace stream scaling ${full}`,
          `./headrace stream scale ${full} --segments 4`
        ]}
      />
    </>
  )
}

const BEFORE = { latest: 'now: everything', time: 'a time', place: 'a position or cut' }

function Truncate({ path, full, refresh }) {
  const [before, setBefore] = useState('time')
  const { plan, preview, clear } = usePlan()
  const place = ({ time, place }) =>
    before === 'time' ? `time:${new Date(time).toISOString()}` : before === 'place' ? place.trim() : before
  return (
    <>
      <Form
        button="Preview deletion"
        onInput={clear}
        action={values => preview(() => post(`${path}/truncate`, { before: place(values), preview: true }))}
      >
        <Field label="Delete events before" value={before} onInput={event => setBefore(event.currentTarget.value)}>
          {Object.entries(BEFORE).map(([key, text]) => (
            <option key={key} value={key}>
              {text}
            </option>
          ))}
        </Field>
        {before === 'time' && <Field label="Time" name="time" type="datetime-local" step={1} required />}
        {before === 'place' && (
          <Field label="Position or cut" name="place" required placeholder="position:… or cut:…" />
        )}
      </Form>
      {plan && (
        <Form
          button="Delete these events"
          isCritical
          confirmation={`Delete ${bytes(plan.deletedBytes)} of ${full}? This cannot be undone.`}
          action={async () => {
            await post(`${path}/truncate`, { before: plan.cut })
            clear()
            refresh()
          }}
        >
          <p>
            {bytes(plan.deletedBytes)} would be deleted, and {bytes(plan.leftBytes)} left.
          </p>
        </Form>
      )}
    </>
  )
}

function Settings({ scope, name, config, growth, refresh }) {
  const path = streamPath(scope, name)
  const full = `${scope}/${name}`
  return (
    <>
      <Form
        button="Save settings"
        action={async values => {
          const { rolloverSizeBytes, timestampAggregationTimeout } = config
          await put(path, { rolloverSizeBytes, timestampAggregationTimeout, ...settingsOf(values) })
          refresh()
          return 'Settings saved.'
        }}
      >
        <SettingsFields key={JSON.stringify(config)} of={config} />
      </Form>
      <h2>Delete old events</h2>
      <Truncate path={path} full={full} refresh={refresh} />
      <h2>{growth.state === 'sealed' ? 'Delete' : 'Seal'}</h2>
      {growth.state === 'sealed' ? (
        <Form
          button="Delete stream"
          isCritical
          confirmation={`Delete ${full} with all its events? This cannot be undone.`}
          action={async () => {
            await remove(path)
            go(['streams', scope])
          }}
        />
      ) : (
        <Form
          button="Seal stream"
          isCritical
          confirmation={`Seal ${full}? It will permanently reject writes.`}
          action={async () => {
            await put(`${path}/state`, { streamState: 'SEALED' })
            refresh()
          }}
        >
          <p class="quiet">A sealed stream accepts no more events. Only a sealed stream can be deleted.</p>
        </Form>
      )}
      <Commands
        of={[
          `./headrace stream update ${full} ${asOptions({ ...config, streamTags: config.tags })}`,
          `./headrace stream truncate ${full} --before latest`,
          `./headrace stream seal ${full}`,
          `./headrace stream delete ${full}`
        ]}
      />
    </>
  )
}

export function Stream({ scope, name, rest: [tab = ''], query }) {
  const growth = useStreamStats(scope, name, true, 2000)
  const config = usePolling(() => get(streamPath(scope, name), { details: true }), ['settings'], 15_000)
  const groups = useReaders()
  const readers = groups?.byStream.get(`${scope}/${name}`) ?? []
  const refresh = () => {
    growth.refresh()
    config.refresh()
  }
  return (
    <>
      <Title aside={growth.value?.state === 'sealed' && 'sealed'}>
        <Link to={['streams', scope]}>{scope}</Link>/{name}
      </Title>
      <Loader result={config}>
        {settings =>
          growth.value ? (
            <>
              <PropertyList
                of={[
                  ['written', growth.value.rate === undefined ? '…' : perSecond(growth.value.rate)],
                  ['size', bytes(growth.value.bytes)],
                  ['segments', growth.value.segments.length],
                  ['format', settings.format === 'RECORDS' ? 'records' : 'values'],
                  ['scaling', scaling(settings.scalingPolicy)],
                  ['retention', retention(settings.retentionPolicy)],
                  settings.tags.length > 0 && [
                    'tags',
                    settings.tags.map((tag, i) => (
                      <span key={tag}>
                        {i > 0 && ', '}
                        <Link to={['streams']} query={{ text: `tag:${tag}` }}>
                          {tag}
                        </Link>
                      </span>
                    ))
                  ],
                  readers.length > 0 && [
                    'read by',
                    readers.slice(0, 5).map((group, i) => (
                      <span key={group}>
                        {i > 0 && ', '}
                        <Link to={['groups', ...group.split('/')]}>{group.split('/')[1]}</Link>
                      </span>
                    )),
                    readers.length > 5
                      ? `and ${readers.length - 5}${groups.isComplete ? '' : '+'} more`
                      : groups.isComplete
                        ? ''
                        : 'and possibly others'
                  ]
                ]}
              />
              <nav class="tabs" aria-label="Stream tabs">
                {Object.entries(TABS)
                  .filter(([key]) => key !== 'dead-letters' || settings.format === 'RECORDS')
                  .map(([key, text]) => (
                    <Link
                      key={key}
                      to={['streams', scope, name, ...(key ? [key] : [])]}
                      aria-current={key === tab ? 'page' : undefined}
                    >
                      {text}
                    </Link>
                  ))}
              </nav>
              {tab === 'events' ? (
                <Events scope={scope} name={name} query={query} growth={growth.value} />
              ) : tab === 'transactions' ? (
                <Transactions scope={scope} name={name} />
              ) : tab === 'dead-letters' ? (
                <DeadLetters scope={scope} name={name} />
              ) : tab === 'settings' ? (
                <Settings scope={scope} name={name} config={settings} growth={growth.value} refresh={refresh} />
              ) : (
                <Keys scope={scope} name={name} query={query} growth={growth.value} config={settings} />
              )}
            </>
          ) : (
            <Problem error={growth.error} />
          )
        }
      </Loader>
    </>
  )
}
