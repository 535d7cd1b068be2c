// Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository.

// The accounts and ticket subjects that use the most of the servers.

import { useState } from 'preact/hooks'
import { usePolling } from './polling.js'
import { Choice, Form, Table, Title, Loader } from './components.jsx'
import { fetchNodeHealth, remove, withQuery } from './server.js'
import { bytes, count } from './units.js'

const MAX_SHOWN = 20
const BLOCK_SECONDS = 3600

const MEASURES = {
  connections: 'connections',
  bytesIn: 'in',
  bytesOut: 'out',
  bytesScanned: 'scanned',
  bytesHeld: 'memory'
}

/** Stands in for the subject of a client that has none, and cannot be revoked. */
const ADDRESS = /^(\d+(\.\d+){3}|([\da-f]{0,4}:){2,7}[\da-f]{0,4}([%/]\w+)?)$/

function sumOverNodes(nodes) {
  const sums = new Map()
  for (const owner of nodes.flatMap(({ health }) => health?.owners ?? [])) {
    const key = JSON.stringify([owner.account, owner.subject])
    const sum = { ...owner, key }
    for (const measure of Object.keys(MEASURES)) {
      sum[measure] += sums.get(key)?.[measure] ?? 0
    }
    sums.set(key, sum)
  }
  return [...sums.values()]
}

const isRevocable = ({ account, subject }) => account !== 'anonymous' && subject !== '' && !ADDRESS.test(subject)

const Revoke = ({ owner: { account, subject } }) => (
  <Form
    button="Revoke"
    isCritical
    confirmation={`Revoke the tickets of ${subject} on all nodes, and refuse new ones for an hour?`}
    action={async () => {
      await remove(withQuery('/v1/tickets', { issuer: account, subject, block: BLOCK_SECONDS }))
      return 'Revoked.'
    }}
  />
)

export function Clients({ me }) {
  const [order, setOrder] = useState('connections')
  const result = usePolling(() => fetchNodeHealth({ owners: true }), ['owners'])
  return (
    <>
      <Title>Largest clients</Title>
      <Choice label="Sort by" options={MEASURES} value={order} onChoose={setOrder} />
      <Loader result={result}>
        {nodes => (
          <>
            <Table
              caption="Largest clients"
              headings={['account', 'subject', ...Object.values(MEASURES).map(name => `#${name}`), '']}
              rows={sumOverNodes(nodes)
                .sort((a, b) => b[order] - a[order] || a.key.localeCompare(b.key))
                .slice(0, MAX_SHOWN)
                .map(owner => ({
                  key: owner.key,
                  cells: [
                    owner.account.replace(/^user:/, ''),
                    owner.subject || '–',
                    count(owner.connections),
                    ...[owner.bytesIn, owner.bytesOut, owner.bytesScanned, owner.bytesHeld].map(bytes),
                    me.changesAccounts && isRevocable(owner) && <Revoke owner={owner} />
                  ]
                }))}
            />
            <p class="quiet">
              Traffic covers the last 30 to 60 seconds. Scanned bytes were read for a filter or search, but not sent.
              {nodes.length > 1 && ' Each node contributes its ten largest clients in each column.'}
            </p>
            {nodes
              .filter(({ health }) => !health?.owners)
              .map(({ node, problem }) => (
                <p key={node} class="problem">
                  {node} is not included: {problem ?? 'it runs an older version'}
                </p>
              ))}
          </>
        )}
      </Loader>
    </>
  )
}
