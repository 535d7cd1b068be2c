// Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository.

// Server view: nodes, partitions, disk and long-term storage.

import { useState } from 'preact/hooks'
import { usePolling } from './polling.js'
import { Commands, PropertyList, Field, Form, Collapsible, Table, Title, Loader } from './components.jsx'
import { get, fetchNodeHealth, put } from './server.js'
import { bytes, count, formatTime, plural } from './units.js'

const MAX_MOVES = 50
const MAX_LISTED = 8

function PartitionList({ of }) {
  return (
    <ul class="partitions">
      {of.map(([name, state]) => (
        <li key={name} class={state === 'serving' ? '' : 'bad'}>
          <b>{name}</b> {state}
        </li>
      ))}
    </ul>
  )
}

/** A node can own hundreds of partitions, so a long list of healthy ones is collapsed. */
function Partitions({ of }) {
  const all = Object.entries(of)
  const serving = all.filter(([, state]) => state === 'serving')
  if (serving.length <= MAX_LISTED) return <PartitionList of={all} />
  return (
    <>
      <PartitionList of={all.filter(([, state]) => state !== 'serving')} />
      <details>
        <summary>{serving.length} serving</summary>
        <PartitionList of={serving} />
      </details>
    </>
  )
}

function RecentMoves({ of }) {
  return (
    of.length > 0 && (
      <>
        <h2>Latest moves</h2>
        <Table
          caption="Latest moves"
          headings={['time', 'partitions', 'from, to', 'reason']}
          rows={of.map(({ time, partitions, from, to, reason }) => ({
            key: `${time} ${partitions[0]}`,
            cells: [
              formatTime(time),
              partitions.length <= MAX_LISTED ? (
                partitions.join(' ')
              ) : (
                <details>
                  <summary>{partitions.length} partitions</summary>
                  {partitions.join(' ')}
                </details>
              ),
              `${from} → ${to}`,
              reason
            ]
          }))}
        />
      </>
    )
  )
}

/** A node with weight 0 hands over its partitions and can then be stopped without stalling clients. */
function Weight({ node, weight, refresh }) {
  const isDrained = weight === 0
  return (
    <Form
      button={isDrained ? 'Undrain' : 'Drain'}
      confirmation={isDrained ? undefined : `Move all partitions of ${node} to other nodes?`}
      action={async () => {
        await put(`/v1/nodes/${encodeURIComponent(node)}`, { weight: isDrained ? 1 : 0 })
        refresh()
      }}
    />
  )
}

function State({ health: { status, problems = [] } }) {
  const text = problems.length === 0 ? status : `${status}, ${plural(problems.length, 'problem')}`
  return text === 'ready' ? text : <span class="problem">{text}</span>
}

function Nodes({ of, refresh, me }) {
  const { weights = {}, moves = {}, recentMoves = [] } = of[0].health.cluster
  const left = Object.entries(moves)
  return (
    <>
      <Table
        caption="Nodes"
        headings={[
          'node',
          'state',
          '#connections',
          '#long-term storage backlog',
          '#weight',
          'partitions',
          ...(me.administers ? [''] : [])
        ]}
        rows={of.map(({ node, health, problem }) => ({
          key: node,
          cells: [
            node,
            ...(health
              ? [<State health={health} />, count(health.store.connections), bytes(health.longTermStorage.waitingBytes)]
              : [<span class="problem">{problem}</span>, '', '']),
            weights[node],
            health ? <Partitions of={health.partitions} /> : '',
            ...(me.administers ? [<Weight node={node} weight={weights[node]} refresh={refresh} />] : [])
          ]
        }))}
      />
      {left.length === 0 ? (
        <p class="quiet">
          All partitions are on their assigned nodes. If a node fails, its partitions fail over within seconds.
        </p>
      ) : (
        <>
          <h2>Moves in progress</h2>
          <Table
            caption="Moves in progress"
            headings={['partition', 'from, to']}
            rows={left
              .slice(0, MAX_MOVES)
              .map(([partition, move]) => ({ key: partition, cells: [partition, move.replace('->', '→')] }))}
          />
          {left.length > MAX_MOVES && <p class="quiet">{plural(left.length - MAX_MOVES, 'more')} not shown.</p>}
        </>
      )}
      <RecentMoves of={recentMoves} />
    </>
  )
}

/** Runs server-side diagnostics. The checks write to disk, so they run only on request. */
function Doctor({ nodes }) {
  const [node, choose] = useState(nodes[0])
  const [found, setFound] = useState()
  return (
    <>
      <h2>Doctor</h2>
      <Form
        button="Run checks"
        action={async () => {
          setFound(undefined)
          const { findings, detail } = await get('/v1/doctor', { node })
          if (!findings) {
            throw new Error(detail)
          }
          setFound(findings)
        }}
      >
        {nodes.length > 1 ? (
          <Field label="Node" value={node} onChange={event => choose(event.currentTarget.value)}>
            {nodes.map(one => (
              <option key={one}>{one}</option>
            ))}
          </Field>
        ) : (
          <p class="quiet">Checks the host and its disk, and suggests remedies.</p>
        )}
      </Form>
      {found && (
        <>
          <p role="status">
            {found.every(one => one.level === 'ok')
              ? `All ${found.length} checks passed.`
              : `${plural(found.filter(one => one.level === 'ok').length, 'check')} passed. The following need attention:`}
          </p>
          <ul class="findings">
            {found
              .filter(one => one.level !== 'ok')
              .map((one, i) => (
                <li key={i} class={one.level === 'problem' ? 'bad' : ''}>
                  <strong>
                    {one.check}: {one.found}.
                  </strong>{' '}
                  {one.advice}
                </li>
              ))}
          </ul>
          <Collapsible title="All checks">
            <Table
              caption="All checks"
              headings={['check', 'result']}
              rows={found.map((one, i) => ({ key: i, cells: [one.check, one.found] }))}
            />
          </Collapsible>
        </>
      )}
    </>
  )
}

export function Cluster({ me }) {
  const result = usePolling(fetchNodeHealth, ['health'], 2000)
  return (
    <Loader result={result}>
      {nodes => {
        const [
          {
            health: { cluster, partitions, longTermStorage: storage, disk, store, version }
          }
        ] = nodes
        return (
          <>
            <Title>{cluster ? 'Cluster' : 'Server'}</Title>
            {cluster ? (
              <Nodes of={nodes} refresh={result.refresh} me={me} />
            ) : (
              <>
                <h2>Partitions</h2>
                <Partitions of={partitions} />
                <p class="quiet">
                  Each partition holds part of the state and has its own log. A cluster distributes partitions across
                  nodes: <code>./headrace cluster start</code> starts a local cluster.
                </p>
              </>
            )}
            <h2>{cluster ? 'This node' : 'Storage'}</h2>
            <PropertyList
              of={[
                disk && [
                  'free disk space',
                  bytes(disk.freeBytes),
                  `writers are paused below ${bytes(disk.enoughBytes)}`
                ],
                ['long-term storage', storage.problem || storage.state],
                ['backlog', bytes(storage.waitingBytes)],
                storage.compressionRatio && [
                  'compression',
                  `${storage.compressionRatio.toFixed(1)}:1`,
                  'since startup'
                ],
                ['connections', count(store.connections)],
                ['version', version],
                cluster && ['ZooKeeper', cluster.zooKeeper]
              ]}
            />
            {me.administers && <Doctor nodes={nodes.map(({ node }) => node)} />}
            <Commands
              of={[
                './headrace doctor',
                './headrace tier',
                './headrace cluster status',
                './headrace cluster drain NODE',
                './headrace debug bundle'
              ]}
            />
          </>
        )
      }}
    </Loader>
  )
}
