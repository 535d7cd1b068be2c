// Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository.

// Key-value tables and their entries.

import { useState } from 'preact/hooks'
import { choose, go } from './address.js'
import { useAsked } from './asked.js'
import { Code, Commands, Empty, Facts, Field, Form, Link, More, Table as Rows, Title, Waiting } from './parts.jsx'
import { get, post, putEntry, remove, scopePath, tablePath, withQuery } from './server.js'

const MOST = 200
const PAGE = 100
const SHOWN = 300

function Create() {
  return (
    <More title="New table">
      <Form button="Create table" action={async ({ scope, name, partitions, primary, secondary }) => {
        await post('/v1/scopes', { scopeName: scope }).catch(error => {
          if (![409, 403].includes(error.status)) {
            throw error
          }
        })
        await post(`${scopePath(scope)}/kvtables`, { keyValueTableName: name, partitions: Number(partitions), primaryKeyBytes: Number(primary), secondaryKeyBytes: Number(secondary) })
        go(['tables', scope, name])
      }}>
        <Field label="Scope" name="scope" required />
        <Field label="Name" name="name" required />
        <Field label="Partitions" name="partitions" type="number" min={1} defaultValue={1} required />
        <Field label="Bytes of a key" name="primary" type="number" min={1} max={256} defaultValue={16} required hint="Every key has exactly so many." />
        <Field label="Bytes of a secondary key" name="secondary" type="number" min={0} defaultValue={0} required />
      </Form>
    </More>
  )
}

export function Tables({ scope }) {
  const asked = useAsked(() => get('/v1/search', { kind: 'table', text: scope && `${scope}/`, limit: MOST }), [scope], 15_000)
  return (
    <>
      <Title>Key-value tables{scope && ` in ${scope}`}</Title>
      <Waiting asked={asked}>{({ found, isComplete }) => found.length === 0
        ? (
          <Empty title="There is no table yet">
            <p>A table keeps the latest value of each key, with versions for changes that depend on it.</p>
            <Code>{`./headrace kvt create shop/prices --key-bytes 4
./headrace kvt put shop/prices milk 1.20`}</Code>
          </Empty>
        )
        : (
          <>
            <Rows caption="Tables" headings={['table']} rows={found.map(one => ({
              key: `${one.scope}/${one.name}`,
              cells: [<Link to={['tables', one.scope, one.name]}><span class="quiet">{one.scope}/</span>{one.name}</Link>]
            }))} />
            {!isComplete && <p class="quiet">The first {found.length}. There are more.</p>}
          </>
        )}</Waiting>
      <Create />
      <Commands of={['./headrace kvt create shop/prices --key-bytes 16', './headrace kvt list shop']} />
    </>
  )
}

const keyOf = ({ key, keyBase64, secondary, secondaryBase64 }) => ({ key, keyBase64, secondary, secondaryBase64 })
const shortened = text => text.length > SHOWN ? `${text.slice(0, SHOWN)}…` : text
const shown = (text, base64) => text ?? `${base64} (base64)`

export function Table({ scope, name, query }) {
  const path = tablePath(scope, name)
  const { prefix } = query
  const [places, setPlaces] = useState([undefined])
  const config = useAsked(() => get(path), [path], 0)
  const asked = useAsked(() => get(`${path}/entries`, { prefix, after: places.at(-1), limit: PAGE }), [path, prefix, places], 10_000)
  return (
    <>
      <Title><Link to={['tables', scope]}>{scope}</Link>/{name}</Title>
      <Waiting asked={config}>{table => (
        <>
          <Facts of={[['partitions', table.partitions], ['bytes of a key', table.primaryKeyBytes], table.secondaryKeyBytes > 0 && ['bytes of a secondary key', table.secondaryKeyBytes]]} />
          <form class="inline" role="search" onSubmit={event => {
            event.preventDefault()
            setPlaces([undefined])
            choose({ prefix: new FormData(event.currentTarget).get('prefix') })
          }}>
            <input type="search" name="prefix" aria-label="Keys that begin with" placeholder="Keys that begin with" defaultValue={prefix} />
            <button>Find</button>
          </form>
          <Waiting asked={asked}>{({ entries, next }) => (
            <>
              {entries.length === 0
                ? <p role="status">{prefix ? 'No key begins so.' : 'The table is empty.'}</p>
                : <Rows caption="Entries" headings={['key', ...(table.secondaryKeyBytes > 0 ? ['secondary key'] : []), 'value', '']} rows={entries.map(entry => ({
                  key: JSON.stringify(keyOf(entry)),
                  cells: [
                    <code>{shown(entry.key, entry.keyBase64)}</code>,
                    ...(table.secondaryKeyBytes > 0 ? [<code>{shown(entry.secondary ?? '', entry.secondaryBase64)}</code>] : []),
                    <code>{shortened(shown(entry.text, entry.base64))}</code>,
                    <Form button="Remove" isBad sure="Remove this entry?" action={async () => {
                      await remove(withQuery(`${path}/entry`, keyOf(entry)))
                      asked.again()
                    }} />
                  ]
                }))} />}
              <p>
                {places.length > 1 && <button type="button" onClick={() => setPlaces(places.slice(0, -1))}>Back</button>}{' '}
                {next && <button type="button" onClick={() => setPlaces([...places, next])}>Next {PAGE}</button>}
              </p>
            </>
          )}</Waiting>
          <More title="Put an entry">
            <Form button="Put" action={async ({ key, secondary, text }) => {
              await putEntry(scope, name, { key, secondary }, text)
              asked.again()
              return 'Stored durably.'
            }}>
              <Field label={`Key, of ${table.primaryKeyBytes} bytes`} name="key" required />
              {table.secondaryKeyBytes > 0 && <Field label={`Secondary key, of ${table.secondaryKeyBytes} bytes`} name="secondary" required />}
              <Field label="Value" name="text" />
            </Form>
          </More>
          <More title="Delete this table">
            <Form button="Delete table" isBad sure={`Delete ${scope}/${name} with all its entries?`} action={async () => {
              await remove(path)
              go(['tables'])
            }} />
          </More>
        </>
      )}</Waiting>
      <Commands of={[`./headrace kvt scan ${scope}/${name}`, `curl '${location.origin}${path}/entries'`]} />
    </>
  )
}
