// Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository.

// Whether all is well, and what has happened in the last hour.

import { useAsked } from './asked.js'
import { Chart } from './chart.jsx'
import { findings } from './findings.js'
import { useHistory } from './history.js'
import { Code, Commands, Empty, Facts, Link, Table, Title, Waiting } from './parts.jsx'
import { get, healths } from './server.js'
import { bytes, count, perSecond, plural, seconds } from './units.js'

const GROUPS = 5

/** Commands and a program for whoever has nothing yet. */
export const Beginning = () => (
  <Empty title="There is no stream yet">
    <p>These lines make one, write an event and read it:</p>
    <Code>{`./headrace scope create tour
./headrace stream create tour/letters --segments 2
echo hello | ./headrace write tour/letters
./headrace read tour/letters`}</Code>
    <p>The same in Java, with the reactive client:</p>
    <Code>{`client.writer(StreamName.of("tour/letters"), Serializers.utf8())
    .write("key", "hello")`}</Code>
    <p><Link to={['streams']}>Or make it here</Link></p>
  </Empty>
)

function Findings({ of }) {
  return (
    <ul class="findings">
      {of.map(({ isBad, what, todo, command, to }) => (
        <li key={what} class={isBad ? 'bad' : ''}>
          <strong>{what}</strong> {todo} {to && <Link to={to}>Show it</Link>}{command && <code>{command}</code>}
        </li>
      ))}
    </ul>
  )
}

const verdict = found => {
  const bad = found.filter(one => one.isBad).length
  return found.length === 0 ? 'All is well' : bad > 0 ? `${plural(bad, 'thing needs', 'things need')} you` : 'All is well, but look at this'
}

function LastHour({ history }) {
  const { times, series } = history
  const groups = history.groups.slice(0, GROUPS).filter(group => group.unreadBytes.some(value => value > 0))
  const chart = (title, format, lines) =>
    <Chart title={title} times={times} format={format} lines={lines.map(([name, values]) => ({ name, values: values ?? times.map(() => null) }))} />
  return (
    <div class="charts">
      {chart('Data', perSecond, [['written', series.store_appended_bytes], ['read', series.store_read_bytes]])}
      {chart('Time until an append is durable', seconds, [['one in a hundred takes more', series.append_seconds_p99], ['median', series.append_seconds_median]])}
      {groups.length > 0
        ? chart('Not read yet by the slowest groups', bytes, groups.map(group => [group.group, group.unreadBytes]))
        : <section class="chart none"><h2>Not read yet by reader groups</h2><p class="quiet">Nothing: every group has read everything.</p></section>}
      {chart('Waiting for long-term storage', bytes, [['in the log only', series.storage_waiting_bytes]])}
    </div>
  )
}

const Slowest = ({ lags }) => lags.length === 0 ? null : (
  <>
    <h2>Slowest reader groups</h2>
    <Table caption="Slowest reader groups" headings={['group', '#behind', '#not read']}
      rows={[...lags].sort((one, other) => other.behindSeconds - one.behindSeconds || other.unreadBytes - one.unreadBytes).slice(0, GROUPS).map(group => ({
        key: group.group,
        cells: [<Link to={['groups', ...group.group.split('/')]}>{group.group}</Link>, seconds(group.behindSeconds), bytes(group.unreadBytes)]
      }))} />
  </>
)

const Mirrored = ({ lags }) => lags.length === 0 ? null : (
  <>
    <h2>Mirrored streams</h2>
    <Table caption="Mirrored streams" headings={['stream', '#behind', '#missing']}
      rows={[...lags].sort((one, other) => other.behindSeconds - one.behindSeconds || other.missingBytes - one.missingBytes).slice(0, GROUPS).map(one => ({
        key: one.stream,
        cells: [<Link to={['streams', ...one.stream.split('/')]}>{one.stream}</Link>, seconds(one.behindSeconds), bytes(one.missingBytes)]
      }))} />
  </>
)

function Server() {
  const state = useAsked(healths, ['health'], 2000)
  const history = useHistory(state.value?.map(({ node }) => node))
  const streams = useAsked(() => get('/v1/search', { kind: 'stream', limit: 1000 }), ['streams'], 30_000)
  return (
    <Waiting asked={state}>{nodes => {
      const found = findings(nodes, history.value)
      const alive = nodes.flatMap(({ health }) => health ?? [])
      const partitions = alive.flatMap(health => Object.values(health.partitions))
      const disks = alive.flatMap(({ disk }) => disk?.freeBytes ?? [])
      const { found: names = [], isComplete } = streams.value ?? {}
      const series = history.value?.series ?? {}
      return (
        <>
          <Title aside={`Headrace ${alive[0].version}`}>{verdict(found)}</Title>
          <Findings of={found} />
          <Facts of={[
            ['streams', streams.value ? `${count(names.length)}${isComplete ? '' : '+'}` : '…'],
            ['events written', `${count(series.store_events?.at(-1) ?? 0)}/s`],
            ['connections', count(alive.reduce((sum, { store }) => sum + store.connections, 0))],
            ['partitions serving', `${partitions.filter(one => one === 'serving').length} of ${partitions.length}`],
            nodes.length > 1 && ['nodes', `${alive.filter(({ status }) => status === 'ready').length} of ${nodes.length} ready`],
            disks.length > 0 && ['disk free', bytes(Math.min(...disks))]
          ]} />
          {streams.value && names.length === 0 && <Beginning />}
          {history.value && <LastHour history={history.value} />}
          {history.value && <Slowest lags={history.value.lags} />}
          {history.value && <Mirrored lags={history.value.mirrored} />}
          <Commands of={['curl http://127.0.0.1:10081/health', './headrace doctor', './headrace generate grafana-dashboard']} />
        </>
      )
    }}</Waiting>
  )
}

/** Whoever may not see the server sees what is his. */
export function Overview({ me }) {
  const mine = useAsked(() => me.seesServer ? undefined : get('/v1/search', { limit: 50 }), ['mine'], 0)
  if (me.seesServer) {
    return <Server />
  }
  const places = { stream: 'streams', group: 'groups', table: 'tables' }
  return (
    <>
      <Title>What you may see</Title>
      <Waiting asked={mine}>{({ found }) => found.length === 0
        ? <p>Nothing yet. An administrator can change that: <code>./headrace user grant {me.principal.replace(/^user:/, '')} prn::/scope:SCOPE/stream:STREAM READ</code></p>
        : <ul class="plain">{found.map(one => <li key={one.kind + one.scope + one.name}><Link to={[places[one.kind], one.scope, one.name]}>{one.scope}/{one.name}</Link></li>)}</ul>
      }</Waiting>
    </>
  )
}
