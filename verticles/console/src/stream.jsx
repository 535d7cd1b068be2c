// Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository.

// One stream: its key space over time, and ways to its events, transactions and settings.

import { useState } from 'preact/hooks'
import { go } from './address.js'
import { useAsked, usePlan } from './asked.js'
import { changes, inWords, short } from './changes.js'
import { Events } from './events.jsx'
import { KeySpace } from './keyspace.jsx'
import { Commands, Facts, Field, Form, Link, More, Problem, Table, Title, Waiting } from './parts.jsx'
import { SettingsFields, asOptions, retention, scaling, settingsOf } from './policy.jsx'
import { get, post, put, remove, streamPath } from './server.js'
import { useGrowth, useReaders } from './streams.jsx'
import { Transactions } from './transactions.jsx'
import { bytes, count, moment, perSecond, seconds } from './units.js'

const TABS = { '': 'Key space', events: 'Events', transactions: 'Transactions', settings: 'Settings' }
const HOUR = 3600
const STEPS = [1, 2, 5, 10, 60, 300, 3600, 21600, 86400]
const MOST_COLUMNS = 130
const CHANGES = 20
const SEGMENTS = 100

const stepOf = millis => STEPS.find(step => millis / 1000 / step <= MOST_COLUMNS) ?? 30 * 86400

/** What was written between two times; if the stream is younger, since it was made. */
async function past(path, { from, to, span = HOUR }) {
  const end = to ? Number(to) : Date.now()
  const begin = from ? Number(from) : end - Number(span) * 1000
  const epochs = await get(`${path}/scaling-events`, { from: begin, to: end })
  const first = Math.max(begin, epochs[0]?.timestamp ?? begin)
  const step = stepOf(end - first)
  return { from: Math.min(first, end - 1000), to: end, epochs, writes: await get(`${path}/writes`, { from: first, to: end, step }) }
}

const WINDOWS = ['short', 'medium', 'long']

const rule = ({ policy, limits }) => limits
  ? <p class="quiet">
    A segment splits when it gets more than {WINDOWS.map((window, i) => [i > 0 && ' or ', `${count(limits[window].splitAbove)} ${policy.unit} for ${seconds(limits[window].windowSeconds)}`])}.
    Neighbours merge when they have had less than {count(limits.longest.coldBelow)} {policy.unit} for {seconds(limits.longest.windowSeconds)}.
  </p>
  : null

const part = key => Number(key.toFixed(4))

function Segments({ scope, name, growth, state }) {
  const known = new Map(state.segments.map(one => [one.segment, one]))
  const isFixed = !state.limits
  return (
    <Table caption="Segments now" headings={['segment', 'keys', '#size', '#written', ...(isFixed ? [] : [`#load, ${state.policy.unit}`, 'next'])]}
      rows={growth.segments.slice(0, SEGMENTS).map(one => {
        const { latest, now } = known.get(one.segment) ?? {}
        return {
          key: one.segment,
          cells: [
            <span title={one.segment}>{short(one.segment)}</span>,
            <Link class="keys" to={['streams', scope, name]} query={{ low: one.low, high: one.high }}>{part(one.low)} to {part(one.high)}</Link>,
            bytes(one.to - one.from),
            one.rate === undefined ? '' : perSecond(one.rate),
            ...(isFixed ? [] : [latest ? count(latest.load.short) : '–', now ? `${now.decision === 'none' ? 'stays' : now.decision}: ${now.because}` : ''])
          ]
        }
      })} />
  )
}

function History({ data, state }) {
  const all = changes(data.epochs, state)
  return all.length === 0
    ? <p class="quiet">No segment has split or merged in this time.</p>
    : <Table caption="Splits and merges" headings={['time', 'what', 'why']}
      rows={all.slice(0, CHANGES).map(one => ({ key: `${one.at} ${one.low}`, cells: [moment(one.at), inWords(one), one.because] }))} />
}

function Scale({ path, config, growth, again }) {
  if (growth.state === 'sealed') {
    return null
  }
  const least = config.scalingPolicy.type === 'FIXED_NUM_SEGMENTS' ? 1 : config.scalingPolicy.minSegments
  return (
    <More title="Split or merge by hand">
      <Form button="Scale" action={async ({ segments }) => {
        await post(`${path}/scale`, { segments: Number(segments) })
        again()
        return 'Done.'
      }}>
        <Field label="Segments" name="segments" type="number" min={least} max={10000} defaultValue={growth.segments.length} required hint="With equal parts of the keys." />
      </Form>
    </More>
  )
}

function Keys({ scope, name, query, growth, config }) {
  const path = streamPath(scope, name)
  const isLive = !query.to
  const data = useAsked(() => past(path, query), [query.from, query.to, query.span], isLive ? 10_000 : 0)
  const state = useAsked(() => get(`${path}/scaling`), ['scaling'], 10_000)
  const full = `${scope}/${name}`
  return (
    <>
      <Waiting asked={data}>{past => state.value
        ? <KeySpace data={past} scaling={state.value} present={growth.segments} query={query} />
        : <Problem error={state.error} />}</Waiting>
      {state.value && (
        <>
          <h2>Segments now</h2>
          {rule(state.value)}
          {growth.state === 'sealed' ? <p>The stream is sealed: it takes no more events.</p> : <Segments scope={scope} name={name} growth={growth} state={state.value} />}
          {growth.segments.length > SEGMENTS && <p class="quiet">The first {SEGMENTS} of {growth.segments.length}.</p>}
          <h2>Splits and merges</h2>
          {data.value && <History data={data.value} state={state.value} />}
        </>
      )}
      <Scale path={path} config={config} growth={growth} again={data.again} />
      <Commands of={[`./headrace stream describe ${full}`, `./headrace stream scaling ${full}`, `./headrace stream scale ${full} --segments 4`]} />
    </>
  )
}

const BEFORE = { latest: 'now: everything', time: 'a time', place: 'a position or cut' }

function Truncate({ path, full, again }) {
  const [before, setBefore] = useState('time')
  const { plan, preview, forget } = usePlan()
  const place = ({ time, place }) => before === 'time' ? `time:${new Date(time).toISOString()}` : before === 'place' ? place.trim() : before
  return (
    <>
      <Form button="Show what would be deleted" onInput={forget} action={values => preview(() => post(`${path}/truncate`, { before: place(values), preview: true }))}>
        <Field label="Delete what came before" value={before} onInput={event => setBefore(event.currentTarget.value)}>
          {Object.entries(BEFORE).map(([key, text]) => <option key={key} value={key}>{text}</option>)}
        </Field>
        {before === 'time' && <Field label="Time" name="time" type="datetime-local" step={1} required />}
        {before === 'place' && <Field label="Position or cut" name="place" required placeholder="position:… or cut:…" />}
      </Form>
      {plan && (
        <Form button="Delete these events" isBad sure={`Delete ${bytes(plan.deletedBytes)} of ${full}? This cannot be undone.`} action={async () => {
          await post(`${path}/truncate`, { before: plan.cut })
          forget()
          again()
        }}><p>{bytes(plan.deletedBytes)} would be deleted, and {bytes(plan.leftBytes)} left.</p></Form>
      )}
    </>
  )
}

function Settings({ scope, name, config, growth, again }) {
  const path = streamPath(scope, name)
  const full = `${scope}/${name}`
  return (
    <>
      <Form button="Change settings" action={async values => {
        const { rolloverSizeBytes, timestampAggregationTimeout } = config
        await put(path, { rolloverSizeBytes, timestampAggregationTimeout, ...settingsOf(values) })
        again()
        return 'In force now.'
      }}>
        <SettingsFields key={JSON.stringify(config)} of={config} />
      </Form>
      <h2>Delete old events</h2>
      <Truncate path={path} full={full} again={again} />
      <h2>{growth.state === 'sealed' ? 'Delete' : 'Seal'}</h2>
      {growth.state === 'sealed'
        ? <Form button="Delete stream" isBad sure={`Delete ${full} with all its events? This cannot be undone.`} action={async () => {
          await remove(path)
          go(['streams', scope])
        }} />
        : <Form button="Seal stream" isBad sure={`Seal ${full}? It takes no more events, for ever.`} action={async () => {
          await put(`${path}/state`, { streamState: 'SEALED' })
          again()
        }}><p class="quiet">A sealed stream takes no more events. Only a sealed stream can be deleted.</p></Form>}
      <Commands of={[`./headrace stream update ${full} ${asOptions({ ...config, streamTags: config.tags })}`, `./headrace stream truncate ${full} --before latest`, `./headrace stream seal ${full}`, `./headrace stream delete ${full}`]} />
    </>
  )
}

export function Stream({ scope, name, rest: [tab = ''], query }) {
  const growth = useGrowth(scope, name, true, 2000)
  const config = useAsked(() => get(streamPath(scope, name)), ['settings'], 15_000)
  const readers = useReaders()?.get(`${scope}/${name}`) ?? []
  const again = () => {
    growth.again()
    config.again()
  }
  return (
    <>
      <Title aside={growth.value?.state === 'sealed' && 'sealed'}><Link to={['streams', scope]}>{scope}</Link>/{name}</Title>
      <Waiting asked={config}>{settings => growth.value ? (
        <>
          <Facts of={[
            ['written', growth.value.rate === undefined ? '…' : perSecond(growth.value.rate)],
            ['size', bytes(growth.value.bytes)],
            ['segments', growth.value.segments.length],
            ['scaling', scaling(settings.scalingPolicy)],
            ['retention', retention(settings.retentionPolicy)],
            settings.tags.length > 0 && ['tags', settings.tags.map((tag, i) => <span key={tag}>{i > 0 && ', '}<Link to={['streams']} query={{ text: `tag:${tag}` }}>{tag}</Link></span>)],
            readers.length > 0 && ['read by', readers.slice(0, 5).map((group, i) => <span key={group}>{i > 0 && ', '}<Link to={['groups', ...group.split('/')]}>{group.split('/')[1]}</Link></span>), readers.length > 5 ? `and ${readers.length - 5} more` : '']
          ]} />
          <nav class="tabs" aria-label="Parts of this stream">
            {Object.entries(TABS).map(([key, text]) => <Link key={key} to={['streams', scope, name, ...(key ? [key] : [])]} aria-current={key === tab ? 'page' : undefined}>{text}</Link>)}
          </nav>
          {tab === 'events' ? <Events scope={scope} name={name} query={query} growth={growth.value} />
            : tab === 'transactions' ? <Transactions scope={scope} name={name} />
              : tab === 'settings' ? <Settings scope={scope} name={name} config={settings} growth={growth.value} again={again} />
                : <Keys scope={scope} name={name} query={query} growth={growth.value} config={settings} />}
        </>
      ) : <Problem error={growth.error} />}</Waiting>
    </>
  )
}
