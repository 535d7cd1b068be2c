// Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository.

// The machines: nodes, partitions, disk and long-term storage.

import { useState } from 'preact/hooks'
import { useAsked } from './asked.js'
import { Commands, Facts, Field, Form, More, Table, Title, Waiting } from './parts.jsx'
import { get, healths, put } from './server.js'
import { bytes, count, plural } from './units.js'

const MOST_MOVES = 50

function Partitions({ of }) {
  return (
    <ul class="partitions">
      {Object.entries(of).map(([name, state]) => <li key={name} class={state === 'serving' ? '' : 'bad'}><b>{name}</b> {state}</li>)}
    </ul>
  )
}

/** A node without weight gives its partitions to others, and can be stopped without anybody waiting. */
function Weight({ node, weight, again }) {
  const isDrained = weight === 0
  return (
    <Form button={isDrained ? 'Use again' : 'Drain'} sure={isDrained ? undefined : `Move all partitions of ${node} to other nodes?`} action={async () => {
      await put(`/v1/nodes/${encodeURIComponent(node)}`, { weight: isDrained ? 1 : 0 })
      again()
    }} />
  )
}

function State({ health: { status, problems = [] } }) {
  const text = problems.length === 0 ? status : `${status}, ${plural(problems.length, 'problem')}`
  return text === 'ready' ? text : <span class="problem">{text}</span>
}

function Nodes({ of, again, me }) {
  const { weights = {}, moves = {} } = of[0].health.cluster
  const left = Object.entries(moves)
  return (
    <>
      <Table caption="Nodes" headings={['node', 'state', '#connections', '#waiting for long-term storage', '#weight', 'partitions', ...(me.administers ? [''] : [])]} rows={of.map(({ node, health, problem }) => ({
        key: node,
        cells: [
          node,
          ...(health
            ? [<State health={health} />, count(health.store.connections), bytes(health.longTermStorage.waitingBytes)]
            : [<span class="problem">{problem}</span>, '', '']),
          weights[node],
          health ? <Partitions of={health.partitions} /> : '',
          ...(me.administers ? [<Weight node={node} weight={weights[node]} again={again} />] : [])
        ]
      }))} />
      {left.length === 0
        ? <p class="quiet">Every partition is where it should be. When a node is lost, others take over its partitions within seconds.</p>
        : (
          <>
            <h2>On the move</h2>
            <Table caption="Partitions on the move" headings={['partition', 'from, to']} rows={left.slice(0, MOST_MOVES).map(([partition, move]) => ({ key: partition, cells: [partition, move.replace('->', '→')] }))} />
            {left.length > MOST_MOVES && <p class="quiet">{plural(left.length - MOST_MOVES, 'more')} not shown.</p>}
          </>
        )}
    </>
  )
}

/** What the doctor finds out from inside the server. It writes to the disk, so it looks when somebody asks. */
function Doctor({ nodes }) {
  const [node, choose] = useState(nodes[0])
  const [found, setFound] = useState()
  return (
    <>
      <h2>Doctor</h2>
      <Form button="Examine" action={async () => {
        setFound(undefined)
        const { findings, detail } = await get('/v1/doctor', { node })
        if (!findings) {
          throw new Error(detail)
        }
        setFound(findings)
      }}>
        {nodes.length > 1
          ? <Field label="Node" value={node} onChange={event => choose(event.currentTarget.value)}>{nodes.map(one => <option key={one}>{one}</option>)}</Field>
          : <p class="quiet">Looks at the machine and its disk, and says what to do.</p>}
      </Form>
      {found && (
        <>
          <p role="status">{found.every(one => one.level === 'ok') ? `All ${found.length} checks are good.` : `${plural(found.filter(one => one.level === 'ok').length, 'check is', 'checks are')} good, and these are not:`}</p>
          <ul class="findings">
            {found.filter(one => one.level !== 'ok').map((one, i) =>
              <li key={i} class={one.level === 'problem' ? 'bad' : ''}><strong>{one.check}: {one.found}.</strong> {one.advice}</li>)}
          </ul>
          <More title="All checks">
            <Table caption="All checks" headings={['check', 'found']} rows={found.map((one, i) => ({ key: i, cells: [one.check, one.found] }))} />
          </More>
        </>
      )}
    </>
  )
}

export function Cluster({ me }) {
  const asked = useAsked(healths, ['health'], 2000)
  return (
    <Waiting asked={asked}>{nodes => {
      const [{ health: { cluster, partitions, longTermStorage: storage, disk, store, version } }] = nodes
      return (
        <>
          <Title>{cluster ? 'Cluster' : 'Server'}</Title>
          {cluster
            ? <Nodes of={nodes} again={asked.again} me={me} />
            : (
              <>
                <h2>Partitions</h2>
                <Partitions of={partitions} />
                <p class="quiet">Each has a part of the state, with a log of its own. In a cluster, nodes share them: <code>./headrace cluster start</code> starts one on this machine.</p>
              </>
            )}
          <h2>{cluster ? 'This node' : 'Storage'}</h2>
          <Facts of={[
            disk && ['free on the disk', bytes(disk.freeBytes), `writers wait below ${bytes(disk.enoughBytes)}`],
            ['long-term storage', storage.problem || storage.state],
            ['waiting for it', bytes(storage.waitingBytes)],
            ['connections', count(store.connections)],
            ['version', version],
            cluster && ['ZooKeeper', cluster.zooKeeper]
          ]} />
          {me.administers && <Doctor nodes={nodes.map(({ node }) => node)} />}
          <Commands of={['./headrace doctor', './headrace tier', './headrace cluster status', './headrace cluster drain NODE', './headrace debug bundle']} />
        </>
      )
    }}</Waiting>
  )
}
